import { setPriority } from 'node:os'

/**
 * Lowers the scheduling priority of the calling thread. Does nothing if the system forbids it, as a
 * system call filter may, or on macOS, where it would affect the whole process.
 */
export function lowerThreadPriority(niceness: number): void {
  if (process.platform !== 'linux') return
  try {
    setPriority(niceness)
  } catch {
    // Running at normal priority is better than not running at all.
  }
}
