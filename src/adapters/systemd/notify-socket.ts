import { getSystemErrorName } from 'node:util'
import {
  CMSG,
  IOVEC,
  MMSGHDR,
  SOCKADDR,
  SYS,
  TIMEVAL_BYTES,
  type Libc,
  type NativeBlock,
} from '../libc/libc.ts'

/** Maximum size of a message. systemd ignores longer ones. */
const MESSAGE_BYTES_MAX = 4_096
/** Time that a message may wait for space in systemd's queue. */
const SEND_TIMEOUT_SECONDS = 5
/** Size of a control message with one file descriptor, including its padding. */
const CONTROL_BYTES = CMSG.DATA + 8

/**
 * Sends newline-separated assignments, and optionally a file descriptor, to systemd (sd_notify(3)).
 * Returns the name of the system error, or undefined on success.
 */
export type Notify = (state: string, fd?: number) => string | undefined

/**
 * Opens a socket through which this thread sends notifications to `path`, the value of
 * `NOTIFY_SOCKET`. This needs libc, because Node has no Unix datagram sockets and cannot pass
 * descriptors to other programs. Throws if the path is invalid or no socket can be opened.
 */
export function openNotifySocket(libc: Libc, path: string): Notify {
  const { functions } = libc
  const address = unixAddress(libc, path)
  const socket = functions.socket(SYS.AF_UNIX, SYS.SOCK_DGRAM | SYS.SOCK_CLOEXEC, 0)
  if (socket < 0) throw new Error(`socket: ${getSystemErrorName(-libc.errno())}`)
  const timeout = libc.allocate(TIMEVAL_BYTES)
  timeout.view.setUint32(0, SEND_TIMEOUT_SECONDS, true)
  functions.setsockopt(socket, SYS.SOL_SOCKET, SYS.SO_SNDTIMEO, timeout.address, TIMEVAL_BYTES)

  const text = libc.allocate(MESSAGE_BYTES_MAX)
  const vector = libc.allocate(IOVEC.SIZE)
  vector.view.setBigUint64(IOVEC.BASE, text.address, true)
  const control = libc.allocate(CONTROL_BYTES)
  control.view.setUint32(CMSG.LENGTH, CMSG.DATA + 4, true)
  control.view.setInt32(CMSG.LEVEL, SYS.SOL_SOCKET, true)
  control.view.setInt32(CMSG.TYPE, SYS.SCM_RIGHTS, true)
  const header = libc.allocate(MMSGHDR.SIZE)
  header.view.setBigUint64(MMSGHDR.NAME, address.address, true)
  header.view.setUint32(MMSGHDR.NAME_LENGTH, address.bytes.length, true)
  header.view.setBigUint64(MMSGHDR.VECTOR, vector.address, true)
  header.view.setUint32(MMSGHDR.VECTOR_COUNT, 1, true)
  header.view.setBigUint64(MMSGHDR.CONTROL, control.address, true)

  return (state, fd) => {
    const { written } = new TextEncoder().encodeInto(state, text.bytes)
    vector.view.setUint32(IOVEC.LENGTH, written, true)
    control.view.setInt32(CMSG.DATA, fd ?? -1, true)
    header.view.setUint32(MMSGHDR.CONTROL_LENGTH, fd === undefined ? 0 : CONTROL_BYTES, true)
    while (functions.sendmmsg(socket, header.address, 1, 0) !== 1) {
      const errno = libc.errno()
      if (errno !== SYS.EINTR) return getSystemErrorName(-errno)
    }
    return undefined
  }
}

/** Returns the struct sockaddr_un of a path. A leading `@` selects the abstract namespace. */
function unixAddress(libc: Libc, path: string): NativeBlock {
  const name = new TextEncoder().encode(path.replace(/^@/, '\0'))
  if (!/^[/@]/.test(path) || name.length > SOCKADDR.UNIX_PATH_MAX) {
    throw new Error(`NOTIFY_SOCKET is not the address of a Unix socket: ${path}`)
  }
  const block = libc.allocate(SOCKADDR.UNIX_PATH + name.length)
  block.view.setUint16(SOCKADDR.FAMILY, SYS.AF_UNIX, true)
  block.bytes.set(name, SOCKADDR.UNIX_PATH)
  return block
}
