import { expect, test } from 'vitest'
import { ANONYMOUS } from '../../../src/core/auth/ids.ts'
import type { MemberName } from '../../../src/core/cluster/ids.ts'
import { ClusterAccessLog } from '../../../src/engine/auth/cluster-access-log.ts'
import { AccessLog, type AccessRecord } from '../../../src/engine/auth/access-log.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { A, B, C, InstantNetwork } from '../wire.ts'

const ADMIN = internalGrant({ action: 'admin' })

/** Joins a member to the network. `received` collects unrelated messages. */
function join(wire: InstantNetwork, self: MemberName, received: string[] = []) {
  const peers = wire.join(self, received)
  const own = new AccessLog()
  return { own, all: new ClusterAccessLog('anonymous-uses', own, peers), peers }
}

function use(address: string, program = 'app'): AccessRecord {
  return { address, program, account: ANONYMOUS, namespace: 'prod', does: 'writes' }
}

test('a member lists the records of all members, newest first, once per application', async () => {
  const wire = new InstantNetwork()
  const a = join(wire, A)
  const b = join(wire, B)
  const c = join(wire, C)
  a.own.record(use('10.0.0.1'), millis(1))
  b.own.record(use('10.0.0.1'), millis(5))
  b.own.record(use('10.0.0.1', 'other'), millis(2))
  b.own.record(use('10.0.0.2'), millis(3))
  c.own.record({ ...use('10.0.0.3'), namespace: undefined }, millis(4))
  const { uses, silent } = await a.all.list(ADMIN)
  expect(silent).toEqual([])
  expect(uses).toEqual([
    { ...use('10.0.0.1'), at: 5 },
    { ...use('10.0.0.3'), namespace: undefined, at: 4 },
    { ...use('10.0.0.2'), at: 3 },
    { ...use('10.0.0.1', 'other'), at: 2 },
  ])
})

test('names members that do not respond because they are disconnected or outdated', async () => {
  const wire = new InstantNetwork()
  const a = join(wire, A)
  wire.peersOf(B).listen(() => undefined)
  a.own.record(use('10.0.0.1'), millis(1))
  expect(await wire.live(a.all.list(ADMIN))).toEqual({
    uses: [{ ...use('10.0.0.1'), at: 1 }],
    silent: [B, C],
  })
})

test('unrelated messages are passed through', () => {
  const wire = new InstantNetwork()
  const received: string[] = []
  const { peers } = join(wire, A)
  join(wire, B, received)
  peers.send(B, Uint8Array.of(3, 1, 2))
  expect(received).toEqual(['a 3 1 2'])
})

test('a standalone server lists its own records', async () => {
  const own = new AccessLog()
  own.record(use('10.0.0.1'), millis(1))
  const { uses, silent } = await new ClusterAccessLog('anonymous-uses', own, undefined).list(ADMIN)
  expect([uses.length, silent]).toEqual([1, []])
})

test('lists the latest 1,000 records, and a repeated one moves to the front', () => {
  const own = new AccessLog()
  for (let at = 0; at < 3_500; at++) {
    own.record(use('10.0.0.1'), millis(at))
    own.record(use(`10.1.${at >> 8}.${at & 255}`), millis(at))
  }
  const [latest, repeated, ...others] = own.list()
  expect(latest).toEqual({ ...use('10.1.13.171'), at: 3_499 })
  expect(repeated).toEqual({ ...use('10.0.0.1'), at: 3_499 })
  expect(others).toHaveLength(998)
  expect(others.at(-1)).toEqual({ ...use('10.1.9.197'), at: 2_501 })
})
