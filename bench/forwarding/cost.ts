import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CLIENT_CORE, cpuSince, readCpu, run, SERVER_CORE, type BenchProcess } from '../process.ts'
import { beginComparison, isCairn, printCost, ROUNDS, startOn } from '../steady-load.ts'

const ROWS = 'own:10000,cached:10000,own:1000,service:1000,uncached:1000'
const SECONDS = 5
/** Enough queries for V8 to compile a path, and for 60,000 names in all at 1,000 a second. */
const WARM_UP = { rate: 3_000, seconds: 15 }
const UPSTREAM_PORT = 5300
const HOSTS = Array.from({ length: 2_000 }, (_, i) => `h${i}`)
const SERVICES = HOSTS.slice(0, 100)
const APEX = '@ 3600 SOA ns admin 1 1h 1h 1d 1h\n@ 3600 NS ns\nns 3600 A 127.0.0.1\n'
const OWN_ZONE = APEX + HOSTS.map((host) => `${host} 60 A 192.0.2.2\n`).join('')
/** The suffix of a `cairn` command that is measured with the other UDP engine. */
const DGRAM = /:dgram$/
let serial = 0

const NAMES: Readonly<Record<string, (count: number) => readonly string[]>> = {
  own: () => HOSTS.map((host) => `${host}.own.example`),
  service: () => SERVICES.map((name) => `${name}.nacos`),
  cached: () => HOSTS.map((host) => `${host}.up.example`),
  uncached: (length) => Array.from({ length }, () => `new-${serial++}.up.example`),
}

/** Measures the CPU time per query of Cairn and its peers, which take turns on one core. */
export async function runQueryCost(): Promise<void> {
  const { rows, subjects } = await beginComparison(ROWS)
  await using stack = new AsyncDisposableStack()
  const folder = stack.use(mkdtempDisposableSync(join(tmpdir(), 'cairn-bench-'))).path
  stack.use(await startUpstream(folder))
  const servers = new Map<number, BenchProcess>()
  for (const [i, subject] of subjects.entries()) {
    const port = UPSTREAM_PORT + 1 + i
    const startPeer = subject.endsWith('coredns') ? startCoreDns : startUnbound
    const start = isCairn(subject.replace(DGRAM, '')) ? startCairn : startPeer
    servers.set(port, stack.use(await start(subject, folder, port)))
  }
  for (const kind of new Set(rows.map(([name]) => name))) {
    for (const port of servers.keys()) await ask(folder, port, { kind, ...WARM_UP })
    for (const [, rate] of rows.filter(([name]) => name === kind)) {
      const costs = new Map<BenchProcess, number[]>()
      for (let round = 0; round < ROUNDS; round++) {
        for (const [port, server] of servers) {
          const before = readCpu(server.pid)
          const answers = await ask(folder, port, { kind, rate, seconds: SECONDS })
          costs.getOrInsert(server, []).push(cpuSince(server.pid, before).run / answers)
        }
      }
      for (const [i, [{ pid }, all]] of [...costs].entries())
        printCost(`${kind} at ${rate}/s`, { name: subjects[i] ?? '', pid }, all)
    }
  }
}

/** Sends queries at a steady rate, and returns the number of successful responses. */
async function ask(
  folder: string,
  port: number,
  { kind, rate, seconds }: { kind: string; rate: number; seconds: number },
): Promise<number> {
  const names = NAMES[kind]?.(rate * seconds)
  if (names === undefined) throw new Error(`a row is one of ${Object.keys(NAMES).join(', ')}`)
  writeFileSync(`${folder}/queries`, names.map((name) => `${name} A\n`).join(''))
  const flags = `-s 127.0.0.1 -p ${port} -Q ${rate} -l ${seconds} -c 8`.split(' ')
  const report = await run(['dnsperf', ...flags, '-d', `${folder}/queries`])
  const answers = Number(/NOERROR (\d+)/.exec(report)?.[1] ?? 0)
  if (answers < 0.99 * rate * seconds)
    console.log(`  port ${port} answered only ${answers} of ${rate * seconds} planned queries`)
  return answers
}

function startUpstream(folder: string): Promise<BenchProcess> {
  writeFileSync(`${folder}/up.zone`, `${APEX}* 3600 A 192.0.2.1\n`)
  const settings = [
    `server:\n  rundir: ${folder}\n  listen: 127.0.0.1@${UPSTREAM_PORT}\n  udp-workers: 1`,
    `database:\n  storage: ${folder}`,
    `zone:\n  - domain: up.example\n    file: ${folder}/up.zone\n`,
  ]
  writeFileSync(`${folder}/knot.conf`, settings.join('\n'))
  return startOn(CLIENT_CORE, UPSTREAM_PORT, ['knotd', '-c', `${folder}/knot.conf`])
}

async function startCairn(subject: string, folder: string, port: number): Promise<BenchProcess> {
  const command = subject.replace(DGRAM, '')
  const [zones, http] = [`${folder}/zones-${port}`, port + 3_000]
  mkdirSync(zones)
  writeFileSync(`${zones}/own.example.zone`, OWN_ZONE)
  const definition = 'check = { type = "none" }\ninstances = ["127.0.0.2:80"]\n'
  const services = SERVICES.map((name) => `[service.${name}]\n${definition}`)
  writeFileSync(`${folder}/services.toml`, services.join(''))
  const server = await startOn(SERVER_CORE, http, [
    command,
    `--server.data-dir=${folder}/data-${port}`,
    `--http.port=${http}`,
    `--dns.port=${port}`,
    `--dns.forward=127.0.0.1:${UPSTREAM_PORT}`,
    `--dns.engine=${command === subject ? 'batch' : 'dgram'}`,
    `--dns.zones-dir=${zones}`,
  ])
  await run([command, 'health', '--wait', '60', `--server=http://127.0.0.1:${http}`])
  await run([command, 'apply', `${folder}/services.toml`, `--server=http://127.0.0.1:${http}`])
  return server
}

/** Starts Unbound without validation, which Cairn does not do either. */
function startUnbound(command: string, folder: string, port: number): Promise<BenchProcess> {
  const settings = [
    `server: interface: 127.0.0.1@${port} username: "" chroot: "" pidfile: "" use-syslog: no`,
    'do-not-query-localhost: no module-config: iterator msg-cache-size: 32m rrset-cache-size: 32m',
    ...HOSTS.map((host) => `local-data: "${host}.own.example. 60 A 192.0.2.2"`),
    ...SERVICES.map((name) => `local-data: "${name}.nacos. 60 A 127.0.0.2"`),
    `forward-zone: name: . forward-addr: 127.0.0.1@${UPSTREAM_PORT}\n`,
  ]
  writeFileSync(`${folder}/unbound.conf`, settings.join('\n'))
  return startOn(SERVER_CORE, port, [command, '-d', '-c', `${folder}/unbound.conf`])
}

/** Starts CoreDNS with a cache that holds all names of a run, like those of the other programs. */
function startCoreDns(command: string, folder: string, port: number): Promise<BenchProcess> {
  const services = SERVICES.map((name) => `${name} 60 A 127.0.0.2\n`)
  writeFileSync(`${folder}/own.zone`, OWN_ZONE)
  writeFileSync(`${folder}/nacos.zone`, APEX + services.join(''))
  const blocks = [
    `own.example:${port} {\nfile ${folder}/own.zone\n}`,
    `nacos:${port} {\nfile ${folder}/nacos.zone\n}`,
    `.:${port} {\ncache {\nsuccess 100000\n}\nforward . 127.0.0.1:${UPSTREAM_PORT}\n}`,
  ]
  writeFileSync(`${folder}/Corefile`, blocks.join('\n'))
  return startOn(SERVER_CORE, port, [command, '-conf', `${folder}/Corefile`])
}
