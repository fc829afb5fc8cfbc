/** The reasons for which operators keep one address out of traffic, as the manual states them. */
export class DrainModel {
  isHostDrained = false
  isKept = false
  /** Whether each of the instance's own drains covers Nacos clients, by its label or ''. */
  readonly #drains = new Map<string, boolean>()

  get isOutOfNacos(): boolean {
    return this.isHostDrained || this.#drains.values().some(Boolean)
  }

  get isOutOfDns(): boolean {
    return this.isHostDrained || this.#drains.size > 0
  }

  /** Records that the address has got a new instance. */
  create(): void {
    this.isHostDrained = this.isKept
  }

  drain(label: string, coversNacos: boolean): void {
    this.#drains.set(label, coversNacos || this.#drains.get(label) === true)
  }

  undrain(label: string): void {
    this.#drains.delete(label)
  }

  drainHost(keeps: boolean): void {
    this.isHostDrained = true
    this.isKept ||= keeps
  }

  undrainHost(): void {
    this.isHostDrained = false
    this.isKept = false
  }
}
