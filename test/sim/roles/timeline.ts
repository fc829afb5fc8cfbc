/** The history of a value in virtual time. */
export class Timeline<Value> {
  readonly #changes: { readonly at: number; readonly value: Value }[]

  constructor(initial: Value) {
    this.#changes = [{ at: Number.NEGATIVE_INFINITY, value: initial }]
  }

  get current(): Value {
    return this.since(Number.POSITIVE_INFINITY)[0] as Value
  }

  set(at: number, value: Value): void {
    if (value !== this.current) this.#changes.push({ at, value })
  }

  /** Returns every value held from `from` until now. */
  since(from: number): readonly Value[] {
    const first = this.#changes.findLastIndex(({ at }) => at <= from)
    return this.#changes.slice(first).map(({ value }) => value)
  }

  was(value: Value, from: number): boolean {
    return this.since(from).includes(value)
  }

  stayed(value: Value, from: number): boolean {
    return this.since(from).every((held) => held === value)
  }

  /** Returns the periods from the one that includes `from`. The current period ends at infinity. */
  periods(from: number): readonly { value: Value; start: number; end: number }[] {
    const first = this.#changes.findLastIndex(({ at }) => at <= from)
    return this.#changes.slice(first).map(({ at, value }, i) => {
      return { value, start: at, end: this.#changes[first + i + 1]?.at ?? Infinity }
    })
  }

  /** Returns the start of the earliest period with `value` that had not ended at `from`. */
  startOf(value: Value, from: number): number | undefined {
    const first = this.#changes.findLastIndex(({ at }) => at <= from)
    return this.#changes.slice(first).find((change) => change.value === value)?.at
  }
}
