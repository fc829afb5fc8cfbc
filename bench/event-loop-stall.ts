import { renameSync, writeFileSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'

// Preloaded into the server with `--import ./bench/event-loop-stall.ts?FILE`. Between two SIGUSR2 it
// records the longest gap between the ticks of a 1 ms timer, in wall time and in CPU time of the
// main thread, and then writes both to FILE. Unlike a chain of immediates, a timer leaves the core
// to the other threads of the server.

function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}

function record(file: string): void {
  const longest = { wallMs: 0, cpuMs: 0 }
  let [lastWall, lastCpu] = [performance.now(), threadCpuMs()]
  const timer = setInterval(() => {
    const [wall, cpu] = [performance.now(), threadCpuMs()]
    longest.wallMs = Math.max(longest.wallMs, wall - lastWall)
    longest.cpuMs = Math.max(longest.cpuMs, cpu - lastCpu)
    lastWall = wall
    lastCpu = cpu
  }, 1)
  process.once('SIGUSR2', () => {
    clearInterval(timer)
    process.once('SIGUSR2', () => record(file))
    writeFileSync(`${file}.tmp`, JSON.stringify(longest))
    renameSync(`${file}.tmp`, file)
  })
}

if (isMainThread) process.once('SIGUSR2', () => record(new URL(import.meta.url).search.slice(1)))
