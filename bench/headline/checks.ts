import { readFileSync, writeFileSync } from 'node:fs'
import { Meter } from '../dns/meter.ts'
import { CLIENT_CORE, findFreePort, run, sleep, type BenchProcess } from '../process.ts'
import { showProgress, type Comparison } from './comparison.ts'
import { startBuild, startProgram } from './servers.ts'

const WARM_UP_MS = 45_000
/** The mean of Cairn's default interval. */
const INTERVAL_MS = 4_500
const PER_SERVICE = 10

interface Fleet {
  readonly folder: string
  readonly type: string
  /** The addresses of each service's instances. */
  readonly services: readonly (readonly string[])[]
}

/**
 * Measures the CPU time of health checks. All checkers run at once, because one that was suspended
 * for the turns of the others would bunch its checks.
 */
export async function compareChecks(comparison: Comparison): Promise<void> {
  const { builds, folder, only, isTiny, rounds } = comparison.options
  const count = isTiny ? 100 : 2_000
  for (const type of ['tcp', 'http']) {
    const row = `${type.toUpperCase()} checks of ${count.toLocaleString('en')} instances`
    const memoryRow = `Memory with ${type.toUpperCase()} checks`
    if (!only.test(row)) continue
    showProgress(`${row}: warming up`)
    await using stack = new AsyncDisposableStack()
    const port = await findFreePort()
    const services = Array.from({ length: count / PER_SERVICE }, (_, i) => listInstances(i, port))
    const fleet = { folder, type, services }
    stack.use(await startTargets(fleet, port))
    const servers: BenchProcess[] = []
    for (const [name, command] of builds)
      servers.push(stack.use(await startCairn(name, command, fleet)))
    const haproxy = comparison.findPeer('HAProxy', 'haproxy')
    if (haproxy) {
      const start = async () => servers.push(stack.use(await startHaproxy(haproxy, fleet)))
      await comparison.attempt('HAProxy', [row, memoryRow], start)
    }
    await sleep(isTiny ? INTERVAL_MS : WARM_UP_MS)
    const connectionsBefore = countConnections()
    for (let round = 1; round <= rounds; round++) {
      showProgress(`${row}: round ${round} of ${rounds}`)
      const measure = async (server: BenchProcess): Promise<void> => {
        const meter = new Meter(server.pid)
        await sleep(INTERVAL_MS)
        const { cpu, seconds } = meter.stop()
        comparison.record(server, { row, value: cpu.run / 1e7 / seconds, unit: '%' })
      }
      await Promise.all(
        servers.map((each) => comparison.attempt(each.name, [row], () => measure(each))),
      )
    }
    const running = servers.filter(({ isRunning }) => isRunning)
    const share = (countConnections() - connectionsBefore) / (rounds * running.length * count)
    if (share < 0.8) throw new Error(`only ${Math.round(100 * share)}% of the checks were made`)
    const contenders = servers.map((server) => ({ server }))
    comparison.recordMemory(memoryRow, contenders)
  }
}

function listInstances(service: number, port: number): readonly string[] {
  return Array.from({ length: PER_SERVICE }, (_, i) => `127.1.${service}.${i + 1}:${port}`)
}

/** Returns the kernel's count of the connections that programs on this host have opened. */
function countConnections(): number {
  return Number(/^Tcp:(?: -?\d+){4} (\d+)/m.exec(readFileSync('/proc/net/snmp', 'utf8'))?.[1])
}

/**
 * Listens on each instance's address, because a wildcard address would be open to the network. Like
 * most servers, an instance leaves a connection open if the request asks for that.
 */
function startTargets({ services }: Fleet, port: number): Promise<BenchProcess> {
  const program = `
    const head = 'HTTP/1.1 200 OK\\r\\ncontent-length: 0\\r\\n'
    const respond = (socket, request) => {
      if (request.includes('keep-alive')) socket.write(head + '\\r\\n')
      else socket.end(head + 'connection: close\\r\\n\\r\\n')
    }
    const serve = (socket) =>
      socket.on('error', () => {}).once('data', (request) => respond(socket, request))
    for (const address of process.argv.slice(1))
      net.createServer(serve).listen(${port}, address.split(':')[0])`
  const command = [process.execPath, '-e', program, ...services.flat(), '127.0.0.1']
  return startProgram('targets', port, command, CLIENT_CORE)
}

async function startCairn(name: string, command: string, fleet: Fleet): Promise<BenchProcess> {
  const { folder, type, services } = fleet
  const tables = services.map((instances, i) => {
    return `[service.s${i}]\ncheck.type = "${type}"\ninstances = ${JSON.stringify(instances)}\n`
  })
  const file = `${folder}/services.toml`
  writeFileSync(file, tables.join(''))
  const { server, httpPort } = await startBuild(name, command, { folder })
  await run([command, 'apply', file, `--server=http://127.0.0.1:${httpPort}`], 300_000)
  return server
}

async function startHaproxy(command: string, fleet: Fleet): Promise<BenchProcess> {
  const { folder, type, services } = fleet
  const port = await findFreePort()
  const settings = [
    'global\n maxconn 100\n nbthread 1\n spread-checks 50',
    'defaults\n timeout connect 500ms\n timeout client 5s\n timeout server 5s',
    type === 'http' ? ' option httpchk GET /' : '',
    ...services.map((instances, i) => {
      const servers = instances.map((address, n) => ` server i${n} ${address} check`)
      return `backend s${i}\n default-server inter ${INTERVAL_MS}\n${servers.join('\n')}`
    }),
    `frontend ready\n bind 127.0.0.1:${port}\n`,
  ]
  writeFileSync(`${folder}/haproxy.cfg`, settings.join('\n'))
  return startProgram('HAProxy', port, [command, '-db', '-f', `${folder}/haproxy.cfg`])
}
