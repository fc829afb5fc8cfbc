import { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { ConnectionLimits } from '../../../src/adapters/dns/connection-limits.ts'
import { DohConnections, type DohExchange } from '../../../src/adapters/dns/doh-connections.ts'

const IDLE_MS = 1_000
const MESSAGE_MS = 500

class FakeSocket extends EventEmitter {
  readonly remoteAddress = '192.0.2.7'
  readonly remotePort = 4_000
  readonly localAddress: string
  readonly localPort: number
  isDestroyed = false

  constructor(localAddress: string, localPort: number) {
    super()
    this.localAddress = localAddress
    this.localPort = localPort
  }

  destroy(): void {
    this.isDestroyed = true
    this.emit('close')
  }

  get asSocket(): Socket {
    return this as unknown as Socket
  }
}

function open(): DohConnections {
  const limits = {
    admit: (): void => undefined,
    updateActivity: (): void => undefined,
    countTimeout: (): void => undefined,
    idleMs: IDLE_MS,
    messageMs: MESSAGE_MS,
  }
  return new DohConnections(limits as unknown as ConnectionLimits)
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['performance'] })
})
afterEach(() => {
  vi.useRealTimers()
})

test.each([
  ['address', new FakeSocket('192.0.2.2', 443)],
  ['port', new FakeSocket('192.0.2.1', 444)],
  ['nothing at all', new FakeSocket('192.0.2.1', 443)],
])('connections that differ by local %s are all swept', (_, other) => {
  const connections = open()
  const first = new FakeSocket('192.0.2.1', 443)
  connections.add(first.asSocket)
  connections.add(other.asSocket)
  vi.advanceTimersByTime(IDLE_MS + 1)
  connections.sweep()
  expect([first.isDestroyed, other.isDestroyed]).toEqual([true, true])
})

test('a late close removes no other connection, and requests are tracked per connection', () => {
  const connections = open()
  const first = new FakeSocket('192.0.2.1', 443)
  const next = new FakeSocket('192.0.2.1', 443)
  const other = new FakeSocket('192.0.2.2', 443)
  for (const socket of [first, next, other]) connections.add(socket.asSocket)
  first.destroy()
  connections.begin(next.asSocket)
  vi.advanceTimersByTime(MESSAGE_MS + 1)
  connections.sweep()
  expect([next.isDestroyed, other.isDestroyed]).toEqual([true, false])
})

test('responses are held while the client does not read, then all are sent', () => {
  const connections = open()
  const socket = new FakeSocket('192.0.2.1', 443)
  connections.add(socket.asSocket)
  const sent: DohExchange[] = []
  for (let i = 0; i < 100; i++) {
    const exchange = connections.begin(socket.asSocket)
    if (exchange === undefined) throw new Error(`request ${i} was refused`)
    connections.whenDrained(exchange, () => {
      sent.push(exchange)
      connections.send(exchange, 65_535)
    })
  }
  expect(sent).toHaveLength(5)
  expect(connections.begin(socket.asSocket)).toBeUndefined()
  for (const exchange of sent) connections.end(exchange)
  expect(sent).toHaveLength(100)
  expect(connections.begin(socket.asSocket)).toBeDefined()
})
