// `upgrade.ts OLD`, as root: upgrades a cluster of the previous release, which is installed below
// OLD, one member at a time. The cluster has each kind of decision, for ephemeral and persistent
// instances, and gets more through old and new members during the upgrade. Applications restart,
// and callers send requests all the while. No request may fail or reach an instance that is out.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'
import { DELAY_MS } from '../callers/list.ts'
import { enterNamespaces } from '../callers/namespaces.ts'
import { DECISIONS, ROLLBACK, startCanary, type Decision } from './decisions.ts'
import { Member } from './members.ts'
import { ORDERS, Provider, STOCK } from './provider.ts'
import { JAVA_CLIENT, Traffic } from './traffic.ts'

/** A decision about one provider. */
interface Case {
  readonly decision: Decision
  readonly provider: Provider
}

const SERVICES = [ORDERS, STOCK]
/** The time in which a provider must get a request again, after its decision has ended. */
const RETURN_MS = 60_000
/** The time that a cluster gets to notice a member's new release, and to convert old decisions. */
const CONVERSION_MS = 15_000

const folder = enterNamespaces([JAVA_CLIENT])
const cluster = await Cluster.start([])
const a = await Member.create('a', cluster.flagsOf('a'))
const b = await Member.create('b', cluster.flagsOf('b'))
const c = await Member.create('c', cluster.flagsOf('c'))
const members = [a, b, c]
const providers: Provider[] = []
const traffic = new Traffic(members, providers)
/** The decisions that are in effect. */
const standing = new Set<Case>()

function enter(phase: string): void {
  console.log(phase)
  traffic.phase = phase
}

async function addProvider(service: string, metadata = {}): Promise<Provider> {
  const provider = new Provider(
    service,
    members.map(({ url }) => url),
    metadata,
  )
  await provider.start()
  providers.push(provider)
  return provider
}

/** Starts a provider of each service for each decision. */
async function addCases(decisions: readonly Decision[]): Promise<readonly Case[]> {
  const cases: Case[] = []
  for (const decision of decisions) {
    for (const service of decision.isOnlyEphemeral ? [ORDERS] : SERVICES)
      cases.push({ decision, provider: await addProvider(service) })
  }
  await expectInTraffic(cases)
  return cases
}

/** Makes the decisions, and allows callers the time that the manual promises. */
async function make(cases: readonly Case[], member: Member): Promise<void> {
  for (const { decision, provider } of cases) await decision.make(member, provider)
  await sleep(DELAY_MS)
  for (const each of cases) {
    const { name, isOnlyDns = false } = each.decision
    const reason = `${name} through ${member.name} (${member.release}) in "${traffic.phase}"`
    each.provider.out = { reason, isOnlyDns }
    standing.add(each)
  }
}

async function end(cases: readonly Case[], member: Member): Promise<void> {
  for (const each of cases) {
    each.provider.out = undefined
    standing.delete(each)
    await each.decision.end(member, each.provider)
  }
  await expectInTraffic(cases)
}

/** Waits until every member returns the providers, and each has got another request. */
async function expectInTraffic(cases: readonly Case[]): Promise<void> {
  const before = cases.map(({ provider }) => provider.requests)
  for (const [i, { decision, provider }] of cases.entries()) {
    const { service, ip, words } = provider
    const subject = `${traffic.phase}: ${words}, of ${decision.name},`
    await eventually(async () => {
      for (const member of members) {
        const answers = await Promise.all([member.lookUp(service), member.list(service)])
        const isReturned = answers.every((addresses) => addresses.includes(ip))
        assert.ok(isReturned, `${subject} is not returned by member ${member.name}`)
      }
      assert.ok(provider.requests > (before[i] ?? 0), `${subject} gets no request`)
    }, RETURN_MS)
  }
}

/** Restarts each application whose decision must outlast that, and watches for a while. */
async function restartApplications(): Promise<void> {
  const isUpgraded = members.every(({ release }) => release === 'next')
  for (const { decision, provider } of standing) {
    const { outlastsRestart } = decision
    if (outlastsRestart === 'always' || (outlastsRestart === 'after_upgrade' && isUpgraded))
      await provider.restart()
  }
  await sleep(DELAY_MS)
}

async function upgrade(member: Member): Promise<void> {
  enter(`upgrade of ${member.name}`)
  await member.stop()
  await member.start('next')
  await sleep(CONVERSION_MS)
}

/**
 * Makes decisions through a member of each release, and ends them through one of the other. Then
 * it makes them again, and leaves them in effect for the rest of the upgrade.
 */
async function decideWhileMixed(previous: Member, next: Member): Promise<void> {
  for (const [maker, ender] of [
    [previous, next],
    [next, previous],
  ] as const) {
    enter(`decisions through ${maker.name}, ended through ${ender.name}`)
    const cases = await addCases(DECISIONS.filter(({ worksWhileMixed }) => worksWhileMixed))
    // A new member may refuse to start a canary during the upgrade.
    await end(rollbacks, previous)
    await make([...cases, ...rollbacks], maker)
    await restartApplications()
    await end(cases, ender)
    await make(cases, maker)
  }
}

await Promise.all(members.map((member) => member.start('previous')))
const rollbacks: Case[] = []
for (const service of SERVICES) {
  await addProvider(service)
  const provider = await addProvider(service, { track: 'canary' })
  await eventually(() => startCanary(a, provider), RETURN_MS)
  rollbacks.push({ decision: ROLLBACK, provider })
}
await traffic.start(folder)

enter('decisions in the previous release')
await make([...(await addCases(DECISIONS)), ...rollbacks], a)
await restartApplications()
await upgrade(b)
await decideWhileMixed(a, b)
await upgrade(a)
await decideWhileMixed(c, a)
await upgrade(c)
enter('restarts of applications after the upgrade')
await restartApplications()
enter('the end of all decisions')
await end([...standing], c)
await traffic.stop()

const requests = providers.reduce((sum, provider) => sum + provider.requests, 0)
const reached = providers.filter(({ strayRequests }) => strayRequests > 0)
for (const { words, strayRequests } of reached)
  console.log(`${words} got ${strayRequests} requests while it was out`)
console.log(`${requests} requests, ${traffic.faults.size} faults`)
process.exit(reached.length + traffic.faults.size === 0 ? 0 : 1)
