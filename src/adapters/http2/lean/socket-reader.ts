import type { Socket } from 'node:net'

/** Receives the data that is read from a socket. */
export interface SocketListener {
  /** Receives data. The buffer is reused after this call returns. */
  onData(bytes: Buffer): void
  /** Called, possibly more than once, at end of input or when the socket closes. */
  onEnd(): void
}

/** A socket with Node's internal `_handle`, which the public types omit. */
interface SocketInternals extends Pick<Socket, 'bytesRead'> {
  readonly _handle?: Partial<Handle> | null
}

interface Handle {
  onread: (this: Handle, bytes?: ArrayBuffer) => unknown
  useUserBuffer(into: Buffer): void
  readStart(): number
}

/** Read buffer shared by all sockets. Each read is fully processed before the next one starts. */
const INPUT = Buffer.allocUnsafeSlow(65_536)

/**
 * Reads from a socket into one buffer shared by all sockets, using Node internals. This avoids
 * Node's 64 KiB allocation per read, which costs more than handling an empty gRPC call. Falls back
 * to `data` events if the internals are unavailable.
 */
export function readRaw(socket: Socket, listener: SocketListener): void {
  const { _handle: handle }: SocketInternals = socket
  if (!supportsUserBuffer(handle)) {
    readEvents(socket, listener)
    return
  }
  watch(socket, listener)
  // Data that was already buffered while checking the first byte for TLS.
  const early: unknown = socket.read()
  const { onread } = handle
  let before = socket.bytesRead
  let isFull = false
  handle.useUserBuffer(INPUT)
  handle.onread = (bytes) => {
    const total = socket.bytesRead
    const length = total - before
    before = total
    if (length > 0) {
      isFull = length === INPUT.length
      listener.onData(INPUT.subarray(0, length))
    }
    // After a full buffer, an empty read may not mean end of input, so let Node decide.
    else if (isFull) onread.call(handle, bytes)
    else listener.onEnd()
  }
  handle.readStart()
  if (early instanceof Buffer) listener.onData(early)
}

/** Reads a socket through `data` events. Used for TLS sockets, which have their own buffers. */
export function readEvents(socket: Socket, listener: SocketListener): void {
  watch(socket, listener)
  socket.on('data', (bytes: Buffer) => listener.onData(bytes))
}

function watch(socket: Socket, listener: SocketListener): void {
  const end = (): void => listener.onEnd()
  socket.on('end', end)
  socket.on('close', end)
}

function supportsUserBuffer(handle: Partial<Handle> | null | undefined): handle is Handle {
  return (
    typeof handle?.useUserBuffer === 'function' &&
    typeof handle.onread === 'function' &&
    typeof handle.readStart === 'function'
  )
}
