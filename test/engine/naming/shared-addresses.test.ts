import { describe, expect, test } from 'vitest'
import { connectionId, parseWeight } from '../../../src/core/registry/ids.ts'
import { isClosed, type Instance } from '../../../src/core/registry/instance.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { listedInstances } from '../../../src/core/routing/listed-instances.ts'
import type { NamingLimits } from '../../../src/engine/naming/quota.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build, DEFAULT_NAMING_LIMITS } from '../build.ts'
import { toWrite } from '../grants.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { drain } from '../rules/operator.ts'

const ORDERS = ref('orders')
const { key: KEY } = instance(1)
const DISABLED = { enabled: false }

const spec = (weight: number, more: Partial<Instance>) =>
  instance(1, { weight: parseWeight(weight), ...more })

/** A server on which clients register one address. The weight tells their registrations apart. */
async function start(
  limits: NamingLimits = DEFAULT_NAMING_LIMITS,
  copy = new MemoryEphemeralStore(),
) {
  const built = await build({ limits }, copy)
  const { connections, naming, registry } = built.member
  const grant = toWrite(ORDERS)
  const listed = () => registry.find(ORDERS, KEY)
  let gaps = 0
  registry.onCommit(() => (gaps += listed()?.healthy === true ? 0 : 1))
  return {
    ...built,
    listed,
    /** The number of commits that left the address without a healthy instance. */
    gaps: () => gaps,
    register(name: string, weight: number, more: Partial<Instance> = {}): void {
      const id = connectionId(name)
      if (!connections.clients.has(id)) {
        connections.open(id, { id, ip: '10.9.9.9', port: 1, agent: '', app: '' })
      }
      void connections.register(grant, id, [spec(weight, more)])
    },
    replace: (name: string) => void connections.register(grant, connectionId(name), [instance(2)]),
    deregister: (name: string) => void connections.deregister(grant, connectionId(name), KEY),
    close: (name: string) => connections.close(connectionId(name)),
    hear: (name: string) => connections.recordActivity(connectionId(name)),
    post: (weight: number, more: Partial<Instance> = {}) =>
      void naming.register(grant, spec(weight, more)),
    beat: () => naming.lightBeat(grant, KEY).kind,
    delete: () => naming.deregister(grant, KEY),
    forNacos: () => {
      const service = findService(registry.snapshot, ORDERS)
      return service === undefined ? [] : listedInstances(service)
    },
  }
}

test.each(['deregister', 'close', 'replace'] as const)(
  'an address has no gap while workers %s it, newest first',
  async (end) => {
    const server = await start()
    for (const [i, name] of ['a', 'b', 'c'].entries()) server.register(name, i + 1)
    const weights = ['c', 'b'].map((name) => (server[end](name), server.listed()?.weight))
    expect([weights, server.gaps()]).toEqual([[2, 1], 0])
    server[end]('a')
    expect(server.forNacos().map(({ key }) => key)).not.toContain(KEY)
  },
)

test.each(['deregister', 'close', 'replace'] as const)(
  'an older registration does not return after its client chose to %s it',
  async (end) => {
    const server = await start()
    for (const [i, name] of ['a', 'b', 'c'].entries()) server.register(name, i + 1)
    server[end]('b')
    server[end]('a')
    expect(server.listed()?.weight).toBe(3)
    server.deregister('c')
    server.hear('a')
    expect(server.listed()).toBeUndefined()
  },
)

test.each([DISABLED, { healthy: false }, { weight: parseWeight(0) }])(
  'a usable registration wins over one with %o, whichever is newer',
  async (unusable) => {
    const server = await start()
    server.register('a', 1)
    server.register('b', 2, unusable)
    expect(server.listed()?.weight).toBe(1)
    server.register('b', 2)
    server.register('b', 2, unusable)
    expect([server.listed()?.weight, server.gaps()]).toEqual([1, 0])
    server.deregister('a')
    expect(server.listed()).toMatchObject({ connection: 'b', ...unusable })
  },
)

test("an operator's override and drain neither decide between holders nor end with one", async () => {
  const server = await start()
  server.register('a', 1)
  void server.member.naming.patch(toWrite(ORDERS), KEY, DISABLED)
  await drain(server.member, ORDERS, KEY)
  server.register('b', 0)
  server.register('c', 3)
  server.close('c')
  expect(server.listed()).toMatchObject({ weight: 1, enabled: false, drain: { by: 'operator' } })
})

test('a connection cannot deregister the address of another live client', async () => {
  const server = await start()
  server.register('a', 1)
  server.deregister('b')
  expect(server.listed()?.healthy).toBe(true)
})

test("a silent holder restores the instance only when it responds, with the operator's values", async () => {
  const server = await start()
  server.register('a', 1)
  server.clock.pass(10_000)
  server.register('b', 2)
  void server.member.naming.patch(toWrite(ORDERS), KEY, DISABLED)
  server.deregister('b')
  expect(server.listed()).toBeUndefined()
  void server.member.naming.services.deleteService(toWrite(ORDERS))
  server.clock.pass(100)
  server.hear('a')
  expect(server.listed()).toMatchObject({ weight: 1, healthy: true, enabled: false })
  server.close('a')
  expect(server.listed()?.healthy).toBe(false)
})

describe('a registration over HTTP', () => {
  test.each(['deregister', 'close'] as const)('outlives a connection that does %s', async (end) => {
    const server = await start()
    server.post(5)
    server.register('a', 1)
    for (let i = 0; i < 10; i++) {
      server.clock.pass(5_000)
      server.beat()
    }
    server[end]('a')
    expect([server.listed()?.weight, server.gaps()]).toEqual([5, 0])
    server.clock.pass(31_000)
    expect(server.listed()).toBeUndefined()
  })

  test('expires while it waits', async () => {
    const server = await start()
    server.post(5)
    server.clock.pass(14_000)
    server.register('a', 1)
    server.clock.pass(17_000)
    server.deregister('a')
    expect(server.listed()).toBeUndefined()
  })

  test('gives way to a connection when its heartbeats stop, and does not outbid it', async () => {
    const server = await start()
    server.register('a', 1)
    server.post(5)
    expect(server.listed()?.weight).toBe(5)
    for (let i = 0; i < 4; i++) {
      server.clock.pass(5_000)
      server.hear('a')
    }
    server.beat()
    expect([server.listed()?.weight, server.gaps()]).toEqual([1, 0])
  })

  test('waits if it is unusable', async () => {
    const server = await start()
    server.register('a', 1)
    server.post(5, DISABLED)
    expect(server.listed()?.enabled).toBe(true)
    server.close('a')
    expect(server.listed()).toMatchObject({ weight: 5, enabled: false, connection: undefined })
  })

  test.each(['before', 'after'])(
    'made %s a connection is all that a DELETE ends',
    async (order) => {
      const server = await start()
      if (order === 'before') server.post(5)
      server.register('a', 1)
      if (order === 'after') server.post(5)
      expect([server.delete(), server.delete()]).toEqual([false, false])
      expect([server.listed()?.weight, server.gaps()]).toEqual([1, 0])
      server.deregister('a')
      expect(server.listed()).toBeUndefined()
    },
  )

  test('is listed at its first heartbeat after a restart', async () => {
    const copy = new MemoryEphemeralStore()
    const before = await start(DEFAULT_NAMING_LIMITS, copy)
    await new Promise(setImmediate)
    before.post(5)
    before.register('a', 1)
    const after = await start(DEFAULT_NAMING_LIMITS, copy)
    await new Promise(setImmediate)
    for (let i = 0; i < 20; i++) {
      after.clock.pass(5_000)
      after.beat()
    }
    expect([after.listed()?.weight, after.gaps()]).toEqual([5, 0])
  })
})

describe('the instance of a client that has ended', () => {
  test('stays hidden from Nacos clients and expires, although an operator updates it', async () => {
    const server = await start()
    server.register('a', 1)
    server.close('a')
    server.clock.pass(20_000)
    void server.member.naming.patch(toWrite(ORDERS), KEY, { weight: parseWeight(2) })
    expect([server.forNacos(), server.listed()?.weight]).toEqual([[], 2])
    server.clock.pass(11_000)
    expect(server.listed()).toBeUndefined()
  })

  test('does not keep its service from being deleted', async () => {
    const server = await start()
    server.register('a', 1)
    server.close('a')
    expect(await server.member.naming.services.deleteService(toWrite(ORDERS))).toBe('deleted')
  })

  test('is not assumed after a timeout, or after a stall of the server', async () => {
    const server = await start()
    server.register('a', 1)
    server.member.connections.close(connectionId('a'), 'unheard')
    expect(server.forNacos()).toMatchObject([{ healthy: false }])
    server.register('b', 1)
    server.clock.stall(8_000)
    server.close('b')
    expect(server.forNacos()).toMatchObject([{ healthy: false }])
  })

  test('is listed again when a client registers it as unhealthy', async () => {
    const server = await start()
    server.register('a', 1)
    server.close('a')
    expect(server.listed()).toSatisfy(isClosed)
    server.register('b', 1, { healthy: false })
    expect(server.forNacos()).toMatchObject([{ healthy: false }])
  })
})

test('registrations beyond the memory limit succeed, but do not wait', async () => {
  const server = await start({ ...DEFAULT_NAMING_LIMITS, memoryMax: 10_000 })
  const names = Array.from({ length: 30 }, (_, i) => `c${i}`)
  for (const [i, name] of names.entries()) server.register(name, i + 1)
  expect(server.listed()?.weight).toBe(30)
  server.close('c29')
  expect(server.listed()?.weight).toBe(10)
  for (const name of names) server.close(name)
  server.register('a', 1)
  server.register('b', 2)
  server.close('b')
  expect(server.listed()).toMatchObject({ weight: 1, healthy: true })
})
