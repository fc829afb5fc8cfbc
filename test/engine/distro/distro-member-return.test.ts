import { expect, test } from 'vitest'
import { RECORD_POSITIONS } from '../../../src/core/distro/replicas.ts'
import { parseLeaseTimes } from '../../../src/core/registry/lease-times.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { ofKind, startClustered, memberAmong, OTHER } from '../clustered.ts'
import { toWrite } from '../grants.ts'
import { SimClock } from '../../sim/clock.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'

const ORDERS = ref('orders')
const SLOW = new Map([
  ['preserved.heart.beat.interval', '90000'],
  ['preserved.heart.beat.timeout', '300000'],
  ['preserved.ip.delete.timeout', '600000'],
])

test('an instance with 90 s heartbeats survives the return of a long-dead member', async () => {
  const sample = instance(1, { metadata: SLOW, times: parseLeaseTimes(SLOW) })
  const { member, clock, deliver, sent } = await startClustered()
  void member.naming.register(toWrite(ORDERS), sample)
  for (let i = 0; i < 25; i++) {
    clock.pass(90_000)
    member.health.recordHeartbeat(ORDERS, sample, sample.ip)
  }
  clock.pass(80_000)
  sent.length = 0
  const head = { kind: 'report', origin: OTHER, start: 1, latest: 1, members: [] } as const
  deliver({ ...head, sequence: 1, heartbeats: [], decisions: [] })
  const load = ofKind(sent, 'load').at(-1)
  if (load === undefined) throw new Error('expected a request to the peer')
  // The peer has just started with an empty disk.
  const sender = { start: 1, isSynced: false, hasHeartbeats: false }
  deliver({ kind: 'page', id: load.id, from: 0, next: RECORD_POSITIONS, ...sender, records: [] })
  clock.pass(3_000)
  const stored = findService(member.registry.snapshot, ORDERS)?.instances.get(sample.key)
  expect(stored?.healthy).toBe(true)
  member[Symbol.dispose]()
})

test('a member whose only peer is down does not wait for it after a pause', async () => {
  const { member, clock } = await startClustered()
  clock.pass(30 * 60_000)
  clock.stall(4_000)
  expect(member.cluster?.distro.isReady).toBe(false)
  clock.pass(2_000)
  expect(member.cluster?.distro.isReady).toBe(true)
  member[Symbol.dispose]()
})

test('a stall while the saved data loads does not make a member ready without its peers', () => {
  const clock = new SimClock()
  const peers = { self: parseMemberName('a'), others: [OTHER], members: [], send: () => true }
  using member = memberAmong({ ...peers, listen: () => new DisposableStack() }, clock).member
  clock.stall(4_000)
  clock.pass(15_000)
  expect(member.cluster?.distro.isReady).toBe(false)
})
