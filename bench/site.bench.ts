import { mkdtempSync, rmSync } from 'node:fs'
import { networkInterfaces, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { buildServer } from './built-server.ts'
import { startMembers, type BenchMember } from './cluster/members.ts'
import { Site } from './cluster/site.ts'
import { median } from './dns/report.ts'
import { describeMachine, readCpu, readRss } from './process.ts'

const USAGE = `Usage: unshare -n sh -c 'ip link set lo up; src/launcher/node bench/site.bench.ts [OPTIONS]'

Runs three members under the load of a site: 20,000 instances of 1,000 gRPC clients, 5,000 instances
with TCP and HTTP checks, and ten Redis pairs. Each second, one client restarts, one config is
published, and 3,000 DNS queries arrive. Reports each member's cost, and the time until three kinds
of failure have left DNS on all members. Needs etcd, redis-server, dnsperf and nft.

  --tenths N     the size, in tenths of that site; default 10
  --seconds N    the length of the warm-up, and of the measurement; default 30
  --cairn PATH   the \`cairn\` command of another checkout or build; default: build this one`

/** Starts to measure a member. The result describes its cost since then. */
function meter(member: BenchMember): () => string {
  const etcd = member.etcdPid ?? NaN
  const startedAt = performance.now()
  const server = member.cpuSeconds
  const store = readCpu(etcd).run
  const share = (seconds: number): string =>
    `${((seconds * 100_000) / (performance.now() - startedAt)).toFixed(1)}%`
  return () =>
    `${member.name}: ${share(member.cpuSeconds - server)} of a core, ` +
    `${member.rssMib.toFixed(0)} MiB, peak ${member.peakMib.toFixed(0)}; ` +
    `etcd ${share((readCpu(etcd).run - store) / 1e9)}, ` +
    `${((readRss(etcd) * 1e6) / 2 ** 20).toFixed(0)} MiB`
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      tenths: { type: 'string', default: '10' },
      seconds: { type: 'string', default: '30' },
      cairn: { type: 'string' },
      help: { type: 'boolean' },
    },
  })
  const tenths = Number(values.tenths)
  const seconds = Number(values.seconds)
  const isIsolated = Object.keys(networkInterfaces()).join() === 'lo'
  const isValid = [tenths, seconds].every((value) => Number.isInteger(value) && value > 0)
  if (values.help === true || !isIsolated || !isValid) {
    console.log(USAGE)
    return values.help === true ? 0 : 2
  }
  await using stack = new AsyncDisposableStack()
  const program = resolve(values.cairn ?? stack.use(await buildServer(undefined)).command)
  const directory = mkdtempSync(join(tmpdir(), 'cairn-site-'))
  stack.defer(() => rmSync(directory, { recursive: true }))
  const members = await startMembers(program, directory, stack, true)
  const site = new Site(members, tenths, directory)
  await site.start(stack)
  console.log(`${describeMachine()}; ${program}; ${tenths} tenths of the site`)

  await site.work(seconds)
  const meters = members.map(meter)
  console.log(await site.work(seconds))
  for (const read of meters) console.log(read())

  const [client, hosts, database] = await Promise.all([
    site.killClient(),
    site.silenceHosts(),
    site.failOver(),
    site.work(20),
  ])
  console.log(`a killed client has left DNS after ${client.toFixed(2)} s`)
  const spread = `${Math.min(...hosts).toFixed(1)} to ${Math.max(...hosts).toFixed(1)} s`
  console.log(`a silent host has left DNS after ${median(hosts).toFixed(1)} s (${spread})`)
  console.log(`a promoted database is in DNS after ${database.toFixed(1)} s`)
  return 0
}

process.exit(await main())
