import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { drawFrom, type Client } from './client.ts'
import { ConnectedClient } from './grpc-client.ts'
import { HttpClient } from './http-client.ts'
import { enterLab, Lab } from './lab.ts'
import { loseOwner } from './owner.ts'
import { ConsistencyChecker, type ObservedViolation } from './watch.ts'

const HELP = `node test/manual/cluster/run.ts SCENARIO [options]   (as root: it creates network namespaces)
  kill        members are killed at random, one at a time
  cut         partitions of each kind
  restart     all members are killed at once
  pause       members are paused for 5 to 30 s, one at a time
  owner       the owner of expiring and health-checked instances is killed
  --rounds 10
  --clients 2000    half of them over HTTP, half over gRPC
  --services 100
  --changes 20      clients that join or leave per second
  --rate 2000       DNS queries per second
`

const MEMBERS = ['a', 'b', 'c'] as const

interface Plan {
  readonly rounds: number
  readonly clients: number
  readonly services: number
  readonly changes: number
  readonly rate: number
}

type Partition = readonly [from: string, to: string]

/** The partition scenarios, each a list of blocked directions. */
const CUTS: Readonly<Record<string, readonly Partition[]>> = {
  'c is isolated from its peers': both(['c', 'a'], ['c', 'b']),
  'a and c are partitioned': both(['a', 'c']),
  'c receives nothing from a': [['a', 'c']],
  'c is isolated from peers and clients': both(['c', 'a'], ['c', 'b'], ['c', 'clients']),
  'all members are isolated': both(['a', 'b'], ['a', 'c'], ['b', 'c']),
}
/** The duration of a partition, long enough to declare a member dead and expire an instance. */
const PARTITION_MS = 45_000

function both(...cuts: readonly Partition[]): readonly Partition[] {
  return cuts.flatMap(([from, to]) => [[from, to] as const, [to, from] as const])
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      rounds: { type: 'string', default: '10' },
      clients: { type: 'string', default: '2000' },
      services: { type: 'string', default: '100' },
      changes: { type: 'string', default: '20' },
      rate: { type: 'string', default: '2000' },
    },
  })
  const scenario = { kill, cut, restart, pause, owner }[positionals[0] ?? '']
  if (scenario === undefined) return console.log(HELP)
  if (enterLab()) return
  const plan = Object.fromEntries(Object.entries(values).map(([key, text]) => [key, Number(text)]))
  await play(scenario, plan as unknown as Plan)
}

async function play(scenario: Scenario, plan: Plan): Promise<void> {
  await using lab = new Lab(MEMBERS, ['--health.checks=true'])
  await Promise.all(MEMBERS.map((name) => lab.start(name)))
  const clients = startClients(lab, plan)
  const ledgers = clients.map(({ ledger }) => ledger)
  while (ledgers.some(({ registeredAt }) => registeredAt === undefined)) await sleep(100)
  log(`${clients.length} clients are registered`)
  await sleep(5_000)
  const watch = new ConsistencyChecker(lab.members, ledgers)
  watch.start(plan.rate)
  const changing = setInterval(() => void change(drawFrom(clients)), 1_000 / plan.changes)
  for (let round = 1; round <= plan.rounds; round++) {
    const before = watch.seen.faults.length
    const what = await scenario(lab, watch, round)
    log(`${round}. ${what}: ${summary(watch.seen.faults.slice(before))}`)
  }
  clearInterval(changing)
  watch.stop()
  for (const client of clients) client.end()
  const { faults: violations, ...counts } = watch.seen
  const forgotten = ledgers.reduce((sum, ledger) => sum + ledger.forgotten, 0)
  log(`${JSON.stringify({ ...counts, forgotten })}\nall: ${summary(violations)}`)
  process.exitCode = violations.some(({ state }) => state !== 'cut') ? 1 : 0
}

function startClients(lab: Lab, { clients, services }: Plan): readonly Client[] {
  const hosts = lab.members.map(({ address }) => address)
  return Array.from({ length: clients }, (_, i) => {
    const ip = `10.${1 + (i >> 16)}.${(i >> 8) & 255}.${i & 255}`
    const Kind = i % 2 === 0 ? HttpClient : ConnectedClient
    const client = new Kind(`s${i % services}`, ip, hosts)
    setTimeout(() => client.join(), (i / clients) * 5_000)
    return client
  })
}

/** Deregisters a client and registers it again a few seconds later. */
async function change(client: Client): Promise<void> {
  if (client.ledger.registeredAt === undefined) return
  await client.leave()
  await sleep(3_000 + Math.random() * 5_000)
  client.join()
}

type Scenario = (lab: Lab, watch: ConsistencyChecker, round: number) => Promise<string>

async function kill(lab: Lab, watch: ConsistencyChecker): Promise<string> {
  const name = drawFrom(MEMBERS)
  const downMs = Math.random() * 12_000
  watch.set(name, 'down')
  await lab.kill(name)
  await sleep(downMs)
  await lab.start(name)
  watch.set(name, 'back')
  await sleep(1_000 + Math.random() * 10_000)
  return `${name} was down for ${Math.round(downMs / 1_000)} s`
}

async function cut(lab: Lab, watch: ConsistencyChecker, round: number): Promise<string> {
  const all = Object.entries(CUTS)
  const [what, cuts] = all[(round - 1) % all.length] ?? ['', []]
  const names = MEMBERS.filter((name) => cuts.some((pair) => pair.includes(name)))
  for (const name of names) watch.set(name, 'cut')
  for (const [from, to] of cuts) lab.cut(from, to)
  await sleep(PARTITION_MS)
  lab.heal()
  for (const name of names) watch.set(name, 'back')
  await sleep(15_000)
  return what
}

async function restart(lab: Lab, watch: ConsistencyChecker): Promise<string> {
  for (const name of MEMBERS) watch.set(name, 'down')
  await Promise.all(MEMBERS.map((name) => lab.kill(name)))
  const start = async (name: string): Promise<void> => {
    await lab.start(name)
    watch.set(name, 'back')
  }
  await Promise.all(MEMBERS.map(start))
  await sleep(12_000)
  return 'all members were killed'
}

async function pause(lab: Lab, watch: ConsistencyChecker): Promise<string> {
  const name = drawFrom(MEMBERS)
  const ms = 5_000 + Math.random() * 25_000
  watch.set(name, 'down')
  lab.freeze(name, false)
  await sleep(ms)
  watch.set(name, 'back')
  lab.thaw(name)
  await sleep(12_000)
  return `${name} paused for ${Math.round(ms / 1_000)} s`
}

async function owner(lab: Lab, watch: ConsistencyChecker, round: number): Promise<string> {
  const name = MEMBERS[round % MEMBERS.length] ?? 'a'
  const report = await loseOwner(lab.members, round, async () => {
    watch.set(name, 'down')
    await lab.kill(name)
    return name
  })
  await lab.start(name)
  watch.set(name, 'back')
  await sleep(12_000)
  return report
}

/**
 * Summarizes the violations by kind, with the number of affected instances and the longest
 * duration.
 */
function summary(violations: readonly ObservedViolation[]): string {
  const kinds = Map.groupBy(
    violations,
    ({ what, where, state, kind }) => `${what} in ${where} (${state}, ${kind})`,
  )
  const lines = [...kinds].map(([kind, all]) => {
    const cases = Map.groupBy(all, ({ member, instance }) => `${member} ${instance}`)
    const longest = Math.max(...[...cases.values()].map((group) => spanOf(group)))
    return `${kind}: ${cases.size}, up to ${(longest / 1_000).toFixed(1)} s`
  })
  return lines.join('; ') || 'no violations'
}

function spanOf(violations: readonly ObservedViolation[]): number {
  return (violations.at(-1)?.at ?? 0) - (violations[0]?.at ?? 0)
}

function log(text: string): void {
  console.log(`${(performance.now() / 1_000).toFixed(0).padStart(5)} s  ${text}`)
}

await main()
// Clients that are about to re-register would keep the process alive.
process.exit()
