import { millis } from '../../../kernel/brand.ts'
import type { HttpDeps } from '../dependencies.ts'

/**
 * Maximum number of metrics renderings per second. Each takes a few milliseconds, and anyone may be
 * able to request one.
 */
const RENDERS_PER_SECOND = 10
const SECOND = millis(1_000)

/**
 * Wraps `render` so that the metrics page is rendered at most `RENDERS_PER_SECOND` times per
 * second. Further calls in the same second return the most recent page.
 */
export function throttleMetrics<Page>(
  clock: Pick<HttpDeps['clock'], 'after'>,
  render: () => Promise<Page>,
): () => Promise<Page> {
  let count = 0
  let last: Promise<Page> | undefined
  return () => {
    if (last !== undefined && count >= RENDERS_PER_SECOND) return last
    if (count === 0) clock.after(SECOND, () => (count = 0))
    count++
    last = render()
    return last
  }
}
