import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'

import { packConfigs } from '../src/adapters/config-archive/pack.ts'
import { parseConfigGroup, parseDataId } from '../src/core/config/ids.ts'
import type { ExportedConfig } from '../src/core/config/exported-config.ts'
import { asObject } from '../src/kernel/json.ts'
import { formatTable, round, type Row } from './dns/report.ts'
import { startCairn } from './dns/subjects.ts'
import { describeMachine, pinSelf, readRss, sleep } from './process.ts'

// `node bench/export.bench.ts [CONFIGS] [BYTES]`: memory and event-loop turns of a server that
// exports its configs twice and then imports the archive. Exits 1 if an export misses a target.

const EXPORT_MB_MAX = 100
const EXPORT_TURN_MS_MAX = 50
/** Lets the server release what the previous step allocated. */
const SETTLE_MS = 30_000
const SEED_BATCH = 500
const TURNS = join(tmpdir(), `cairn-turns-${process.pid}.json`)

interface Cost {
  readonly step: string
  readonly seconds: number
  readonly idleMb: number
  readonly addedMb: number
  readonly wallMs: number
  readonly cpuMs: number
}

async function main(): Promise<void> {
  const [count = 10_000, bytes = 1_000] = process.argv.slice(2).map(Number)
  await pinSelf()
  console.error(describeMachine())
  const cairn = await startCairn({ flags: ['--import', `./bench/event-loop-stall.ts?${TURNS}`] })
  await using server = cairn.subject
  const url = `http://127.0.0.1:${cairn.httpPort}/nacos/v3/admin/cs/config`

  // Small archives, so that the export cannot reuse memory that a large import has left behind.
  for (let from = 0; from < count; from += SEED_BATCH) {
    const batch = [...sampleConfigs(from, Math.min(count, from + SEED_BATCH), bytes)]
    await upload(url, new Uint8Array(await buffer(packConfigs(batch))), batch.length)
  }
  let archive = new Uint8Array()
  const download = async (): Promise<void> => {
    const response = await fetch(`${url}/export`)
    if (!response.ok) throw new Error(`the export failed: ${await response.text()}`)
    archive = new Uint8Array(await response.arrayBuffer())
  }
  const exports = [
    await measure('first export', server.pid, download),
    await measure('second export', server.pid, download),
  ]
  const imported = await measure('import', server.pid, () => upload(url, archive, count))

  console.log(`${count} configs of ${bytes} bytes, archive of ${archive.length} bytes`)
  console.log(formatTable([...exports, imported].map(formatCost)))
  const isMet = exports.every(
    ({ addedMb, wallMs }) => addedMb < EXPORT_MB_MAX && wallMs <= EXPORT_TURN_MS_MAX,
  )
  console.log(
    `export within ${EXPORT_MB_MAX} MB and ${EXPORT_TURN_MS_MAX} ms per event-loop tick: ${isMet}`,
  )
  process.exitCode = isMet ? 0 : 1
}

function* sampleConfigs(from: number, to: number, bytes: number): Generator<ExportedConfig> {
  for (let n = from; n < to; n++) {
    let content = ''
    while (content.length < bytes) content += `pool.size.${content.length}=${Math.random()}\n`
    yield {
      group: parseConfigGroup('DEFAULT_GROUP'),
      dataId: parseDataId(`service-${n}.properties`),
      content: content.slice(0, bytes),
      type: 'properties',
      app: `service-${n}`,
      description: 'Connection pools and timeouts of the service',
    }
  }
}

async function upload(url: string, archive: Uint8Array<ArrayBuffer>, count: number): Promise<void> {
  const body = new FormData()
  body.set('policy', 'OVERWRITE')
  body.set('file', new File([archive], 'configs.zip'))
  const result = asObject(await (await fetch(`${url}/import`, { method: 'POST', body })).json())
  if (asObject(result['data'])['succCount'] === count) return
  throw new Error(`the import failed: ${JSON.stringify(result)}`)
}

async function measure(step: string, pid: number, work: () => Promise<void>): Promise<Cost> {
  await sleep(SETTLE_MS)
  // Resets the peak resident set size, see proc_pid_clear_refs(5).
  writeFileSync(`/proc/${pid}/clear_refs`, '5')
  const idleMb = readRss(pid)
  process.kill(pid, 'SIGUSR2')
  await sleep(100)
  const start = performance.now()
  await work()
  const seconds = (performance.now() - start) / 1_000
  process.kill(pid, 'SIGUSR2')
  while (!existsSync(TURNS)) await sleep(50)
  const { wallMs, cpuMs } = asObject(JSON.parse(readFileSync(TURNS, 'utf8')))
  rmSync(TURNS)
  const peakKiB = /^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]
  const addedMb = (Number(peakKiB) * 1_024) / 1e6 - idleMb
  return { step, seconds, idleMb, addedMb, wallMs: Number(wallMs), cpuMs: Number(cpuMs) }
}

function formatCost({ step, seconds, idleMb, addedMb, wallMs, cpuMs }: Cost): Row {
  return {
    step,
    seconds: round(seconds, 1),
    'idle MB': round(idleMb, 0),
    'peak MB above idle': round(addedMb, 0),
    'longest tick, ms': round(wallMs, 1),
    'longest tick, ms CPU': round(cpuMs, 1),
  }
}

await main()
