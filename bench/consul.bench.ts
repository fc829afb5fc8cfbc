import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { buildServer } from './built-server.ts'
import { formatTable, median, round } from './dns/report.ts'
import {
  BenchProcess,
  cpuSince,
  describeMachine,
  pinSelf,
  readCpu,
  readRss,
  run,
  SERVER_CORE,
} from './process.ts'

const USAGE = `CPU time per DNS answer of the built server and of Consul, for services with four instances.
Needs dnsperf. The default ports of both servers must be free.

node bench/consul.bench.ts CONSUL [options]

  --dist DIR    Use this build instead of building the checkout.
  --services N  Number of services (2000).
  --runs N      Number of runs. Medians are printed (3).
  --seconds S   Seconds of each run (5).`

const INSTANCES = 4

interface Server {
  readonly process: BenchProcess
  readonly dnsPort: number
  readonly zone: string
  register(service: string, ip: string): Promise<Response>
}

async function startCairn(command: string, directory: string): Promise<Server> {
  const url = 'http://127.0.0.1:8848'
  const process = await BenchProcess.start({
    name: 'Cairn',
    cores: [SERVER_CORE],
    command: [command, `--server.data-dir=${directory}`, '--health.checks=false'],
    isReady: async () => (await fetch(`${url}/readyz`)).ok,
  })
  const register: Server['register'] = (service, ip) => {
    const query = `serviceName=${service}&ip=${ip}&port=80&ephemeral=false`
    return fetch(`${url}/nacos/v1/ns/instance?${query}`, { method: 'POST' })
  }
  return { process, dnsPort: 5300, zone: 'nacos', register }
}

async function startConsul(command: string, directory: string): Promise<Server> {
  const url = 'http://127.0.0.1:8500/v1'
  const flags = ['-server', '-bootstrap', '-bind=127.0.0.1', '-hcl=disable_update_check=true']
  const process = await BenchProcess.start({
    name: 'Consul',
    cores: [SERVER_CORE],
    command: [command, 'agent', ...flags, '-log-level=err', `-data-dir=${directory}`],
    isReady: async () => (await (await fetch(`${url}/status/leader`)).text()).includes('127'),
  })
  const register: Server['register'] = (Service, Address) => {
    const entry = { Node: Address.replaceAll('.', '-'), Address, Service: { Service, Port: 80 } }
    return fetch(`${url}/catalog/register`, { method: 'PUT', body: JSON.stringify(entry) })
  }
  return { process, dnsPort: 8600, zone: 'service.consul', register }
}

async function populate(server: Server, services: readonly string[]): Promise<void> {
  for (const [index, service] of services.entries()) {
    const registrations = Array.from({ length: INSTANCES }, async (_, n) => {
      const response = await server.register(service, `127.${n + 9}.${index >> 8}.${index & 255}`)
      const text = await response.text()
      if (!response.ok) throw new Error(`${server.process.name} rejected an instance: ${text}`)
    })
    await Promise.all(registrations)
  }
}

/** Returns the CPU time per answer in µs. `file` lists the queries. */
async function measure(server: Server, file: string, seconds: string): Promise<number> {
  const { pid, name } = server.process
  const target = ['-s', '127.0.0.1', '-p', String(server.dnsPort)]
  const before = readCpu(pid)
  const out = await run(['dnsperf', ...target, '-d', file, '-l', seconds, '-c20', '-q20', '-e'])
  const answers = /Response codes:\s+NOERROR (\d+) \(100\.00%\)/.exec(out)?.[1]
  if (answers === undefined) throw new Error(`${name} did not answer every query:\n${out}`)
  return cpuSince(pid, before).run / 1_000 / Number(answers)
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      dist: { type: 'string' },
      services: { type: 'string', default: '2000' },
      runs: { type: 'string', default: '3' },
      seconds: { type: 'string', default: '5' },
    },
  })
  const [consul] = positionals
  if (consul === undefined) return console.error(USAGE)
  await using stack = new AsyncDisposableStack()
  const build = stack.use(await buildServer(values.dist && resolve(values.dist)))
  const directory = mkdtempSync(join(tmpdir(), 'cairn-bench-'))
  stack.defer(() => rmSync(directory, { recursive: true, force: true }))
  await pinSelf()
  console.error(describeMachine())
  const own = await startCairn(build.command, join(directory, 'cairn'))
  stack.use(own.process)
  const peer = await startConsul(consul, join(directory, 'consul'))
  stack.use(peer.process)
  const services = Array.from({ length: Number(values.services) }, (_, n) => `s${n}`)
  for (const server of [own, peer]) await populate(server, services)
  const file = join(directory, 'queries')
  const rows = []
  for (const type of ['A', 'SRV']) {
    const costs = new Map<Server, number[]>()
    for (let turn = 0; turn < Number(values.runs); turn++) {
      for (const server of [own, peer]) {
        writeFileSync(file, services.map((name) => `${name}.${server.zone} ${type}\n`).join(''))
        costs.getOrInsert(server, []).push(await measure(server, file, values.seconds))
      }
    }
    for (const [{ process }, runs] of costs) {
      const cost = { 'µs per answer': round(median(runs), 1), MB: round(readRss(process.pid), 0) }
      rows.push({ type, server: process.name, ...cost })
    }
  }
  console.log(formatTable(rows))
}

await main()
