/**
 * Gap after which the process counts as paused. This module is preloaded into a server and stops
 * its clocks during a pause, as in a frozen virtual machine.
 */
const FROZEN_MS = 2_000
const monotonic = performance.now.bind(performance)
const wall = Date.now
let last = monotonic()
let frozenMs = 0

function detectPause(): void {
  const now = monotonic()
  if (now - last > FROZEN_MS) frozenMs += now - last
  last = now
}

performance.now = () => {
  detectPause()
  return monotonic() - frozenMs
}
Date.now = () => {
  detectPause()
  return Math.round(wall() - frozenMs)
}
// Poll, so that an idle period without clock reads is not mistaken for a pause.
setInterval(detectPause, 100).unref()
