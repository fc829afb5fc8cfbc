import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { formatTable, round } from './dns/report.ts'
import { startCairn } from './dns/subjects.ts'
import { cpuSince, describeMachine, pinSelf, readCpu, readRss, sleep } from './process.ts'

// `node bench/grpc-idle.bench.ts [connections] [seconds]` measures the server cost of clients that
// each have one instance and ten subscriptions and send a request every 5 s. `ulimit -n` must allow
// the connections plus about 100 files.

/** Delay before measuring, so that startup garbage is collected. */
const SETTLE_MS = 30_000

async function main(): Promise<void> {
  const [connections = '5000', seconds = '60'] = process.argv.slice(2)
  await pinSelf()
  console.error(describeMachine())
  const { subject, httpPort, grpcPort } = await startCairn()
  await using _ = subject
  const { pid } = subject
  await sleep(3_000)
  const empty = readRss(pid)
  let before = readCpu(pid)
  await sleep(10_000)
  const rest = cpuSince(pid, before).run / 10e9
  // A separate session gets its own CPU share on a busy host.
  const load = fork('bench/grpc/load.ts', [String(grpcPort), connections], { detached: true })
  try {
    await Promise.race([once(load, 'message'), failed(load, httpPort)])
    await sleep(SETTLE_MS)
    before = readCpu(pid)
    await sleep(Number(seconds) * 1_000)
    const busy = cpuSince(pid, before).run / Number(seconds) / 1e9
    const grown = readRss(pid) - empty
    load.send('count')
    const [closed] = (await once(load, 'message')) as [number]
    console.error(await refusedBy(httpPort))
    console.log(
      formatTable([
        {
          connections,
          'closed by the server': String(closed),
          '% of a core': round(busy * 100, 1),
          'without clients': round(rest * 100, 1),
          'KB each': round((grown * 1_000) / Number(connections), 1),
        },
      ]),
    )
  } finally {
    load.kill('SIGKILL')
  }
}

/** Rejects with the server's rejection counters when the client process exits. */
async function failed(load: ChildProcess, httpPort: number): Promise<never> {
  await once(load, 'exit')
  throw new Error(`the clients exited: ${await refusedBy(httpPort)}`)
}

async function refusedBy(httpPort: number): Promise<string> {
  const metrics = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text()
  return metrics.match(/^cairn_grpc_refused_total.* [1-9].*$/gm)?.join('\n') ?? 'no rejections'
}

await main()
