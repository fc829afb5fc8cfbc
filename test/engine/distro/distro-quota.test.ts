import { expect, test } from 'vitest'
import type { WireRecord } from '../../../src/core/distro/messages.ts'
import { OPEN, type RecordVersion } from '../../../src/core/distro/record.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { createEngine, type Engine } from '../../../src/engine/engine.ts'
import type { Telemetry } from '../../../src/engine/ports.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { clockDriver } from '../../contracts/clock-driver.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimRandom } from '../../sim/random.ts'
import { SimClock } from '../../sim/clock.ts'
import { SimNetwork } from '../../sim/cluster/network.ts'
import { SimPasswords } from '../../sim/passwords.ts'
import { SimProber } from '../../sim/prober.ts'
import { HEALTH, DEFAULT_NAMING_LIMITS, DEFAULT_CONFIG_LIMITS } from '../build.ts'
import { OTHER, startClustered } from '../clustered.ts'
import { toWrite } from '../grants.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { MemoryStore } from '../memory-store.ts'

const ORDERS = ref('orders')
const MAX = 10
const LIMITS = { ...DEFAULT_NAMING_LIMITS, instancesPerServiceMax: MAX }

test('after a partition, members keep all instances and report the exceeded limit', async () => {
  const clock = new SimClock()
  const network = new SimNetwork(clock, new SimRandom(1))
  const names = ['a', 'b', 'c'].map(parseMemberName)
  const events: string[] = []
  const telemetry: Telemetry = {
    event: (_level, name) => events.push(name),
    count: () => {},
  }
  const members = names.map((self) => {
    const peers = network.peersOf(self, () => names.filter((name) => name !== self))
    return startOver(clock, { peers, telemetry })
  })
  await clockDriver(clock)(Promise.all(members.map((member) => member.start())))
  for (const from of names) for (const to of names) network.cut(from, to, 5_000)
  for (const [i, member] of members.entries()) {
    for (let n = 0; n < MAX; n++) register(member, 100 * i + n)
  }
  expect(members.map(sizeOf)).toEqual([MAX, MAX, MAX])
  clock.pass(12_000)
  expect(members.map(sizeOf)).toEqual([3 * MAX, 3 * MAX, 3 * MAX])
  expect(members.map(countOver)).toEqual([1, 1, 1])
  expect(events.filter((name) => name === 'limit_exceeded')).toHaveLength(3)
  for (const member of members) expect(() => register(member, 1_000)).toThrow('instances (naming.')
  clock.pass(60_000)
  expect(members.map(countOver)).toEqual([0, 0, 0])
  for (const member of members) member[Symbol.dispose]()
})

test.each([1, 100])(
  'accepts records in batches of %i up to the combined limit of all members',
  async (size) => {
    const { member, deliver } = await startClustered({ limits: LIMITS })
    const records = Array.from({ length: 100 }, (_, n) => recordOf(n))
    for (let n = 0; n < 100; n += size)
      deliver({ kind: 'records', records: records.slice(n, n + size) })
    expect(sizeOf(member)).toBe(2 * MAX)
    deliver({ kind: 'records', records: [{ ...recordOf(0), at: 1_000 }] })
    expect(member.cluster?.distro.records.find(ORDERS, instance(0).key)?.at).toBe(1_000)
    member[Symbol.dispose]()
  },
)

function startOver(
  clock: SimClock,
  own: Pick<Parameters<typeof createEngine>[0], 'peers' | 'telemetry'>,
): Engine {
  const zones = { isFull: false, publish: (): void => {}, hasNames: () => true }
  const disks = { store: new MemoryStore(), copy: new MemoryEphemeralStore() }
  const ports = {
    ...own,
    ...disks,
    clock,
    zones,
    rng: new SeededRng(1),
    prober: new SimProber(clock),
    passwords: new SimPasswords(),
  }
  return createEngine(ports, { limits: LIMITS, configs: DEFAULT_CONFIG_LIMITS, health: HEALTH })
}

function register(member: Engine, n: number): void {
  void member.naming.register(toWrite(ORDERS), instance(n))
}

function sizeOf(member: Engine): number | undefined {
  return findService(member.registry.snapshot, ORDERS)?.instances.size
}

function countOver(member: Engine): number | undefined {
  return member.cluster?.distro.records.quota.overCount
}

function recordOf(n: number): WireRecord {
  const sample = instance(n)
  const path = instanceRecordKey(ORDERS, sample.key)
  const version: RecordVersion = { at: n + 1, by: OTHER, stage: OPEN }
  return { path, value: encodeInstanceRecord(sample), ...version, holder: undefined, ageMs: 0 }
}
