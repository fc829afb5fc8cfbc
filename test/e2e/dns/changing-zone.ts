import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { SeededRng } from '../../../src/kernel/rng.ts'

/** A zone file whose records change with each version, generated from a seed. */
export class ChangingZone {
  readonly #path: string
  readonly #rng: SeededRng
  readonly #hosts = new Map<number, string>()
  serial = 0

  /** `folder` is the directory of a server. `name` is the zone name without a trailing dot. */
  constructor(folder: string, name: string, seed: number) {
    mkdirSync(join(folder, 'zones'), { recursive: true })
    this.#path = join(folder, 'zones', `${name}.zone`)
    this.#rng = new SeededRng(seed)
  }

  /** Writes the next version, in which `changes` hosts are added, removed or moved. */
  change(changes: number): void {
    for (let i = 0; i < changes; i++) {
      const host = this.#below(1_000)
      if (this.#hosts.has(host) && this.#rng.f64() < 0.5) this.#hosts.delete(host)
      else this.#hosts.set(host, `10.0.${this.#below(256)}.${this.#below(256)}`)
    }
    this.serial++
    const head = `$TTL 300\n@ SOA ns1 hostmaster ${this.serial} 3600 600 86400 30\n@ NS ns1\n`
    const hosts = Array.from(this.#hosts, ([host, ip]) => `h${host} A ${ip}\nh${host} TXT "${ip}"`)
    // Write and rename, as deployments do, so that no reader sees a partial file.
    writeFileSync(`${this.#path}.new`, `${head}ns1 A 192.0.2.1\n${hosts.join('\n')}\n`)
    renameSync(`${this.#path}.new`, this.#path)
  }

  #below(count: number): number {
    return Math.floor(this.#rng.f64() * count)
  }
}
