import { readMemoryMib } from './built-server.ts'
import { processTree, sleep } from './process.ts'

/** V8 can take 20 s to collect the garbage of a burst, and the server trims every 10 s. */
export const QUIET_SECONDS = 25
const FALL_MIN = 0.01

export function readTreeMib(pid: number): number {
  return processTree(pid).reduce((sum, each) => sum + readMemoryMib(each, 'VmRSS'), 0)
}

/** Returns a size once it has not fallen for the given time. */
export async function settle(read: () => number, quietSeconds: number): Promise<number> {
  let lowest = read()
  for (let quiet = 0; quiet < quietSeconds; quiet++) {
    await sleep(1_000)
    if (read() < lowest * (1 - FALL_MIN)) [lowest, quiet] = [read(), -1]
  }
  return read()
}
