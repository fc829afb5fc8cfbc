import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import { query } from '../../test/core/dns/answer/fixture.ts'
import { eventually } from '../../test/support/server.ts'

export interface Target {
  readonly pid: number
  readonly http: number
  readonly grpc: number
  readonly dns: number
}

/** A request or burst from one client whose server cost is measured. */
export interface HostileRequest {
  /** Human-readable description. */
  readonly name: string
  readonly length: number
  /** Number of gRPC calls, if any. */
  readonly calls?: number
  /** Number of sequential disk writes that the request causes. */
  readonly writes?: number
  /** Sends the request and resolves with the number of bytes received once the server is done. */
  send(target: Target): Promise<number>
}

/**
 * Sends bytes and resolves with the number of bytes received when the server closes the connection.
 */
export async function sendOnce(port: number, bytes: Uint8Array, isLast = false): Promise<number> {
  const { promise, resolve } = Promise.withResolvers<number>()
  const socket = connect({ host: '127.0.0.1', port }, () => {
    socket.write(bytes)
    if (isLast) socket.end()
  })
  socket.on('error', () => {})
  socket.once('close', () => resolve(socket.bytesRead))
  socket.resume()
  return await promise
}

/** ID reserved for the last query of a UDP burst. */
const LAST_ID = 0xffff
const LAST = query('nacos', 'SOA', { id: LAST_ID })

/**
 * Sends a burst and waits for the answer to a final query. Sockets are read in order, so all others
 * are then answered.
 */
export async function sendDatagrams(
  port: number,
  message: Uint8Array,
  count: number,
): Promise<number> {
  const socket = createSocket('udp4')
  try {
    socket.connect(port, '127.0.0.1')
    await once(socket, 'connect')
    let isOver = false
    let received = 0
    socket.on('message', (answer) => {
      received += answer.length
      isOver ||= answer.readUInt16BE(0) === LAST_ID
    })
    socket.on('error', () => {})
    for (let i = 0; i < count; i++) socket.send(message)
    await eventually(() => {
      if (isOver) return
      // Resend, because the local buffer may have been full.
      socket.send(LAST)
      throw new Error('no response to the last query')
    })
    return received
  } finally {
    socket.close()
  }
}
