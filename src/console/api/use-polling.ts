import { useEffect, useRef } from 'preact/hooks'
import { disconnectedSince, isPaused } from './live.ts'

/**
 * Calls `refetch` every `ms` while the page is visible and live. Use it for data that has no change
 * events. Does nothing if `ms` is undefined.
 */
export function usePolling(refetch: () => void, ms: number | undefined): void {
  // Keep the callback in a ref, so that re-rendering does not restart the timer.
  const latest = useRef(refetch)
  latest.current = refetch
  useEffect(() => {
    if (ms === undefined) return undefined
    const timer = setInterval(() => {
      const isLive = !isPaused.peek() && disconnectedSince.peek() === undefined
      if (isLive && !document.hidden) latest.current()
    }, ms)
    return () => clearInterval(timer)
  }, [ms])
}
