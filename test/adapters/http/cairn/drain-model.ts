/** The reasons for which operators keep one address out of traffic, as the manual states them. */
export class DrainModel {
  isHostDrained = false
  isKept = false
  /** The labels of the instance's own drains. A manual drain has the label ''. */
  dns: string | undefined
  nacos: string | undefined

  get isOutOfNacos(): boolean {
    return this.isHostDrained || this.nacos !== undefined
  }

  get isOutOfDns(): boolean {
    return this.isOutOfNacos || this.dns !== undefined
  }

  /** Records that the address has got a new instance. */
  create(): void {
    this.undrain('')
    this.isHostDrained = this.isKept
  }

  drain(label: string, coversNacos: boolean): void {
    this.dns = label && (this.dns ?? label)
    if (coversNacos) this.nacos = label && (this.nacos ?? label)
  }

  undrain(label: string): void {
    if (label === '' || label === this.dns) this.dns = undefined
    if (label === '' || label === this.nacos) this.nacos = undefined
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
