import { openMallocTrim } from './libc.ts'

const TRIM_MS = 10_000

/** Keeps returning the free pages inside glibc's heap to the kernel. glibc trims only its end. */
export function keepHeapTrimmed(): void {
  const trim = openMallocTrim()
  if (trim !== undefined) setInterval(trim, TRIM_MS).unref()
}
