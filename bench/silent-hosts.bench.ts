import { mkdtempSync, rmSync } from 'node:fs'
import { networkInterfaces, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { buildServer } from './built-server.ts'
import { until } from './checks/fixture.ts'
import { startListener } from './checks/listener.ts'
import { startMembers, type BenchMember } from './cluster/members.ts'
import { describeMachine, run, sleep } from './process.ts'

const USAGE = `Usage: unshare -n sh -c 'ip link set lo up; src/launcher/node bench/silent-hosts.bench.ts [OPTIONS]'

Three members check instances with the default TCP check. Half of the hosts then stop responding
at once. Fails unless these leave DNS within twice the usual time, and no other does. Needs nft.

  --instances N   a multiple of 200; default 5000
  --stopped       the hosts refuse connections instead, and are checked every second
  --cairn PATH    the \`cairn\` command of another checkout or build; default: build this one`

const PER_SERVICE = 200
/** The longest time on a standalone server: three checks up to 7 s apart, and one timeout. */
const USUAL_SECONDS = 21.5
const COUNTED_SECONDS = 20
const RULE = `add table inet bench; add chain inet bench i { type filter hook input priority 0; };
  add rule inet bench i ip daddr 127.2.0.0/16`

async function declare(
  member: BenchMember,
  service: number,
  port: number,
  isFast: boolean,
): Promise<void> {
  const instances = Array.from(
    { length: PER_SERVICE },
    (_, n) => `127.${1 + (n % 2)}.${service}.${n + 1}:${port}`,
  )
  await member.declare(`s${service}`, {
    instances,
    ...(isFast && { check: { type: 'tcp', interval: '1s' } }),
  })
}

/** Waits until every member's DNS table has at least, or at most, a number of healthy instances. */
async function waitForDns(
  members: readonly BenchMember[],
  services: readonly number[],
  isDone: (healthy: number) => boolean,
): Promise<number> {
  const left = services.flatMap((service) => members.map((member) => ({ member, service })))
  return until(async () => {
    for (let next = left.at(-1); next !== undefined; next = left.at(-1)) {
      const path = `/cairn/v1/dns/explain?name=s${next.service}.nacos&type=A&limit=0`
      const response = await next.member.request(path)
      const { decided } = (await response.json()) as { decided?: { healthy: number } }
      if (decided === undefined || !isDone(decided.healthy)) break
      left.pop()
    }
    if (left.length > 0) await sleep(50)
    return left.length === 0
  })
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      instances: { type: 'string', default: '5000' },
      cairn: { type: 'string' },
      stopped: { type: 'boolean', default: false },
      help: { type: 'boolean' },
    },
  })
  if (values.help === true) return console.log(USAGE)
  const count = Number(values.instances)
  const isIsolated = Object.keys(networkInterfaces()).join() === 'lo'
  if (!isIsolated || count % PER_SERVICE !== 0) throw new Error(USAGE)
  await using stack = new AsyncDisposableStack()
  const program = resolve(values.cairn ?? stack.use(await buildServer(undefined)).command)
  const directory = mkdtempSync(join(tmpdir(), 'cairn-bench-'))
  stack.defer(() => rmSync(directory, { recursive: true }))
  const { port } = stack.use(await startListener())
  const members = await startMembers(program, directory, stack, true)
  const read = (pattern: RegExp): Promise<number[]> =>
    Promise.all(members.map((member) => member.metric(pattern)))
  const countChecks = async (): Promise<number> =>
    (await read(/^cairn_checks_total/)).reduce((a, b) => a + b)
  const services = Array.from({ length: count / PER_SERVICE }, (_, n) => n)
  for (const service of services)
    await declare(members[0] as BenchMember, service, port, values.stopped)
  await waitForDns(members, services, (healthy) => healthy === PER_SERVICE)
  await sleep(7_000)

  const before = await countChecks()
  await sleep(COUNTED_SECONDS * 1_000)
  const rate = ((await countChecks()) - before) / COUNTED_SECONDS
  console.log(
    `${describeMachine()}\n${count} healthy instances: ${rate.toFixed(0)} checks per second`,
  )

  const failures = /^cairn_registry_changes_total.*instance_checks_failed/
  const earlier = await read(failures)
  await run(['nft', `${RULE} ${values.stopped ? 'reject with tcp reset' : 'drop'}`])
  const seconds = await waitForDns(members, services, (healthy) => healthy <= PER_SERVICE / 2)
  console.log(`the failed half has left DNS after ${seconds.toFixed(2)} s`)
  await sleep(COUNTED_SECONDS * 1_000)
  const silent = await read(/^cairn_checks_total.*silent/)
  console.log(`checks without a response, by member: ${silent.join(', ')}`)
  const others = (await read(failures)).map((total, i) => total - (earlier[i] ?? 0) - count / 2)
  console.log(`other instances that became unhealthy, by member: ${others.join(', ')}`)
  if (seconds > 2 * USUAL_SECONDS || others.some((each) => each !== 0)) process.exitCode = 1
}

await main()
