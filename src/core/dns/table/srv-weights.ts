/** Maximum SRV weight, a 16-bit integer (RFC 2782). */
const SRV_WEIGHT_MAX = 65_535

/**
 * Returns the factor that converts Nacos weights to SRV weights. It is the largest of 1, 2, 5, 10,
 * 20 … that keeps all weights within 16 bits. SRV weights should be large, because HAProxy divides
 * them by 256 and would otherwise lose their ratios. If all weights are equal, the factor makes
 * each weight 1.
 */
export function srvScale(targets: readonly { readonly weight: number }[]): number {
  // Use a loop, because the instance count may exceed the limit on spread arguments.
  let max = 0
  for (const { weight } of targets) max = Math.max(max, weight)
  if (targets.every(({ weight }) => weight === max)) return 1 / max
  return unequalSrvScale(max)
}

/** Returns the `srvScale` of weights that differ, and of which `max` is the largest. */
export function unequalSrvScale(max: number): number {
  const largest = SRV_WEIGHT_MAX / max
  const power = 10 ** Math.floor(Math.log10(largest))
  if (5 * power <= largest) return 5 * power
  return 2 * power <= largest ? 2 * power : power
}

/**
 * Scales an instance weight to an SRV weight. The result is at least 1, because SRV weight 0 means
 * "almost never" and instances with Nacos weight 0 were already excluded.
 */
export function srvWeight(weight: number, scale: number): number {
  return Math.max(1, Math.min(SRV_WEIGHT_MAX, Math.round(weight * scale)))
}
