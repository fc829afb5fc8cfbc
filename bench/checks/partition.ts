import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { startListener } from './listener.ts'
import { until, CheckBenchFixture } from './fixture.ts'

const HOSTS = 1_000
const WATCHED_SECONDS = 40

/**
 * Runs the server and 1,000 hosts in two network namespaces, then blackholes all hosts as a
 * broken switch would. Must run in its own network namespace.
 */
export async function runPartition(): Promise<void> {
  const far = spawn('unshare', ['-n', 'sh', '-c', 'echo up; exec sleep 600'])
  await once(far.stdout, 'data')
  try {
    await watchCut(['nsenter', '-t', `${far.pid}`, '-n'], `${far.pid}`)
  } finally {
    far.kill()
  }
}

function runLocally(command: string): void {
  execFileSync('sh', ['-ec', command])
}

async function watchCut(remotePrefix: readonly [string, ...string[]], pid: string): Promise<void> {
  const runRemotely = (command: string): unknown => {
    return execFileSync(remotePrefix[0], [...remotePrefix.slice(1), 'sh', '-ec', command])
  }
  runLocally(`ip link set lo up; ip link add near type veth peer name far netns ${pid}`)
  runLocally('ip addr add 10.8.0.1/30 dev near; ip link set near up')
  runRemotely('ip link set lo up; ip addr add 10.8.0.2/30 dev far; ip link set far up')
  runRemotely('ip route add local 10.9.0.0/16 dev lo')
  runLocally('ip route add 10.9.0.0/16 via 10.8.0.2')
  using listener = await startListener(...remotePrefix)
  await using fixture = await CheckBenchFixture.start()
  const addresses = Array.from({ length: HOSTS }, (_, n) => `10.9.${n % 10}.${(n / 10) | 0}`)
  await fixture.registerMany('crowd', addresses, listener.port)
  await sleep(10_000)
  console.log(`before: ${await fixture.healthyInDns('crowd')} healthy in DNS`)

  const nets = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].map((net) => `10.9.${net}.0/24`)
  for (const net of nets) runRemotely(`ip route add blackhole ${net} table local`)
  const alarm = async (): Promise<boolean> => (await fixture.metric('cairn_checks_cut_off')) === 1
  console.log(`cut off from all: alarm after ${(await until(alarm)).toFixed(1)} s`)
  const seen = new Set<string>()
  for (let i = 0; i < WATCHED_SECONDS; i++) {
    seen.add(await fixture.healthyInDns('crowd'))
    await sleep(1_000)
  }
  console.log(`healthy in DNS during ${WATCHED_SECONDS} s: ${[...seen].join(', ')}`)

  for (const ip of addresses.slice(0, HOSTS / 2)) {
    const query = `serviceName=crowd&ip=${ip}&port=${listener.port}&ephemeral=false`
    await fixture.request('DELETE', `/nacos/v1/ns/instance?${query}`)
  }
  console.log(`half of them deregistered meanwhile: ${await fixture.healthyInDns('crowd')}`)
  for (const net of nets) runRemotely(`ip route del blackhole ${net} table local`)
  const seconds = await until(async () => !(await alarm()))
  console.log(`connected again: alarm over after ${seconds.toFixed(1)} s`)
  const events = fixture.server.log.filter(({ event }) => event.startsWith('checks_'))
  console.log(events.map((one) => JSON.stringify(one)).join('\n'))
}
