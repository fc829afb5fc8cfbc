import { expect, test } from 'vitest'
import { MemoryStore } from '../../../engine/memory-store.ts'
import { HttpFixture } from '../fixture.ts'

const INSTANCE = '/nacos/v1/ns/instance'
const SERVICE = 'GET /cairn/v1/service?serviceName=orders'

interface InstanceRow {
  readonly ip: string
  readonly share: number
}

async function register(fixture: HttpFixture, query: string): Promise<void> {
  expect(await fixture.text(`POST ${INSTANCE}?serviceName=orders&port=80&${query}`)).toBe('ok')
}

async function instancesOf(fixture: HttpFixture): Promise<readonly InstanceRow[]> {
  const { instances } = await fixture.json(SERVICE)
  return instances as readonly InstanceRow[]
}

test('an instance without heartbeats shows its last heartbeat and removal times', async () => {
  await using fixture = new HttpFixture()
  await register(fixture, 'ip=10.0.0.7')
  expect(await instancesOf(fixture)).toEqual([
    {
      ip: '10.0.0.7',
      port: 80,
      cluster: 'DEFAULT',
      weight: 1,
      isEphemeral: true,
      metadata: {},
      state: 'well',
      reason: null,
      error: null,
      since: '2026-11-20T00:00:00.000Z',
      heardAt: '2026-11-20T00:00:00.000Z',
      removedAt: null,
      drain: null,
      override: null,
      share: 1,
    },
  ])
  fixture.clock.pass(16_000)
  expect(await fixture.json(SERVICE)).toMatchObject({
    dns: 'orders.nacos',
    unhealthy: 1,
    isFailOpen: true,
    names: [
      { name: 'orders.nacos', finds: 'some' },
      { name: '_all.orders.nacos', finds: 'all' },
      { name: 'orders.nacos', finds: 'ports' },
    ],
    instances: [
      {
        state: 'unhealthy',
        reason: 'silent',
        heardAt: '2026-11-20T00:00:00.000Z',
        removedAt: '2026-11-20T00:00:30.000Z',
        share: 1,
      },
    ],
  })
  fixture.clock.pass(14_200)
  expect(await instancesOf(fixture)).toEqual([])
})

test('a drain from DNS shows both deadlines, then becomes safe to stop', async () => {
  await using fixture = new HttpFixture()
  await register(fixture, 'ip=10.0.0.7&ephemeral=false')
  // No check runs on this one, so no time passes before the drain.
  await register(fixture, 'ip=10.0.0.8&ephemeral=true')
  await fixture.text(
    'POST /cairn/v1/instance/drain?serviceName=orders&ip=10.0.0.7&port=80&nacos=false',
  )
  const drain = {
    by: 'operator',
    outAt: '2026-11-20T00:00:00.000Z',
    clearAt: '2026-11-20T00:00:03.000Z',
  }
  const [first] = await instancesOf(fixture)
  expect(first).toMatchObject({ state: 'draining', reason: 'draining', drain, share: 0.5 })
  fixture.clock.pass(3_000)
  const after = await instancesOf(fixture)
  expect(after).toMatchObject([
    { ip: '10.0.0.7', reason: 'safe_to_stop', share: 0 },
    { ip: '10.0.0.8', reason: null, share: 1 },
  ])
})

test('each cause has its code', async () => {
  await using fixture = new HttpFixture()
  const params = ['enabled=false', 'weight=0', 'healthy=false', '']
  for (const [i, words] of params.entries())
    await register(fixture, `ip=10.0.0.${i}&ephemeral=false&${words}`)
  const change = 'serviceName=orders&ip=10.0.0.2&port=80&ephemeral=false&healthy=false'
  await fixture.text(`PATCH ${INSTANCE}?${change}`)
  expect(await instancesOf(fixture)).toMatchObject([
    { ip: '10.0.0.2', state: 'unhealthy', reason: 'told_unhealthy', share: 0 },
    { ip: '10.0.0.0', state: 'off', reason: 'switched_off', share: 0 },
    { ip: '10.0.0.1', state: 'off', reason: 'weight_zero', share: 0 },
    { ip: '10.0.0.3', state: 'well', reason: null, share: 1 },
  ])
})

test('shares match the distribution of DNS answers', async () => {
  await using fixture = new HttpFixture()
  for (const [i, weight] of [1, 3, 4].entries())
    await register(fixture, `ip=10.0.0.${i}&weight=${weight}`)
  const shares = new Map((await instancesOf(fixture)).map(({ ip, share }) => [ip, share]))
  expect([...shares.values()]).toEqual([0.125, 0.375, 0.5])
  const counts = new Map<string, number>()
  const queries = 600
  for (let i = 0; i < queries; i++) {
    // Explanations are rate limited per second.
    if (i % 100 === 0) fixture.clock.pass(1_000)
    const { answer } = await fixture.json('GET /cairn/v1/dns/explain?name=orders.nacos&limit=0')
    const [{ data }] = answer as readonly [{ readonly data: string }]
    counts.set(data, (counts.get(data) ?? 0) + 1)
    for (const ip of i % 100 === 0 ? shares.keys() : [])
      await fixture.text(`PUT ${INSTANCE}/beat?serviceName=orders&ip=${ip}&port=80`)
  }
  for (const [ip, share] of shares) {
    expect((counts.get(ip) ?? 0) / queries).toBeCloseTo(share, 1)
  }
})

test('an unknown service is 404', async () => {
  await using fixture = new HttpFixture()
  const { status, text } = await fixture.request(SERVICE)
  expect(status).toBe(404)
  expect(JSON.parse(text)).toEqual({ code: 'not_found', message: 'the service does not exist' })
})

test('a drained instance keeps the time of its drain when the server restarts', async () => {
  const store = new MemoryStore()
  const first = new HttpFixture({}, store)
  await register(first, 'ip=10.0.0.7&ephemeral=false')
  first.clock.pass(60_000)
  const drainedAt = new Date(first.clock.wall()).toISOString()
  await first.json('POST /cairn/v1/hosts/drain?ip=10.0.0.7&acceptAll=true')
  await first[Symbol.asyncDispose]()
  first.clock.pass(60_000)
  await using second = new HttpFixture({}, store, undefined, first.clock)
  expect(await instancesOf(second)).toMatchObject([{ isDrained: true, drainedAt }])
})
