/** Beyond this number, the two oldest periods become one, which can only lengthen a result. */
const PERIODS_MAX = 256

/** A set of past time spans, such as those in which a server read no heartbeats. */
export class Periods {
  /** Oldest first. No two overlap. */
  readonly #periods: { from: number; to: number }[] = []

  /** Adds a period, which must not end before the last one. */
  add(from: number, to: number): void {
    const last = this.#periods.at(-1)
    if (last !== undefined && from <= last.to) last.to = to
    else this.#periods.push({ from, to })
    const [oldest, next] = this.#periods
    if (this.#periods.length <= PERIODS_MAX || !oldest || !next) return
    next.from -= oldest.to - oldest.from
    this.#periods.shift()
  }

  /** Returns the total length of the periods after `time`. */
  msSince(time: number): number {
    let ms = 0
    for (let i = this.#periods.length - 1; i >= 0; i--) {
      const period = this.#periods[i]
      if (period === undefined || period.to <= time) break
      ms += period.to - Math.max(period.from, time)
    }
    return ms
  }

  clear(): void {
    this.#periods.length = 0
  }
}
