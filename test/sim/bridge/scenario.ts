import type { StoreEntry } from '../../../src/core/store/events.ts'
import { pass } from '../../engine/bridged.ts'
import { refOf } from '../../engine/configs.ts'
import type { SimRandom } from '../random.ts'
import { Provider } from './provider.ts'
import { SIDES, type Site } from './site.ts'

export const CONFIGS: readonly string[] = ['db', 'flags', 'limits']

interface Backup {
  readonly entries: readonly StoreEntry[]
  /** The persistent providers that had registered in Cairn. */
  readonly moved: readonly Provider[]
}

/** Performs the random steps of a migration. Each step returns its description. */
export class MigrationScenario {
  readonly providers: readonly Provider[]
  readonly #persistent: readonly Provider[]
  readonly #site: Site
  readonly #random: SimRandom
  #backup: Backup = { entries: [], moved: [] }

  constructor(site: Site, random: SimRandom) {
    this.#site = site
    this.#random = random
    const ephemeral = ['orders', 'orders', 'billing'].map(
      (name, i) => new Provider(site, name, i + 1, random.pick(['grpc', 'http'] as const)),
    )
    this.#persistent = [4, 5]
      .slice(random.between(0, 1))
      .map((n) => new Provider(site, 'db', n, 'persistent'))
    this.providers = [...ephemeral, ...this.#persistent]
  }

  /** Starts everything against Nacos, imports it and makes a backup. */
  async begin(): Promise<void> {
    for (const provider of this.providers) await provider.register('nacos')
    for (const name of CONFIGS.slice(1)) this.#site.nacos.configs.set(refOf(name), 'first')
    await pass(this.#site, 12_000)
    await this.#import()
    this.#backUp()
  }

  async step(): Promise<string> {
    const random = this.#random
    if (random.coin(0.6)) {
      const provider = random.pick(this.providers)
      const done = await (random.coin(0.7) ? this.#move(provider) : this.#edit(provider))
      return `${provider.ip} (${provider.protocol}) ${done}`
    }
    if (!this.#site.nacos.isReachable && random.coin(0.5)) return this.#toggleLink()
    return random.pick<() => string | Promise<string>>([
      () => this.#toggleLink(),
      () => this.#restartNacos(random.coin(0.3)),
      () => this.#restartCairn(random.coin(0.3)),
      () => this.#editConfig(),
      () => this.#import(),
      () => this.#backUp(),
      () => this.#restore(),
    ])()
  }

  async #move(provider: Provider): Promise<string> {
    const random = this.#random
    const side = random.pick(SIDES)
    const deregisters = random.coin(0.5)
    if (!provider.sides.has(side) && random.coin(0.3)) {
      await provider.register(side)
      return `also registers in ${side}`
    }
    await provider.stop(deregisters)
    const end = deregisters ? 'deregisters' : 'is killed'
    if (random.coin(0.2)) return end
    await pass(this.#site, random.pick([0, 300, 2_000, 6_000]))
    await provider.register(side)
    return `${end} and starts against ${side}`
  }

  async #edit(provider: Provider): Promise<string> {
    const random = this.#random
    const side = random.pick(SIDES)
    const enabled = random.coin(0.5)
    const weight = random.between(1, 3)
    if (side === 'nacos') provider.editInNacos(enabled, weight, random.coin(0.7))
    else await provider.editInCairn(enabled, weight)
    return `is set ${enabled ? 'online' : 'offline'} in ${side}`
  }

  #toggleLink(): string {
    const { nacos } = this.#site
    if (nacos.isReachable) nacos.cut()
    else nacos.mend()
    return `the link is ${nacos.isReachable ? 'mended' : 'cut'}`
  }

  #restartNacos(isEmpty: boolean): string {
    const { nacos } = this.#site
    nacos.restart(isEmpty)
    if (isEmpty) {
      for (const { sides } of this.#persistent) sides.delete('nacos')
      for (const name of CONFIGS) nacos.configs.set(refOf(name), undefined)
    }
    nacos.mend()
    return `Nacos restarts${isEmpty ? ' empty' : ''}`
  }

  async #restartCairn(isEmpty: boolean): Promise<string> {
    await this.#site.restartCairn(isEmpty)
    for (const provider of this.providers) {
      if (provider.sides.has('cairn')) await provider.register('cairn')
    }
    return `Cairn restarts${isEmpty ? ' empty' : ''}`
  }

  #editConfig(): string {
    const name = this.#random.pick(CONFIGS)
    const content = this.#random.coin(0.2) ? undefined : String(this.#site.clock.now())
    this.#site.nacos.configs.set(refOf(name), content)
    return `config ${name} is ${content ?? 'deleted'}`
  }

  async #import(): Promise<string> {
    for (const provider of this.#persistent) await provider.import()
    return 'import'
  }

  #backUp(): string {
    const moved = this.#persistent.filter(({ sides }) => sides.has('cairn'))
    this.#backup = { entries: [...this.#site.cairn.store.entries.values()], moved }
    return 'backup'
  }

  /** Restores the backup. The operator then repeats the later changes to Cairn's own data. */
  async #restore(): Promise<string> {
    this.#site.cairn.store.restore(this.#backup.entries)
    for (const provider of this.#persistent) {
      if (provider.sides.has('cairn')) await provider.register('cairn')
      else if (this.#backup.moved.includes(provider)) await provider.deregister('cairn')
    }
    return 'restore'
  }
}
