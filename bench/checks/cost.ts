import { mkdtempDisposableSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  CLIENT_CORE,
  cpuSince,
  readCpu,
  run,
  SERVER_CORE,
  sleep,
  type BenchProcess,
} from '../process.ts'
import { beginComparison, isCairn, printCost, ROUNDS, startOn } from '../steady-load.ts'

const WARM_UP_MS = 25_000
const ROUND_MS = 5_000
const PER_SERVICE = 10
const TARGET_PORT = 8080

interface Fleet {
  readonly folder: string
  readonly type: string
  /** The addresses of each service's instances. */
  readonly services: readonly (readonly string[])[]
}

/** Measures the CPU time per check of Cairn and HAProxy, at a mean interval of 4.5 s. */
export async function runCheckCost(): Promise<void> {
  const { rows, subjects } = await beginComparison('tcp:5000,http:5000')
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-bench-'))
  await using _targets = await startTargets(folder.path)
  for (const [type, size] of rows) {
    const services = Array.from({ length: size / PER_SERVICE }, (_, i) => listInstances(i))
    for (const subject of subjects) {
      const start = isCairn(subject) ? startCairn : startHaproxy
      await using checker = await start(subject, { folder: folder.path, type, services })
      await sleep(WARM_UP_MS)
      const costs: number[] = []
      let checks = 0
      for (let round = 0; round < ROUNDS; round++) {
        const [cpu, before] = [readCpu(checker.pid), countConnections()]
        await sleep(ROUND_MS)
        checks = countConnections() - before
        costs.push(cpuSince(checker.pid, cpu).run / checks)
      }
      const rate = Math.round((checks * 1_000) / ROUND_MS)
      printCost(`${type}, ${size} instances, ${rate} checks/s`, checker, costs)
    }
  }
}

function listInstances(service: number): readonly string[] {
  const network = `127.${1 + (service >> 8)}.${service & 255}`
  return Array.from({ length: PER_SERVICE }, (_, i) => `${network}.${i + 1}:${TARGET_PORT}`)
}

/** Returns the kernel's count of the connections opened in this network namespace. */
function countConnections(): number {
  return Number(/^Tcp:(?: -?\d+){4} (\d+)/m.exec(readFileSync('/proc/net/snmp', 'utf8'))?.[1])
}

function startTargets(folder: string): Promise<BenchProcess> {
  const settings = [
    `daemon off; master_process off; pid ${folder}/nginx.pid; error_log stderr;`,
    'events { worker_connections 4096; }',
    `http { access_log off; server { listen ${TARGET_PORT} backlog=4096; return 200 ok; } }`,
  ]
  writeFileSync(`${folder}/nginx.conf`, settings.join('\n'))
  return startOn(CLIENT_CORE, TARGET_PORT, ['nginx', '-c', `${folder}/nginx.conf`])
}

async function startCairn(
  command: string,
  { folder, type, services }: Fleet,
): Promise<BenchProcess> {
  const tables = services.map((instances, i) => {
    return `[service.s${i}]\ncheck.type = "${type}"\ninstances = ${JSON.stringify(instances)}\n`
  })
  writeFileSync(`${folder}/services.toml`, tables.join(''))
  const data = mkdtempSync(`${folder}/data-`)
  const server = await startOn(SERVER_CORE, 8848, [command, `--server.data-dir=${data}`])
  await run([command, 'health', '--wait', '60'])
  await run([command, 'apply', `${folder}/services.toml`], 300_000)
  return server
}

function startHaproxy(command: string, { folder, type, services }: Fleet): Promise<BenchProcess> {
  const settings = [
    'global\n maxconn 100\n nbthread 1\n spread-checks 50',
    'defaults\n timeout connect 500ms\n timeout client 5s\n timeout server 5s',
    type === 'http' ? ' option httpchk GET /' : '',
    ...services.flatMap((instances, i) => [
      `backend s${i}`,
      ...instances.map((address, n) => ` server i${n} ${address} check inter 4500`),
    ]),
    'frontend ready\n bind 127.0.0.1:8081\n',
  ]
  writeFileSync(`${folder}/haproxy.cfg`, settings.join('\n'))
  return startOn(SERVER_CORE, 8081, [command, '-db', '-f', `${folder}/haproxy.cfg`])
}
