import { expect, test } from 'vitest'
import { CLOSED, GONE, OPEN } from '../../../src/core/distro/record.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { withoutRules } from '../../../src/core/registry/rules/apply-rules.ts'
import { connectionId, parseWeight, type ConnectionId } from '../../../src/core/registry/ids.ts'
import {
  encodeInstanceRecord,
  readInstanceRecord,
} from '../../../src/core/registry/storage-format.ts'
import { toRegistration } from '../../../src/core/registry/registration.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { listedInstances } from '../../../src/core/routing/listed-instances.ts'
import { applyInstancePatch } from '../../../src/engine/naming/patches.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { ofKind, OTHER, startClustered } from '../clustered.ts'
import { toWrite } from '../grants.ts'
import { isUnheard } from '../../../src/core/registry/instance.ts'

const ORDERS = ref('orders')

/** Registers an instance over the connection. The returned `record` is the one sent to the peer. */
async function startWith(id: ConnectionId, options?: Parameters<typeof startClustered>[0]) {
  const clustered = await startClustered(options)
  const { member, clock, sent } = clustered
  const sample = instance(1, { connection: id })
  member.connections.open(id, { id, ip: sample.ip, port: 1, agent: '', app: '' })
  void member.connections.register(toWrite(ORDERS), id, [sample])
  clock.pass(100)
  const record = ofKind(sent, 'records').at(-1)?.records[0]
  if (record === undefined) throw new Error('nothing was sent')
  return { ...clustered, one: sample, record }
}

test('corrects a peer that considers an open connection closed', async () => {
  const id = connectionId('c1')
  const { member, clock, sent, deliver, one, record } = await startWith(id)
  if (record.holder === undefined) throw new Error('nothing was sent')
  sent.length = 0
  // An operator changed the instance on the peer, which only has an earlier connection on record.
  const changed = {
    ...record,
    at: record.at + 50,
    by: OTHER,
    stage: CLOSED,
    holder: { ...record.holder, since: record.at - 50 },
  } as const
  deliver({ kind: 'records', records: [changed] })
  clock.pass(100)
  expect(findService(member.registry.snapshot, ORDERS)?.instances.get(one.key)?.healthy).toBe(true)
  const [answer] = ofKind(sent, 'records').flatMap(({ records }) => records)
  expect(answer).toMatchObject({ stage: 0, by: 'a' })
  expect(answer?.at).toBeGreaterThan(changed.at)
  member[Symbol.dispose]()
})

test("a change via a member unaware of the client's new connection keeps it healthy", async () => {
  const old = connectionId('c1')
  const now = connectionId('c2')
  const { member, clock, sent, deliver, one, record } = await startWith(old)
  member.connections.close(old)
  const at = record.at + 50
  const holder = { member: OTHER, start: 0, since: at }
  const there = encodeInstanceRecord({ ...one, connection: now })
  deliver({ kind: 'records', records: [{ ...record, at, by: OTHER, holder, value: there }] })
  const patch = { weight: parseWeight(7) }
  const own = applyInstancePatch(withoutRules(one), patch, { by: '', at: clock.wall() })
  const amended = encodeInstanceRecord({ ...own, ruled: undefined })
  const late = { ...record, at: at + 50, by: parseMemberName('c'), value: amended }
  deliver({ kind: 'records', records: [late] })
  const stored = findService(member.registry.snapshot, ORDERS)?.instances.get(one.key)
  expect(stored).toMatchObject({ connection: now, weight: 7, healthy: true })
  clock.pass(100)
  const answer = ofKind(sent, 'records').at(-1)?.records[0]
  expect(answer).toMatchObject({ stage: OPEN, by: 'a', holder })
  expect(answer?.at).toBeGreaterThan(late.at)
  member[Symbol.dispose]()
})

test('an active old connection regains its instance if the new owner is unreachable', async () => {
  const id = connectionId('c1')
  const { member, clock, deliver, one, record } = await startWith(id)
  const at = record.at + 50
  const alive = { start: 5, sequence: 1, latest: 0, members: [], heartbeats: [], decisions: [] }
  deliver({ kind: 'report', origin: OTHER, ...alive })
  const holder = { member: OTHER, start: 5, since: at }
  const value = encodeInstanceRecord({ ...one, connection: connectionId('c2') })
  deliver({ kind: 'records', records: [{ ...record, at, by: OTHER, holder, value }] })
  const stored = () => findService(member.registry.snapshot, ORDERS)?.instances.get(one.key)
  member.connections.recordActivity(id)
  expect(stored()?.connection).toBe('c2')
  clock.pass(15_000)
  member.connections.recordActivity(id)
  expect(stored()).toMatchObject({ connection: id, healthy: true })
  member[Symbol.dispose]()
})

test("a removal caused by the client's earlier connection is ignored", async () => {
  const id = connectionId('c2')
  const { member, clock, sent, deliver, one, record } = await startWith(id)
  const at = record.at + 50
  const ended = { ...record, at, by: OTHER, stage: GONE, value: '0' } as const
  const stored = () => findService(member.registry.snapshot, ORDERS)?.instances.get(one.key)
  const holder = { member: OTHER, start: 0, since: record.at - 50 }
  deliver({ kind: 'records', records: [{ ...ended, holder }] })
  expect(stored()?.healthy).toBe(true)
  clock.pass(100)
  const answer = ofKind(sent, 'records').at(-1)?.records[0]
  expect(answer).toMatchObject({ stage: OPEN, by: 'a' })
  expect(answer?.at).toBeGreaterThan(at)
  member[Symbol.dispose]()
})

test('the shared address of a crashed client is unlisted if the peer denies it', async () => {
  const id = connectionId('c1')
  const { member, deliver, answer, one, record } = await startWith(id)
  answer('holders', 'false')
  const head = { kind: 'report', origin: OTHER, start: 1, sequence: 1, latest: 0 } as const
  deliver({ ...head, members: [], heartbeats: [], decisions: [] })
  const at = record.at + 50
  const holder = { member: OTHER, start: 1, since: at }
  const value = encodeInstanceRecord({ ...one, connection: connectionId('c2') })
  deliver({ kind: 'records', records: [{ ...record, at, by: OTHER, holder, value }] })
  await member.connections.register(toWrite(ORDERS), id, [one])
  member.connections.close(id)
  await new Promise(setImmediate)
  const service = findService(member.registry.snapshot, ORDERS)
  expect(service && listedInstances(service)).toEqual([])
  member[Symbol.dispose]()
})

test('listing a waiting HTTP registration is not reported as its heartbeat', async () => {
  const id = connectionId('c1')
  const { member, clock, sent, one } = await startWith(id)
  await member.naming.register(toWrite(ORDERS), instance(1))
  await member.connections.register(toWrite(ORDERS), id, [one])
  clock.pass(20_000)
  sent.length = 0
  await member.connections.deregister(toWrite(ORDERS), id, one.key)
  clock.pass(4_000)
  expect(member.registry.find(ORDERS, one.key)).toMatchObject({ connection: undefined })
  expect(ofKind(sent, 'report').flatMap(({ heartbeats }) => heartbeats)).toEqual([])
  member[Symbol.dispose]()
})

test("a peer's connection ends although its HTTP successor is about to expire", async () => {
  const id = connectionId('c1')
  const { member, deliver, one, record } = await startWith(id)
  member.connections.close(id)
  const at = record.at + 50
  const shared = { ...one, connection: connectionId('c2'), httpRegistration: toRegistration(one) }
  const held = { ...record, at, by: OTHER, holder: { member: OTHER, start: 0, since: at } }
  deliver({ kind: 'records', records: [{ ...held, value: encodeInstanceRecord(shared) }] })
  const value = encodeInstanceRecord(instance(1, { healthy: false }))
  const overdue = { ...held, at: at + 50, holder: undefined, ageMs: 28_000, value }
  deliver({ kind: 'records', records: [overdue] })
  expect(member.registry.find(ORDERS, one.key)?.healthy).toBe(false)
  member[Symbol.dispose]()
})

test('a stopping member sends the changes that wait for their batch', async () => {
  const id = connectionId('c1')
  const { member, sent, one } = await startWith(id)
  for (const name of ['a', 'b']) void member.connections.register(toWrite(ref(name)), id, [one])
  sent.length = 0
  member[Symbol.dispose]()
  expect(ofKind(sent, 'records').flatMap(({ records }) => records)).toHaveLength(1)
})

test.each([
  ['unheard', true],
  ['moved', false],
] as const)('peers learn whether a connection ended in silence: %s', async (reason, expected) => {
  const id = connectionId('c1')
  const { member, clock, sent, one } = await startWith(id)
  const readSent = () => {
    clock.pass(100)
    return readInstanceRecord(one.key, ofKind(sent, 'records').at(-1)?.records[0]?.value ?? '')
  }
  member.connections.close(id, reason)
  expect(isUnheard(readSent())).toBe(expected)
  const next = connectionId('c2')
  member.connections.open(next, { id: next, ip: one.ip, port: 2, agent: '', app: '' })
  void member.connections.register(toWrite(ORDERS), next, [{ ...one, healthy: false }])
  expect(isUnheard(readSent())).toBe(false)
  member[Symbol.dispose]()
})
