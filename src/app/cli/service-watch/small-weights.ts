/** Enough for a canary of 0.1% beside one other instance. */
const WEIGHT_MAX = 1_000
/** How far a weight's ratio to the largest weight may change, as a fraction of that ratio. */
const TOLERANCE = 0.02

/**
 * Returns the smallest integers that have nearly the ratios of the given positive weights. None
 * is 0.
 *
 * After a failed request, nginx lowers a server's weight to 0, and then restores it by one with
 * each request. With Cairn's SRV weights, such as 45000 and 5000, the other server would get most
 * requests for a long time. With 9 and 1, the shares are right again after nine requests.
 */
export function toSmallWeights(weights: readonly number[]): readonly number[] {
  const largest = weights.reduce((max, weight) => Math.max(max, weight), 0)
  const ratios = [...new Set(weights)].map((weight) => weight / largest)
  const fits = (top: number): boolean =>
    ratios.every((ratio) => Math.abs(scale(ratio, top) / top - ratio) <= TOLERANCE * ratio)
  let top = 1
  while (top < WEIGHT_MAX && !fits(top)) top++
  return weights.map((weight) => scale(weight / largest, top))
}

function scale(ratio: number, top: number): number {
  return Math.max(1, Math.round(ratio * top))
}
