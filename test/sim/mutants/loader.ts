import { readFileSync } from 'node:fs'
import { registerHooks, type ModuleHooks } from 'node:module'
import { fileURLToPath } from 'node:url'
import type { Mutant } from './list.ts'

const ROOT = new URL('../../../', import.meta.url).href
/** URL query parameter that identifies the module copy. */
const COPY = 'copy'
let copies = 0

/** Plays one seed. */
type RunSeed = (seed: number) => Promise<{ readonly violation: string | undefined }>

/**
 * Loads a copy of the engine and simulator with one mutation applied. Modules are cached by URL, so
 * each copy gets its own query parameter.
 */
export class MutantLoader implements Disposable {
  readonly #copy = String(++copies)
  readonly #mutant: Mutant | undefined
  readonly #simulator: string
  readonly #hooks: ModuleHooks

  /** `simulator`: the file that exports `runSeed`. */
  constructor(mutant: Mutant | undefined, simulator: string) {
    this.#simulator = `${ROOT}${simulator}`
    this.#mutant = mutant
    this.#hooks = registerHooks({
      resolve: (specifier, context, next) => {
        const found = next(specifier, context)
        return this.#isMember(found.url, context.parentURL)
          ? { ...found, url: `${found.url}?${COPY}=${this.#copy}` }
          : found
      },
      load: (url, context, next) =>
        this.#isBugged(url)
          ? { format: 'module-typescript', source: this.#bugged(), shortCircuit: true }
          : next(url, context),
    })
  }

  /** How often the search text occurs in its file. The mutation needs exactly one occurrence. */
  get times(): number {
    if (this.#mutant === undefined) return 1
    return textOf(this.#mutant.file).split(this.#mutant.find).length - 1
  }

  /**
   * Returns the mutated `runSeed`. Rejects if the copy fails to load, which does not count as
   * detection.
   */
  async load(): Promise<RunSeed> {
    const url = `${this.#simulator}?${COPY}=${this.#copy}`
    const copy = (await import(url)) as { readonly runSeed: RunSeed }
    return copy.runSeed
  }

  [Symbol.dispose](): void {
    this.#hooks.deregister()
  }

  #isMember(url: string, parent: string | undefined): boolean {
    if (parent === undefined || copyOf(parent) !== this.#copy) return false
    return url.startsWith(ROOT) && !url.includes('/node_modules/')
  }

  #isBugged(url: string): boolean {
    const file = this.#mutant?.file
    return file !== undefined && url === `${ROOT}${file}?${COPY}=${this.#copy}`
  }

  #bugged(): string {
    const { file, find, put } = this.#mutant ?? { file: '', find: '', put: '' }
    return textOf(file).replace(find, () => put)
  }
}

function copyOf(url: string): string | null {
  return new URL(url).searchParams.get(COPY)
}

function textOf(file: string): string {
  return readFileSync(fileURLToPath(new URL(file, ROOT)), 'utf8')
}
