import { renameSync, writeFileSync } from 'node:fs'
import { PerformanceObserver } from 'node:perf_hooks'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { isMainThread } from 'node:worker_threads'

// Preloaded into the built server. It is JavaScript, because Node's TypeScript support would add to
// the measured memory. On SIGUSR2 it writes the longest event-loop stall and garbage collection
// since the previous signal to the file SCALE_PROBE. On SIGWINCH it writes the live heap.

const TICK_MS = 20

function write(report) {
  const file = process.env.SCALE_PROBE
  writeFileSync(`${file}.tmp`, JSON.stringify(report))
  renameSync(`${file}.tmp`, file)
}

function threadCpuMs() {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}

if (isMainThread) {
  let longest = { stallMs: 0, stallCpuMs: 0, collectionMs: 0 }
  let [lastWall, lastCpu] = [performance.now(), threadCpuMs()]
  const tick = () => {
    const [wall, cpu] = [performance.now(), threadCpuMs()]
    longest.stallMs = Math.max(longest.stallMs, wall - lastWall - TICK_MS)
    longest.stallCpuMs = Math.max(longest.stallCpuMs, cpu - lastCpu)
    ;[lastWall, lastCpu] = [wall, cpu]
  }
  setInterval(tick, TICK_MS).unref()
  new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) {
      longest.collectionMs = Math.max(longest.collectionMs, duration)
    }
  }).observe({ entryTypes: ['gc'] })
  process.on('SIGUSR2', () => {
    tick()
    write(longest)
    longest = { stallMs: 0, stallCpuMs: 0, collectionMs: 0 }
  })
  process.on('SIGWINCH', () => {
    setFlagsFromString('--expose-gc')
    runInNewContext('gc')()
    write({ heapBytes: getHeapStatistics().used_heap_size })
  })
}
