import { writeFileSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'

/**
 * Preloaded into Cairn with `--import ./bench/grpc/event-loop-preload.ts?FILE`. Between two SIGUSR2 signals it
 * measures each event-loop tick of the main thread in CPU time, which host load does not affect. It
 * then writes the longest ticks to FILE, in ms.
 */

const LONGEST = 20
let isWatching = false

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}

function watch(): void {
  // Keep only the longest ticks, because growing a full list would distort them.
  const longest = Array.from({ length: LONGEST }, () => 0)
  let before = cpuMs()
  const turn = (): void => {
    const now = cpuMs()
    const took = now - before
    before = now
    if (took > (longest.at(-1) ?? 0)) {
      longest[LONGEST - 1] = took
      longest.sort((a, b) => b - a)
    }
    if (isWatching) setImmediate(turn)
    else writeFileSync(new URL(import.meta.url).search.slice(1), JSON.stringify(longest))
  }
  setImmediate(turn)
}

if (isMainThread) {
  process.on('SIGUSR2', () => {
    isWatching = !isWatching
    if (isWatching) watch()
  })
}
