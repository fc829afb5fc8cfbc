import { openLibc, SYS } from '../../libc/libc.ts'

/**
 * Size of a huge memory page (2 MiB) on x86-64, and on arm64 with 4 KiB base pages. On other
 * systems, the kernel rejects the `madvise` request for huge pages.
 */
const HUGE_PAGE = 1n << 21n

/**
 * Requests transparent huge pages (madvise(2)) for shared memory that has not been accessed yet.
 * DNS name lookups are scattered across this memory, so address translation dominates their cost.
 * Returns false and changes nothing if the system does not support or allow huge pages.
 */
export function adviseHugePages(buffer: SharedArrayBuffer): boolean {
  try {
    const libc = openLibc()
    const from = libc.addressOf(buffer)
    const first = (from + HUGE_PAGE - 1n) & -HUGE_PAGE
    const length = (from + BigInt(buffer.byteLength) - first) & -HUGE_PAGE
    return length > 0n && libc.functions.madvise(first, length, SYS.MADV_HUGEPAGE) === 0
  } catch {
    return false
  }
}
