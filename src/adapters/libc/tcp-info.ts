import type { Socket } from 'node:net'
import { openLibc, SYS, TCP_INFO, type Libc } from './libc.ts'

/**
 * Returns a function that asks the kernel how many ms ago a connection last received data. That
 * function returns 0 if the platform or the socket does not tell.
 */
export function createDataAgeReader(): (socket: Socket) => number {
  let libc: Libc
  try {
    libc = openLibc()
  } catch {
    return () => 0
  }
  const { getsockopt } = libc.functions
  const [info, length] = [libc.allocate(TCP_INFO.SIZE), libc.allocate(4)]
  return (socket) => {
    // Node has no public API for the descriptor of a socket.
    const fd: unknown = Reflect.get(Reflect.get(socket, '_handle') ?? {}, 'fd')
    if (typeof fd !== 'number') return 0
    length.view.setUint32(0, TCP_INFO.SIZE, true)
    const result = getsockopt(fd, SYS.IPPROTO_TCP, SYS.TCP_INFO, info.address, length.address)
    return result === 0 ? info.view.getUint32(TCP_INFO.LAST_DATA_RECEIVED, true) : 0
  }
}
