import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { formCluster, Member } from '../test/support/members.ts'
import { buildServer, readMemoryMib } from './built-server.ts'
import { Observer } from './overload/observer.ts'
import { send, Site, type SiteInstance } from './overload/site.ts'
import { describeMachine, pinSelf, readCpu, run, SERVER_CORE, sleep, until } from './process.ts'

const USAGE = `Usage: overload.bench.ts [OPTION...] SCENE...
Do live instances stay, and dead ones leave, while a server is slow? Exits with 1 if not.
Needs root, for its own namespaces. Halfway through each scene, some clients die.

  calm            nothing happens; shows what the site costs
  crowded:SHARE   busy programs leave a server SHARE percent of its core
  throttle:SHARE  a server runs for only SHARE ms of each 100 ms
  pause           a server is stopped for the whole scene. In a cluster, use --beats 0, because
                  those clients know only one member
  flood           one client sends requests over 1,000 kept and 1,000 ever new connections

  --seconds 70    the length of each scene
  --beats 3000    instances with HTTP heartbeats, each with its own connection
  --grpc 1000     gRPC clients, each with one instance
  --checked 500   persistent instances with a TCP check
  --members 1     the number of servers
  --slow 1        how many of them the scenes affect
  --client CMD    a real client that registers one address in the service "real" at $SERVERS
  --flag=FLAG     a flag for the servers
  --dist DIR      an existing build
  --logs DIR      keeps the servers' data and logs`
/** How long dead instances get to leave after a scene. */
const RECOVERY_MS = 100_000
const DEATHS = 6

const { values: options, positionals: scenes } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: 'string', default: '70' },
    beats: { type: 'string', default: '3000' },
    grpc: { type: 'string', default: '1000' },
    checked: { type: 'string', default: '500' },
    members: { type: 'string', default: '1' },
    slow: { type: 'string', default: '1' },
    client: { type: 'string', multiple: true, default: [] },
    flag: { type: 'string', multiple: true, default: [] },
    dist: { type: 'string' },
    logs: { type: 'string' },
    help: { type: 'boolean' },
  },
})

async function startServers(command: string, directory: string): Promise<readonly Member[]> {
  const members = Array.from({ length: Number(options.members) }, (_, i) => {
    const name = `m${i + 1}`
    const address = `127.0.0.${11 + i}`
    const member = new Member({
      name,
      address,
      directory: join(directory, name),
      flags: options.flag,
    })
    member.command = command
    return member
  })
  if (members.length > 1) await formCluster(members)
  else members[0]?.start()
  for (const member of members) await member.waitUntilReady()
  return members
}

/** Starts the real clients, and returns their addresses. */
async function startRealClients(hosts: readonly string[]): Promise<readonly string[]> {
  const env = { ...process.env, SERVERS: hosts.map((host) => `${host}:8848`).join() }
  for (const command of options.client)
    spawn(command, { shell: true, env, stdio: ['pipe', 'ignore', 'ignore'] })
  let addresses: readonly string[] = []
  await until(async () => {
    const list = await send(
      hosts[0] ?? '',
      'GET /nacos/v1/ns/instance/list?serviceName=real',
      false,
    )
    addresses = list?.match(/(?<="ip":")[^"]+/g) ?? []
    return addresses.length === options.client.length
  })
  return addresses
}

const dead = new Set<string>()

/** Kills some clients. Each service keeps a live instance, or DNS would fail open. */
function killSome(site: Site): readonly SiteInstance[] {
  const candidates = site.instances.filter(
    ({ ip, kill }, i) => kill && i % 5 === 0 && !dead.has(ip),
  )
  const victims = [...Map.groupBy(candidates, ({ kind }) => kind).values()].flatMap((all) =>
    all.slice(0, DEATHS),
  )
  for (const { ip, kill } of victims) {
    dead.add(ip)
    kill?.()
  }
  return victims
}

function formatSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`
}

/** Plays a scene and prints its figures. Returns false if the servers misjudged an instance. */
async function play(
  scene: string,
  site: Site,
  slow: readonly Member[],
  observers: readonly Observer[],
): Promise<boolean> {
  const [name = '', share = '10'] = scene.split(':')
  const pids = slow.map((member) => member.pidOf('server') ?? 0)
  const [pid = 0] = pids
  const host = slow[0]?.address ?? ''
  const lengthMs = Number(options.seconds) * 1_000
  Object.assign(site.beats, { sent: 0, failed: 0, slowestMs: 0 })
  site.grpc.connects = 0
  for (const { problems } of observers) problems.clear()
  const startedAt = performance.now()
  const cpuBefore = readCpu(pid).run
  const args = [name, options.seconds, share, host, ...pids.map(String)]
  const disturbance = run(
    [process.execPath, 'bench/overload/disturb.ts', ...args],
    2 * lengthMs + 10_000,
  )
  await sleep(lengthMs / 2)
  const victims = killSome(site)
  const diedAt = performance.now()
  await disturbance
  const endedAt = performance.now()
  const cpu = Math.round((readCpu(pid).run - cpuBefore) / 1e4 / (endedAt - startedAt))
  const { sent, failed, slowestMs } = site.beats
  const haveLeft = (): boolean =>
    observers.every(({ removed, unresolved }) =>
      victims.every(({ ip }) => removed.has(ip) && unresolved.has(ip)),
    )
  await sleep(20_000)
  while (!haveLeft() && performance.now() - endedAt < RECOVERY_MS) await sleep(500)
  const [unresolved, unhealthy, removed] = (['unresolved', 'unhealthy', 'removed'] as const).map(
    (view) => new Set(observers.flatMap((each) => [...each[view].keys()])).difference(dead).size,
  )
  console.log(`${scene}: ${cpu}% of a core, peak ${Math.round(readMemoryMib(pid, 'VmHWM'))} MiB`)
  console.log(
    `  live instances so far: ${unresolved} missed by DNS, ${unhealthy} unhealthy, ${removed} removed`,
  )
  const recovery = formatSeconds(Math.max(0, site.beats.failedAt - endedAt))
  console.log(`  heartbeats: ${failed} of ${sent} failed, until ${recovery} after the end`)
  console.log(
    `  slowest heartbeat: ${formatSeconds(slowestMs)}; gRPC reconnects: ${site.grpc.connects}`,
  )
  for (const [kind, all] of Map.groupBy(victims, (victim) => victim.kind)) {
    const range = (view: 'unhealthy' | 'removed'): string => {
      const times = all.flatMap(({ ip }) =>
        observers.map((each) => (each[view].get(ip) ?? Infinity) - diedAt),
      )
      return `${view} after ${formatSeconds(Math.min(...times))} to ${formatSeconds(Math.max(...times))}`
    }
    console.log(
      `  ${kind} that died ${formatSeconds(endedAt - diedAt)} before the end: ${range('unhealthy')}, ${range('removed')}`,
    )
  }
  for (const { problems, counts } of observers) {
    const seen = Array.from(problems, ([code, at]) => `${code} at ${formatSeconds(at - startedAt)}`)
    console.log(`  problems: ${seen.join(', ') || 'none'}; so far ${JSON.stringify(counts)}`)
  }
  return haveLeft() && unresolved === 0 && unhealthy === 0
}

async function measure(): Promise<boolean> {
  await run(['ip', 'link', 'set', 'lo', 'up'])
  using build = await buildServer(options.dist && resolve(options.dist))
  await using stack = new AsyncDisposableStack()
  const directory = options.logs ?? mkdtempSync(join(tmpdir(), 'cairn-overload-'))
  if (options.logs === undefined) stack.defer(() => rmSync(directory, { recursive: true }))
  await pinSelf()
  const members = await startServers(build.command, resolve(directory))
  for (const member of members) stack.defer(() => member.stop())
  const slow = members.slice(0, Number(options.slow))
  for (const member of slow)
    await run(['taskset', '-acp', `${SERVER_CORE}`, `${member.pidOf('server')}`])
  // The checked port has a process of its own, so that it responds while this one is busy.
  const target = "net.createServer((s) => s.on('error', () => {}).resume()).listen(8080, 4096)"
  spawn(process.execPath, ['-e', target])
  const hosts = members.map(({ address }) => address)
  const services = new Map([['real', await startRealClients(hosts)]])
  const site = new Site(hosts)
  for (const kind of ['checked', 'grpc', 'beats'] as const) {
    for (let i = 0; i < Number(options[kind]); i++) await site.add(kind)
  }
  for (const { service, ip } of site.instances)
    services.set(service, [...(services.get(service) ?? []), ip])
  await sleep(6_000)
  const observers = hosts.map((host) => new Observer(host, services))
  await Promise.all(observers.map((observer) => observer.start()))
  await sleep(5_000)
  console.log(describeMachine())
  let isRight = true
  for (const scene of scenes) isRight = (await play(scene, site, slow, observers)) && isRight
  return isRight
}

if (scenes.length === 0) console.log(USAGE)
// The end of a PID namespace's first process ends all its others.
else if (process.pid === 1) process.exit((await measure()) ? 0 : 1)
else {
  const isolate = ['--net', '--pid', '--mount-proc', '--kill-child', ...process.argv]
  process.exit(spawnSync('unshare', isolate, { stdio: 'inherit' }).status ?? 1)
}
