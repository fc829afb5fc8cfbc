import { cpus } from 'node:os'
import { readBusy, sleep } from '../../process.ts'

const STEP_MS = 500
/** The faults that run at once on any host, and on a host with idle cores. */
const AT_ONCE = { min: 3, max: 10 }
/** A further fault begins only while the cores are less busy than this. */
const BUSY_MAX = 0.7

/**
 * Runs as many measurements at once as the host can bear, and returns the mean share of the cores
 * that was busy. On an overloaded host, requests and checks would time out without any fault.
 */
export async function runThrottled(measurements: Iterable<() => Promise<void>>): Promise<number> {
  const readTotal = watchCores()
  const running = new Set<Promise<void>>()
  for (const measure of measurements) {
    while (!(await hasRoom(running)));
    const measurement = measure().finally(() => void running.delete(measurement))
    running.add(measurement)
  }
  await Promise.all(running)
  return readTotal()
}

/** Watches the host for a moment, which also shows the load of the measurement that began last. */
async function hasRoom(running: ReadonlySet<Promise<void>>): Promise<boolean> {
  const readBusyShare = watchCores()
  await sleep(STEP_MS)
  return running.size < AT_ONCE.min || (running.size < AT_ONCE.max && readBusyShare() < BUSY_MAX)
}

/** Returns a function that tells which share of all cores has been busy since this call. */
function watchCores(): () => number {
  const cores = Array.from(cpus().keys())
  const readMs = (): number => cores.reduce((sum, core) => sum + readBusy(core) / 1e6, 0)
  const [before, start] = [readMs(), performance.now()]
  return () => (readMs() - before) / (performance.now() - start) / cores.length
}
