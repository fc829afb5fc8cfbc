/** The instance properties used for weighted random selection. */
export interface Weighted {
  readonly weight: number
  readonly healthy: boolean
  readonly enabled: boolean
}

/**
 * Picks an instance at random, in proportion to its weight. Returns undefined if none is healthy,
 * enabled and has a positive weight. `random` is uniform in [0, 1).
 */
export function pickWeighted<T extends Weighted>(
  instances: readonly T[],
  random: number,
): T | undefined {
  let remaining = random * instances.reduce((sum, instance) => sum + effectiveWeight(instance), 0)
  let last: T | undefined
  for (const instance of instances) {
    const weight = effectiveWeight(instance)
    if (weight === 0) continue
    if (remaining < weight) return instance
    remaining -= weight
    last = instance
  }
  // Rounding errors can leave a remainder after the last instance.
  return last
}

/** Returns the reason why `pickWeighted` found no instance. */
export function explainNoInstance(instances: readonly Weighted[]): string {
  if (instances.length === 0) return 'has no instance'
  const healthy = instances.filter((instance) => instance.healthy)
  if (healthy.length === 0) return 'has no healthy instance'
  const isEnabled = healthy.some(({ enabled }) => enabled)
  return `has no healthy instance ${isEnabled ? 'with a weight above 0' : 'that is enabled'}`
}

function effectiveWeight({ weight, healthy, enabled }: Weighted): number {
  return healthy && enabled && weight > 0 && weight < Infinity ? weight : 0
}
