import { expect, test } from 'vitest'
import { openLibc } from '../../../../src/adapters/libc/libc.ts'
import { SystemError, NativeSockets } from '../../../../src/adapters/dns/udp-batch/socket.ts'
import type { BatchSocket } from '../../../../src/adapters/dns/worker-data.ts'
import { isBatchEngineAvailable } from './availability.ts'

/** Enough sockets, out of about 28,000 free ports, that a random duplicate port would show up. */
const MANY = 800

test.runIf(isBatchEngineAvailable)(
  'an ephemeral port is shared only when it is requested explicitly',
  () => {
    const sockets = new NativeSockets(openLibc())
    const open: BatchSocket[] = []
    try {
      for (let i = 0; i < MANY; i++) open.push(sockets.open('127.0.0.1', 0, 4_096))
      expect(new Set(open.map(({ port }) => port)).size).toBe(MANY)
      const [{ port } = { port: 0 }] = open
      open.push(sockets.open('127.0.0.1', port, 4_096))
      expect(open.at(-1)?.port).toBe(port)
    } finally {
      for (const { fd } of open) sockets.close(fd)
    }
  },
)

test.runIf(isBatchEngineAvailable)('binding a non-local address throws with the errno name', () => {
  const sockets = new NativeSockets(openLibc())
  expect(() => sockets.open('192.0.2.1', 0, 4_096)).toThrow(SystemError)
  expect(() => sockets.open('192.0.2.1', 0, 4_096)).toThrow('bind: EADDRNOTAVAIL')
})
