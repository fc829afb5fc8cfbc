import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { FreeTimesResponse } from '../../../../src/api/callers.ts'
import { TYPE } from '../../../../src/core/dns/protocol.ts'
import { toRead } from '../../../engine/grants.ts'
import { OPTIONS, pass } from '../../../engine/bridged.ts'
import { MemoryEphemeralStore } from '../../../engine/memory-ephemeral-store.ts'
import { MemoryStore } from '../../../engine/memory-store.ts'
import { TestRegistry } from '../../../engine/remote-registry.ts'
import { remoteInstance } from '../../../core/bridge/build.ts'
import { ref } from '../../../core/registry/build.ts'
import { HttpFixture } from '../fixture.ts'

const WEB = ref('web')
const CANARY = { address: '10.0.0.2:80', metadata: { v: '2' } }

let http: HttpFixture
let store: MemoryStore
let copy: MemoryEphemeralStore

beforeEach(() => {
  store = new MemoryStore()
  copy = new MemoryEphemeralStore()
  http = new HttpFixture({}, store, copy)
})
afterEach(() => http[Symbol.asyncDispose]())

async function send(request: string, form: Record<string, string>): Promise<string> {
  const sent = http.request(request, new URLSearchParams(form).toString())
  const { status, text } = await http.whileTimePasses(sent)
  expect(status, text).toBe(200)
  return text
}

/** Applies `web`. A number stands for the last byte of an address. */
async function apply(instances: readonly (number | object)[], policy: object = {}): Promise<void> {
  const addresses = instances.map((one) => (typeof one === 'number' ? `10.0.0.${one}:80` : one))
  const definition = JSON.stringify({ instances: addresses, check: { type: 'none' }, ...policy })
  const form = { serviceName: 'web', owner: 'git', prune: 'true', definition, accept: 'web.nacos' }
  await send('PUT /cairn/v1/service/definition', form)
}

async function drain(host: number): Promise<void> {
  const form = { serviceName: 'web', ip: `10.0.0.${host}`, port: '80', accept: 'web.nacos' }
  await send('POST /cairn/v1/instance/drain', form)
}

function lookUp(type: 'A' | 'SRV', label?: string): void {
  http.callerSource.askFor({ ref: WEB, ...(label && { label }) }, TYPE[type])
}

/** Formats each address of a response, as in `1: 36 s for callers`. */
async function ask(host?: number, options: Record<string, string> = {}): Promise<string> {
  const address = host === undefined ? {} : { ip: `10.0.0.${host}`, port: 80 }
  const services = JSON.stringify([{ serviceName: 'web', ...address }])
  const text = await send('POST /cairn/v1/instances/free', { services, ...options })
  const { instances } = JSON.parse(text) as FreeTimesResponse
  const lines = instances.map(({ ip, freeInMs, waitsFor, isServed, offeredBy }) => {
    const time = freeInMs === 0 ? 'free' : `${Math.round(freeInMs / 1_000)} s for ${waitsFor}`
    const state = offeredBy.length > 0 ? `offered by ${offeredBy.join()}` : time
    return `${ip.split('.')[3]}: ${isServed ? 'served' : state}`
  })
  return lines.join(', ')
}

test.each([
  [undefined, {}, '1: 1 s for caches'],
  ['SRV', {}, '1: 6 s for proxies'],
  ['A', {}, '1: 36 s for callers'],
  ['A', { grace: 0 }, '1: 1 s for caches'],
  ['A', { grace: '1m', ttl: '10s' }, '1: 72 s for callers'],
] as const)('after a lookup of type %s, a release with %j waits: %s', async (type, keys, wait) => {
  await apply([1], keys)
  if (type !== undefined) lookUp(type)
  await apply([2], keys)
  expect(await ask()).toBe(wait)
})

test('a repeated question gets the time that is left, and the fact is then forgotten', async () => {
  await apply([1])
  lookUp('A')
  await apply([2])
  await pass(http, 30_000)
  expect(await ask()).toBe('1: 6 s for callers')
  await pass(http, 6_000)
  expect([await ask(), await ask(1), await ask(2)]).toEqual(['', '1: free', '2: served'])
  await pass(http, 20_000)
  expect([...copy.entries.keys()].filter((key) => key.includes('departures'))).toEqual([])
})

test('lowering the grace shortens a wait that has begun', async () => {
  await apply([1])
  lookUp('A')
  await apply([2])
  await apply([2], { grace: '10s' })
  expect(await ask()).toBe('1: 11 s for callers')
})

test.each([
  ['SRV', '1: 38 s for last_instance'],
  ['A', '1: 3 s for caches'],
] as const)('the last instance of a name with %s lookups waits: %s', async (type, wait) => {
  await apply([1])
  lookUp(type)
  await drain(1)
  expect(await ask(1)).toBe(wait)
})

test('a lookup after the instance has left, or before it came, does not count', async () => {
  await apply([1, 2])
  await drain(1)
  await pass(http, 1_000)
  lookUp('A')
  expect(await ask(1)).toBe('1: 2 s for caches')
  await pass(http, 2_000)
  await apply([1, 2, 3])
  await drain(3)
  expect(await ask(3)).toBe('3: 3 s for caches')
})

test('only the lookups of a name that returns the instance count', async () => {
  const policy = { split: { 'v=2': 0 }, names: { next: 'v=2' } }
  await apply([1, CANARY, { ...CANARY, address: '10.0.0.3:80' }], policy)
  lookUp('A')
  await drain(2)
  expect(await ask(2)).toBe('2: 3 s for caches')
  await http.text('DELETE /cairn/v1/instance/drain?serviceName=web&ip=10.0.0.2&port=80')
  lookUp('A', 'next')
  await drain(2)
  expect(await ask(2)).toBe('2: 38 s for callers')
})

test('an instance that only the name of its cluster returns gets the grace', async () => {
  const west = [2, 3].map((host) => ({ address: `10.0.0.${host}:80`, cluster: 'west' }))
  await apply([1, ...west], { route: ['cluster=DEFAULT', '*'] })
  lookUp('A')
  await drain(2)
  expect(await ask(2)).toBe('2: 38 s for callers')
})

test.each([
  ['Nacos-Java-Client:v2.5.1', '1: 38 s for callers'],
  ['Nacos-Go-Client:v2.3.0', '1: 3 s for caches'],
])('with a subscriber %s, a drain waits: %s', async (agent, wait) => {
  await apply([1, 2])
  const client = { id: 'one', ip: '10.0.1.1', port: 1, agent, app: '' }
  using _ = http.member.subscriptions.subscribe(toRead(WEB), {
    client,
    push: () => undefined,
  })
  await drain(1)
  expect(await ask(1)).toBe(wait)
})

test('a release waits for a canary that was rolled back, until that is undone', async () => {
  await apply([1, CANARY], { split: { 'v=2': 50 } })
  lookUp('A')
  await send('PUT /cairn/v1/service/canary', { serviceName: 'web', decision: 'rollback' })
  expect(await ask()).toBe('2: 36 s for callers')
  await apply([1, CANARY], { split: { 'v=2': 10 } })
  expect([await ask(), await ask(2)]).toEqual(['', '2: served'])
})

test("a release does not wait for somebody's drain or a deregistration", async () => {
  const ephemeral = '/nacos/v1/ns/instance?serviceName=web&ip=10.0.0.3&port=80'
  await apply([1, 2])
  await http.text(`POST ${ephemeral}`)
  await pass(http, 500)
  lookUp('A')
  await drain(1)
  await http.text(`DELETE ${ephemeral}`)
  expect(await ask()).toBe('')
  const both = '1: 38 s for callers, 3: 36 s for callers'
  expect(await ask(undefined, { anyCause: 'true' })).toBe(both)
  await apply([2])
  expect(await ask()).toBe('1: 38 s for callers')
})

test('an owner finds the service that it has pruned', async () => {
  await apply([1])
  lookUp('SRV')
  const prune = 'DELETE /cairn/v1/service/definition?serviceName=web&owner=git&accept=web.nacos'
  await http.whileTimePasses(http.text(prune))
  expect(await ask(undefined, { services: '[]', owner: 'git' })).toBe('1: 36 s for last_instance')
  expect(await ask(undefined, { services: '[]', owner: 'other' })).toBe('')
})

test('a restart does not end a wait', async () => {
  await apply([1])
  lookUp('A')
  await apply([2])
  await pass(http, 1_000)
  await http[Symbol.asyncDispose]()
  http.clock.pass(9_000)
  http = new HttpFixture({}, store, copy, http.clock)
  expect(await ask()).toBe('1: 26 s for callers')
})

test('shortly after a crash, every name may have had a lookup', async () => {
  const { callerSource, clock } = http
  const gaps = [{ from: 0, to: clock.wall() + 1_000 }]
  vi.spyOn(callerSource, 'observe').mockReturnValue({ ...callerSource.observe(), gaps })
  await apply([1, 2, 3])
  await pass(http, 2_000)
  await drain(1)
  expect(await ask(1)).toBe('1: 38 s for callers')
  await pass(http, 35_000)
  await drain(2)
  expect(await ask(2)).toBe('2: 3 s for caches')
})

test.each([
  ['imported', false],
  ['registered on both sides', true],
])('an instance that is %s is not free while the other registry offers it', async (_, isLocal) => {
  const [first, second] = [remoteInstance(1), remoteInstance(2)]
  const target = { serviceName: 'web', ip: first.ip, port: String(first.port) }
  const services = JSON.stringify([target])
  const other = new TestRegistry()
  other.set(WEB, first, second)
  await apply(isLocal ? [{ address: `${first.ip}:${first.port}` }] : [])
  http.member.bridges.open(() => other, OPTIONS)
  await pass(http, 10_000)
  await send('POST /cairn/v1/instance/drain', target)
  await pass(http, 5_000)
  expect(await ask(undefined, { services })).toBe('1: offered by old')
  other.set(WEB, second)
  await pass(http, 2_000)
  expect(await ask(undefined, { services })).toBe('1: free')
})

test.each(['{}', '[{}]', '[{"serviceName":"web","ip":"10.0.0.1"}]'])(
  'the subjects %s are rejected',
  async (services) => {
    const { status } = await http.request('POST /cairn/v1/instances/free', `services=${services}`)
    expect(status).toBe(400)
  },
)

test('a name that moves to another service keeps the grace of its last instance', async () => {
  await apply([1], { names: { shop: '*' } })
  lookUp('A', 'shop')
  const definition = JSON.stringify({ instances: ['10.0.0.1:80'], check: { type: 'none' } })
  const form = { serviceName: 'web', owner: 'git', prune: 'true', definition, acceptAll: 'true' }
  await send('PUT /cairn/v1/service/definition', form)
  const services = JSON.stringify([{ serviceName: 'web' }])
  const { instances } = JSON.parse(await send('POST /cairn/v1/instances/free', { services }))
  expect(instances).toMatchObject([{ waitsFor: 'callers' }])
})

test('an instance whose successor is still pending keeps its grace', async () => {
  await apply([1])
  lookUp('A')
  await apply([2], { check: { type: 'tcp' } })
  expect(await ask()).toBe('1: 36 s for callers')
})

test('an instance that has left only an extra name is still served', async () => {
  await apply([1, CANARY, { ...CANARY, address: '10.0.0.3:80' }], { names: { next: 'v=2' } })
  await apply([1, 2, { ...CANARY, address: '10.0.0.3:80' }], { names: { next: 'v=2' } })
  expect(await ask(2)).toBe('2: served')
})

const isNeeded = async (): Promise<boolean> => {
  const services = JSON.stringify([{ serviceName: 'web', ip: '10.0.0.1', port: 80 }])
  return JSON.parse(await send('POST /cairn/v1/instances/free', { services })).instances[0].isNeeded
}

const setHealth = (healthy: string): Promise<string> =>
  send('PUT /nacos/v1/ns/health/instance', {
    serviceName: 'web',
    ip: '10.0.0.2',
    port: '80',
    healthy,
  })

test('an instance is needed again while all that took over are unhealthy', async () => {
  await apply([1, 2])
  await drain(1)
  expect(await isNeeded()).toBe(false)
  await setHealth('false')
  expect(await isNeeded()).toBe(true)
  await setHealth('true')
  expect(await isNeeded()).toBe(false)
})

test('one request takes a thousand services', async () => {
  const subjects = Array.from({ length: 1_000 }, (_, i) => {
    return { namespaceId: 'public', serviceName: `DEFAULT_GROUP@@a-service-with-a-long-name-${i}` }
  })
  const text = await send('POST /cairn/v1/instances/free', { services: JSON.stringify(subjects) })
  expect(JSON.parse(text).instances).toEqual([])
})
