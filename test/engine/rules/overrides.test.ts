import { describe, expect, test } from 'vitest'
import { connectionId, parseWeight, type ConnectionId } from '../../../src/core/registry/ids.ts'
import type { Instance, InstancePatch, Metadata } from '../../../src/core/registry/instance.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import type { InstanceOverrideRequest } from '../../../src/engine/rules/overrides.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build, find, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { MemoryStore } from '../memory-store.ts'

const ORDERS = ref('orders')
const FIRST = connectionId('c1')
const SECOND = connectionId('c2')
const HOUR = 3_600_000
const metadataOf = (fields: object): Metadata => new Map(Object.entries(fields))
const REPORTED = instance(1, { metadata: metadataOf({ version: '2', zone: 'a' }) })

const turn = (): Promise<unknown> => new Promise((done) => void setImmediate(done))

function hold(member: Engine, connection: ConnectionId, more: Partial<Instance> = {}): void {
  void member.connections.register(toWrite(ORDERS), connection, [{ ...REPORTED, ...more }])
}

function overrideRequest(
  patch: InstancePatch,
  more: Partial<InstanceOverrideRequest> = {},
): InstanceOverrideRequest {
  return { makePatch: () => patch, ...more }
}

async function set(member: Engine, ...args: Parameters<typeof overrideRequest>): Promise<unknown> {
  return member.overrides.set(toWrite(ORDERS, '10.9.9.9'), [REPORTED.key], overrideRequest(...args))
}

const fieldsOf = (member: Engine): readonly unknown[] => {
  const { weight, enabled, metadata } = find(member, ORDERS, REPORTED) ?? {}
  return [weight, enabled, Object.fromEntries(metadata ?? [])]
}

const HALF = { weight: parseWeight(0.5) }
const PLAIN = [1, true, { version: '2', zone: 'a' }]

test("an override is stored beside the client's values, even when they change", async () => {
  const { member, clock } = await build()
  hold(member, FIRST)
  const at = clock.wall()
  await set(member, { ...HALF, metadata: metadataOf({ version: '2', rack: '7' }) })
  const { override } = find(member, ORDERS, REPORTED) ?? {}
  expect(override).toMatchObject({
    scope: 'instance',
    by: '10.9.9.9',
    at,
    said: {
      weight: 1,
      metadata: [
        ['zone', 'a'],
        ['rack', null],
      ],
    },
  })
  hold(member, SECOND, {
    weight: parseWeight(3),
    metadata: metadataOf({ version: '3', zone: 'b' }),
  })
  expect(fieldsOf(member)).toEqual([0.5, true, { version: '3', rack: '7' }])
  expect(await member.overrides.clear(toWrite(ORDERS), REPORTED.key)).toBe('ended')
  expect(fieldsOf(member)).toEqual([3, true, { version: '3', zone: 'b' }])
  expect(find(member, ORDERS, REPORTED)?.override).toBeUndefined()
  expect(await member.overrides.clear(toWrite(ORDERS), REPORTED.key)).toBe('nothing_set')
  expect(await member.overrides.clear(toWrite(ORDERS), instance(9).key)).toBe('no_instance')
})

test("a value equal to the client's is not an override", async () => {
  const { member } = await build()
  hold(member, FIRST)
  await set(member, { enabled: false })
  await set(member, { enabled: true })
  expect(find(member, ORDERS, REPORTED)?.override).toBeUndefined()
})

test('the expiry of an override appears in the recent changes', async () => {
  const { member, clock } = await build()
  await turn()
  hold(member, FIRST)
  await set(member, HALF, { forMs: HOUR })
  const last = member.recentChanges.next
  clock.pass(HOUR)
  expect(member.recentChanges.at(last)).toMatchObject({ what: 'reverted', at: clock.wall() })
})

test('an identical registration changes nothing', async () => {
  const { member } = await build()
  hold(member, FIRST)
  await set(member, { ...HALF, metadata: metadataOf({ rack: '7' }) })
  hold(member, FIRST)
  const { revision } = member.registry.snapshot
  hold(member, FIRST)
  expect(member.registry.snapshot.revision).toBe(revision)
})

const merged = (fields: object): Partial<InstanceOverrideRequest> => ({
  makePatch: ({ metadata }) => ({ metadata: new Map([...metadata, ...metadataOf(fields)]) }),
})

/** Changes the instance as Nacos' PUT does. */
async function put(member: Engine, patch: InstancePatch): Promise<void> {
  await member.naming.patchMany(toWrite(ORDERS), [REPORTED.key], () => patch)
}

describe('each overridden field expires separately', () => {
  test.each([
    ['without a time', {}, [2, true, { version: '2', zone: 'a' }]],
    ['for a longer time', { forMs: 2 * HOUR }, [2, true, { version: '2', zone: 'a' }]],
  ])('a later override of another field, %s, does not affect it', async (_, terms, after) => {
    const { member, clock } = await build()
    hold(member, FIRST)
    await set(member, { enabled: false }, { forMs: HOUR })
    await set(member, { weight: parseWeight(2) }, terms)
    hold(member, SECOND)
    clock.pass(HOUR - 1)
    expect(fieldsOf(member)).toEqual([2, false, { version: '2', zone: 'a' }])
    clock.pass(1)
    expect(fieldsOf(member)).toEqual(after)
    clock.pass(HOUR)
    expect(fieldsOf(member)[0]).toBe('forMs' in terms ? 1 : 2)
  })

  test('even if a PUT changes another field', async () => {
    const { member, clock } = await build()
    hold(member, FIRST)
    await set(member, { enabled: false }, { forMs: HOUR })
    await put(member, { weight: parseWeight(2) })
    clock.pass(HOUR)
    expect(fieldsOf(member)).toEqual([2, ...PLAIN.slice(1)])
    await set(member, { enabled: false }, { forMs: HOUR })
    clock.pass(HOUR)
    expect(fieldsOf(member)).toEqual([2, ...PLAIN.slice(1)])
  })

  test('including metadata keys', async () => {
    const { member, clock } = await build()
    hold(member, FIRST)
    await set(member, {}, { ...merged({ zone: 'b' }), forMs: HOUR })
    await set(member, {}, merged({ rack: '7' }))
    // Set the same value again with a later expiry.
    await set(member, {}, { ...merged({ zone: 'b' }), forMs: 2 * HOUR })
    clock.pass(2 * HOUR - 1)
    expect(fieldsOf(member)[2]).toEqual({ version: '2', zone: 'b', rack: '7' })
    clock.pass(1)
    expect(fieldsOf(member)[2]).toEqual({ version: '2', zone: 'a', rack: '7' })
  })

  test('including for the next instance at the address', async () => {
    const { member, clock } = await build()
    void member.naming.register(toWrite(ORDERS), REPORTED)
    await set(member, { enabled: false }, { forMs: HOUR })
    await set(member, HALF, { isForAddress: true })
    replace(member)
    expect(fieldsOf(member)).toEqual([0.5, false, PLAIN[2]])
    clock.pass(HOUR)
    void member.naming.register(toWrite(ORDERS), REPORTED)
    expect(fieldsOf(member)).toEqual([0.5, true, PLAIN[2]])
  })
})

describe('an override ends', () => {
  test('at its expiry time, even after a restart', async () => {
    const copy = new MemoryEphemeralStore()
    const first = await build({}, copy)
    await turn()
    hold(first.member, FIRST)
    await set(first.member, HALF, { forMs: HOUR })
    const second = await build({}, new MemoryEphemeralStore(copy.entries), first.store)
    await turn()
    for (const { member, clock } of [first, second]) {
      hold(member, SECOND)
      clock.pass(HOUR - 1)
      expect(fieldsOf(member)).toEqual([0.5, ...PLAIN.slice(1)])
      clock.pass(1)
      expect(fieldsOf(member)).toEqual(PLAIN)
    }
  })

  test('at its wall clock time, even if the clock is set back', async () => {
    const { member, clock } = await build()
    hold(member, FIRST)
    await set(member, HALF, { forMs: HOUR })
    clock.stepWall(-1_000)
    clock.pass(HOUR)
    expect(fieldsOf(member)).toEqual([0.5, ...PLAIN.slice(1)])
    clock.pass(1_000)
    expect(fieldsOf(member)).toEqual(PLAIN)
  })

  test('within a minute if the clock jumps past its expiry', async () => {
    const { member, clock } = await build()
    hold(member, FIRST)
    await set(member, HALF, { forMs: HOUR })
    clock.stepWall(HOUR)
    clock.pass(60_000)
    expect(fieldsOf(member)).toEqual(PLAIN)
  })

  test.each([
    [
      'deregisters',
      ({ member }: EngineFixture) => void member.naming.deregister(toWrite(ORDERS), REPORTED.key),
    ],
    ['misses heartbeats for too long', ({ clock }: EngineFixture) => clock.pass(62_000)],
  ])('with its instance: when the client %s, the next instance is only offline', async (_, go) => {
    const built = await build()
    void built.member.naming.register(toWrite(ORDERS), REPORTED)
    await set(built.member, { ...HALF, enabled: false, metadata: metadataOf({ zone: 'b' }) })
    go(built)
    expect(find(built.member, ORDERS, REPORTED)).toBeUndefined()
    built.clock.pass(1)
    void built.member.naming.register(toWrite(ORDERS), REPORTED)
    expect(fieldsOf(built.member)).toEqual([1, false, PLAIN[2]])
    expect(built.member.rules.list(toWrite(ORDERS))).toHaveLength(1)
  })
})

/** Replaces the instance with a new one at the same address. */
function replace(member: Engine): void {
  void member.naming.deregister(toWrite(ORDERS), REPORTED.key)
  void member.naming.register(toWrite(ORDERS), REPORTED)
}

describe('an override of an address', () => {
  test('also applies to the next instance at that address until it expires', async () => {
    const { member, clock } = await build()
    void member.naming.register(toWrite(ORDERS), REPORTED)
    await set(member, { enabled: false }, { isForAddress: true, forMs: HOUR })
    replace(member)
    expect(fieldsOf(member)).toEqual([1, false, { version: '2', zone: 'a' }])
    expect(find(member, ORDERS, REPORTED)?.override).toMatchObject({
      scope: 'address',
      by: '10.9.9.9',
    })
    void member.naming.register(toWrite(ORDERS), instance(2))
    expect(find(member, ORDERS, instance(2))?.enabled).toBe(true)
    clock.pass(HOUR)
    void member.naming.register(toWrite(ORDERS), REPORTED)
    expect(fieldsOf(member)).toEqual(PLAIN)
  })

  test('ends for the instance and the address at once', async () => {
    const { member } = await build()
    void member.naming.register(toWrite(ORDERS), REPORTED)
    await set(member, HALF, { isForAddress: true })
    expect(await member.overrides.clear(toWrite(ORDERS), REPORTED.key)).toBe('ended')
    expect(fieldsOf(member)).toEqual(PLAIN)
    replace(member)
    expect(fieldsOf(member)).toEqual(PLAIN)
  })

  test.each([
    ['put', (member: Engine) => put(member, { enabled: true })],
    ['another override', (member: Engine) => set(member, { enabled: true })],
  ])('ends only for the fields later changed by %s', async (_, change) => {
    const { member } = await build()
    void member.naming.register(toWrite(ORDERS), REPORTED)
    await set(member, { ...HALF, enabled: false }, { isForAddress: true })
    await change(member)
    expect(fieldsOf(member)).toEqual([0.5, ...PLAIN.slice(1)])
    replace(member)
    expect(fieldsOf(member)).toEqual([0.5, ...PLAIN.slice(1)])
  })

  test('is durable and lasts for a week', async () => {
    const store = new MemoryStore()
    const before = await build({}, new MemoryEphemeralStore(), store)
    await turn()
    void before.member.naming.register(toWrite(ORDERS), REPORTED)
    await set(before.member, HALF, { isForAddress: true })
    const { member, clock } = await build({}, new MemoryEphemeralStore(), store)
    await turn()
    void member.naming.register(toWrite(ORDERS), REPORTED)
    expect(fieldsOf(member)).toEqual([0.5, ...PLAIN.slice(1)])
    const { ends = [] } = find(member, ORDERS, REPORTED)?.override ?? {}
    expect(ends).toEqual([['weight', clock.wall() + 7 * 24 * HOUR]])
  })

  test('has a size limit', async () => {
    const { member } = await build()
    void member.naming.register(toWrite(ORDERS), REPORTED)
    // Each rule removes a key, so the instance's own metadata stays small.
    const setKeys = async (round: number): Promise<void> => {
      const keys = Array.from({ length: 30 }, (_, i) => [`${round}-${i}-${'x'.repeat(200)}`, 'v'])
      await member.naming.register(toWrite(ORDERS), {
        ...REPORTED,
        metadata: new Map(keys as never),
      })
      await set(member, { metadata: new Map() }, { isForAddress: true })
    }
    const fill = async (): Promise<void> => {
      for (let round = 0; round < 40; round++) await setKeys(round)
    }
    await expect(fill()).rejects.toThrow('exceed 200000 characters')
  })
})

test("a PUT that sends an override's value back does not make it the instance's own", async () => {
  const { member, clock } = await build()
  hold(member, FIRST)
  await set(member, HALF, { forMs: HOUR })
  await put(member, { ...HALF, metadata: metadataOf({ version: '3' }) })
  clock.pass(HOUR)
  expect(fieldsOf(member)).toEqual([1, true, { version: '3' }])
})

test("a stop hook's PUT makes no rule, and ends with the registration", async () => {
  const { member, clock } = await build()
  void member.naming.register(toWrite(ORDERS), REPORTED)
  await put(member, { enabled: false })
  expect([fieldsOf(member)[1], member.rules.list(toWrite(ORDERS))]).toEqual([false, []])
  clock.pass(1)
  replace(member)
  expect(fieldsOf(member)).toEqual(PLAIN)
})
