import type { ConfigPublication } from '../../src/core/config/mutations.ts'
import { configPath } from '../../src/core/config/keys.ts'
import type { ConfigRef } from '../../src/core/config/state.ts'
import type { ConfigMirrorListener, ConfigMirrorSource } from '../../src/engine/ports.ts'
import { md5 } from '../../src/kernel/hash.ts'
import { publicationOf } from './configs.ts'

interface Kept {
  readonly ref: ConfigRef
  readonly publication: ConfigPublication
}

/** In-memory configs of a remote registry that tests can disconnect. */
export class TestConfigs implements ConfigMirrorSource {
  readonly #all = new Map<string, Kept>()
  readonly #watched = new Map<string, ConfigRef>()
  #listener: ConfigMirrorListener | undefined
  #isUp = true
  /** The number of content reads. */
  reads = 0
  /** How many times the config names were listed. */
  listings = 0

  open(listener: ConfigMirrorListener): ConfigMirrorSource {
    this.#listener = listener
    listener.opened()
    return this
  }

  set(ref: ConfigRef, content: string | undefined): void {
    const path = configPath(ref)
    if (content === undefined) this.#all.delete(path)
    else this.#all.set(path, { ref, publication: publicationOf(content) })
    if (this.#watched.has(path)) this.#listener?.changed(ref)
  }

  cut(): void {
    this.#isUp = false
    this.#watched.clear()
  }

  mend(): void {
    this.#isUp = true
    this.#listener?.opened()
  }

  async about(): Promise<{ readonly name: string; readonly description: string }> {
    return { name: 'Production', description: '' }
  }

  async names(): Promise<readonly ConfigRef[]> {
    this.#reach()
    this.listings += 1
    return Array.from(this.#all.values(), ({ ref }) => ref)
  }

  async count(): Promise<number> {
    this.#reach()
    return this.#all.size
  }

  async read(ref: ConfigRef): Promise<ConfigPublication | undefined> {
    this.#reach()
    this.reads += 1
    return this.#all.get(configPath(ref))?.publication
  }

  async watch(some: Parameters<ConfigMirrorSource['watch']>[0]): Promise<void> {
    this.#reach()
    for (const { config, md5: held } of some) {
      this.#watched.set(configPath(config), config)
      const content = this.#all.get(configPath(config))?.publication.content
      if (held !== (content === undefined ? '' : md5(content))) this.#listener?.changed(config)
    }
  }

  [Symbol.dispose](): void {
    this.#watched.clear()
    this.#listener = undefined
  }

  #reach(): void {
    if (!this.#isUp) throw new Error('it cannot be reached')
  }
}
