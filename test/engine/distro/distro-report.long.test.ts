import { expect, test } from 'vitest'
import { MESSAGE_BYTES_MAX } from '../../../src/core/distro/messages.ts'
import type { RegistryChange, PutReason } from '../../../src/core/registry/changes.ts'
import type { InstanceKey } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import type { ServiceRef } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { ofKind, OTHER, startClustered } from '../clustered.ts'

const COUNT = 200_000
const FAILING = 50_000

test(`reports of ${COUNT} heartbeats on one member fit the message size`, async () => {
  const { member, clock, sent } = await startClustered()
  const orders = ref('orders')
  for (let i = 0; i < COUNT; i++)
    member.cluster?.distro.recordHeartbeat(orders, `${i}` as InstanceKey)
  sent.length = 0
  clock.pass(2_000)
  const beats = ofKind(sent, 'report').map((report) => report.heartbeats.length)
  expect(beats.reduce((sum, count) => sum + count, 0)).toBe(COUNT)
  expect(Math.max(...sent.map(({ length }) => length))).toBeLessThanOrEqual(MESSAGE_BYTES_MAX)
  member[Symbol.dispose]()
})

test('reports of 14,000 simultaneous heartbeat timeouts fit the message size', async () => {
  // Each verdict names the member that accepted the registration.
  const { member, clock, sent, deliver } = await startClustered({ name: 'a'.repeat(63) })
  const { registry, cluster } = member
  const lists = { heartbeats: [], decisions: [] }
  for (let sequence = 1; cluster?.state.may('speak_for_cluster') !== true; sequence++) {
    deliver({ kind: 'report', origin: OTHER, start: 1, sequence, latest: 0, members: [], ...lists })
    clock.pass(2_000)
  }
  const refs = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => ref(name))
  const own = refs.find((service) => cluster.membership.isOwner(service)) ?? ref('none')
  const all = Array.from({ length: 14_000 }, (_, i) => instance(i))
  for (const reason of ['registered', 'silent'] as const) {
    const healthy = reason === 'registered'
    registry.commit(
      all.map((entry) => ({
        kind: 'instance_put',
        ref: own,
        after: { ...entry, healthy },
        reason,
      })),
    )
  }
  sent.length = 0
  clock.pass(2_000)
  const verdicts = ofKind(sent, 'report').map((report) => report.decisions.length)
  expect(verdicts.reduce((sum, count) => sum + count, 0)).toBe(all.length)
  expect(Math.max(...sent.map(({ length }) => length))).toBeLessThanOrEqual(MESSAGE_BYTES_MAX)
  member[Symbol.dispose]()
})

test.each([
  ['short', ref('orders')],
  // In UTF-8 each of these characters takes three bytes.
  ['the longest', ref('か'.repeat(512))],
])(
  'reports of thousands of failed checks with %s names fit the message size',
  async (_, service) => {
    const { member, clock, sent } = await startClustered()
    const all = Array.from({ length: FAILING }, (_, i) => instance(i, { kind: 'persistent' }))
    member.registry.commit(all.map((entry) => putting(service, entry, 'registered')))
    clock.pass(50)
    sent.length = 0
    member.registry.commit(
      all.map((entry) =>
        putting(service, { ...entry, healthy: false, down: 'checks' }, 'checks_failed'),
      ),
    )
    const found = ofKind(sent, 'found')
    expect(found.reduce((sum, message) => sum + message.found.length, 0)).toBe(FAILING)
    expect(Math.max(...sent.map(({ length }) => length))).toBeLessThanOrEqual(MESSAGE_BYTES_MAX)
    expect(new Set(found.map(({ at, part }) => `${at} ${part}`)).size).toBe(found.length)
    member[Symbol.dispose]()
  },
)

function putting(service: ServiceRef, after: Instance, reason: PutReason): RegistryChange {
  return { kind: 'instance_put', ref: service, after, reason }
}
