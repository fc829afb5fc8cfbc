import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fetchPackages } from '../test/manual/nacos/client.ts'
import { CACHE, CLIENTS } from '../test/manual/nacos/clients/list.ts'
import { TestServer } from '../test/support/server.ts'
import { formatTable, round } from './dns/report.ts'
import { cpuSince, describeMachine, readCpu, readRss, sleep } from './process.ts'

// `node bench/clients.bench.ts [count] [seconds] [kind…]` measures the idle cost of the Node.js
// clients, for the application and for the server.

const RUST = `${CACHE}rust-0.8`
const KINDS: Readonly<Record<string, readonly string[]>> = { cairn: [], nacos: [], rust: [RUST] }
/** Delay before measuring, so that startup garbage is collected and lists have settled. */
const SETTLE_MS = 20_000

async function measure(
  kind: string,
  count: string,
  seconds: number,
): Promise<Readonly<Record<string, string>>> {
  await using server = await TestServer.start()
  const args = [kind, `127.0.0.1:${server.http}`, count, ...(KINDS[kind] ?? [])]
  const started = performance.now()
  // Some clients log heavily when the server is slow.
  const stdio = ['ignore', 'ignore', 'ignore', 'ipc'] as const
  const load = fork('bench/clients/load.mjs', args, { detached: true, stdio: [...stdio] })
  try {
    const { pid = 0 } = load
    const failed = once(load, 'exit').then(() => {
      throw new Error(`${kind} exited`)
    })
    await Promise.race([once(load, 'message'), failed])
    const ready = (performance.now() - started) / 1_000
    await sleep(SETTLE_MS)
    const before = [readCpu(pid), readCpu(server.pid)] as const
    await sleep(seconds * 1_000)
    const [own, its] = [cpuSince(pid, before[0]), cpuSince(server.pid, before[1])]
    return {
      client: kind,
      'started after, s': round(ready, 1),
      'application, % of a core': round((own.run / seconds / 1e9) * 100, 1),
      'server, % of a core': round((its.run / seconds / 1e9) * 100, 1),
      'application, MB': readRss(pid).toFixed(0),
    }
  } finally {
    load.kill('SIGKILL')
  }
}

const [count = '1000', seconds = '30', ...kinds] = process.argv.slice(2)
console.error(describeMachine())
for (const program of CLIENTS.filter(({ name }) => name.includes('Rust'))) fetchPackages(program)
const rows = []
for (const kind of kinds.length === 0 ? Object.keys(KINDS) : kinds) {
  rows.push(await measure(kind, count, Number(seconds)))
}
console.log(formatTable(rows))
