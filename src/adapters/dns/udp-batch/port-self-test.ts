import { SOCKADDR, SYS, type Libc } from '../../libc/libc.ts'
import { putSocketAddress } from './socket.ts'

const ROUNDS = 16
/** Connecting a UDP socket sends nothing, so any port will do. */
const DISCARD_PORT = 9

/**
 * Returns the address families in which a UDP socket gives up its port when it is disconnected, and
 * gets a random one when it is connected again. A sandboxed kernel may keep the port or count up,
 * and responses to a kept socket would then be easy to forge.
 */
export function listRenewingFamilies(libc: Libc): readonly number[] {
  return [SYS.AF_INET, SYS.AF_INET6].filter((family) => {
    const fd = libc.functions.socket(family, SYS.SOCK_DGRAM | SYS.SOCK_CLOEXEC, 0)
    if (fd < 0) return false
    const ports = drawPorts(libc, fd, family === SYS.AF_INET ? '127.0.0.1' : '::1')
    libc.functions.close(fd)
    const steps = new Set(ports.slice(1).map((port, i) => port - (ports[i] ?? 0)))
    return Math.min(steps.size, new Set(ports).size) > ROUNDS * 0.75
  })
}

/** Returns the ports that a socket gets in a row, or none if a step fails. */
function drawPorts({ functions, allocate }: Libc, fd: number, loopback: string): readonly number[] {
  const peer = allocate(SOCKADDR.V6_SIZE)
  const nowhere = allocate(SOCKADDR.V4_SIZE)
  const own = allocate(SOCKADDR.V6_SIZE)
  const length = allocate(4)
  const size = putSocketAddress(peer, loopback, DISCARD_PORT)
  const connect = (address: bigint, bytes: number): number => {
    length.view.setUint32(0, SOCKADDR.V6_SIZE, true)
    const isDone =
      functions.connect(fd, address, bytes) === 0 &&
      functions.getsockname(fd, own.address, length.address) === 0
    return isDone ? own.view.getUint16(SOCKADDR.PORT) : -1
  }
  const ports: number[] = []
  while (ports.length < ROUNDS) {
    const port = connect(peer.address, size)
    if (port <= 0 || connect(nowhere.address, SOCKADDR.V4_SIZE) !== 0) return []
    ports.push(port)
  }
  return ports
}
