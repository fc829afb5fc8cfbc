import { expect, test } from 'vitest'
import type { ProbeResult } from '../../../src/core/health/check.ts'
import { describeFailure } from '../../../src/core/registry/check-failures.ts'
import { parseHost } from '../../../src/core/registry/ids.ts'
import { instance } from '../../core/registry/build.ts'
import type { SimHost } from '../../sim/cluster/host.ts'
import { SERVICE } from '../../sim/roles/simulation.ts'
import { startCheckedCluster } from './checked-cluster.ts'

const untried = (error: string): ProbeResult => ({ outcome: 'untried', error })

function reasonsOn(hosts: readonly SimHost[]): readonly unknown[] {
  return hosts.map(({ member }) => member?.nameStatuses.statusesOf(SERVICE)[0].reasons.join())
}

test.each<ProbeResult>([
  { outcome: 'failed', error: 'refused' },
  { outcome: 'failed', error: 'no_answer' },
  untried('name_not_found'),
])('a host stays healthy if two members get $error, and both are named', async (finding) => {
  const { sim, owner, peers, health, force } = await startCheckedCluster(3)
  const [blind, sighted] = peers as [SimHost, SimHost]
  force([owner, blind], finding)
  await sim.pass(10_000)
  expect(health()).toEqual([true])
  const members = [owner.name, blind.name].toSorted()
  expect((await sighted.member?.serviceFacts.read())?.unreached).toMatchObject([
    { members, cause: describeFailure(finding.error, 1_500) },
  ])
})

test.each(['untried', 'silent'] as const)(
  'a denied name stays if one member reaches its last address, and the others are %s',
  async (outcome) => {
    const { sim, owner, peers, health, force } = await startCheckedCluster(3)
    const [blind, sighted] = peers as [SimHost, SimHost]
    force([owner, blind], { outcome, error: 'name_not_found' })
    force([sighted], untried('name_denied'))
    await sim.pass(6_000)
    expect([health(), reasonsOn([owner])]).toEqual([[true], ['unchecked']])
  },
)

test('peers remove a dead host that its owner cannot check', async () => {
  const { sim, owner, health, force } = await startCheckedCluster(3)
  force([owner], untried('emfile'))
  sim.setState(sim.databases[0], 'stopped')
  await sim.pass(3_500)
  expect(health()).toEqual([false])
})

test('a host that no member can check keeps its health, and every member says so', async () => {
  const { sim, peers, health, force } = await startCheckedCluster(3)
  const repair = force(sim.hosts, untried('unknown_name'))
  await sim.pass(6_000)
  expect([health(), reasonsOn(sim.hosts)]).toEqual([[true], Array(3).fill('unchecked')])
  expect((await peers[0]?.member?.serviceFacts.read())?.unchecked).toMatchObject([
    { addresses: [sim.databases[0].address] },
  ])
  const unchecked = (): readonly unknown[] =>
    sim.hosts.map(({ member }) => {
      const conditions = member?.serviceChecks.conditions({ may: () => true }, SERVICE)
      return conditions?.filter(({ isUnchecked }) => isUnchecked).length
    })
  expect(unchecked()).toEqual([1, 1, 1])
  repair()
  await sim.pass(8_000)
  expect(reasonsOn(sim.hosts)).toEqual(['', '', ''])
  expect(unchecked()).toEqual([0, 0, 0])
})

test.each([
  ['a forbidden check is no problem', 'network_not_allowed', 5_000, ''],
  ['a name that no longer exists fails', 'name_not_found', 5_000, 'some_unhealthy'],
  ['a name that never resolved is unchecked', 'name_not_found', 0, 'unchecked'],
])('%s', async (_, error, runMs, reason) => {
  const { sim, force } = await startCheckedCluster(1, '1s', runMs)
  force(sim.hosts, untried(error))
  await sim.pass(6_000)
  expect(reasonsOn(sim.hosts)).toEqual([reason])
})

test('a name that disappears together with its owner fails on the next owner', async () => {
  const { sim, owner, peers, force } = await startCheckedCluster(3)
  const named = instance(0, { kind: 'persistent', ip: parseHost('web.example') })
  const address = `${named.ip}:${named.port}`
  sim.setRegistered({ ...sim.databases[0], instance: named }, true)
  await sim.pass(10_000)
  const checks = peers.map(({ prober }) => prober?.checked.filter(({ what }) => what === address))
  owner.kill(false)
  force(peers, untried('name_not_found'), address)
  await sim.pass(20_000)
  const health = peers.map(({ member }) => member?.registry.find(SERVICE, named.key)?.healthy)
  expect(health).toEqual([false, false])
  expect(checks.map((all) => all?.length)).toEqual([1, 1])
})
