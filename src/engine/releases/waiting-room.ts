import { CairnError } from '../../kernel/errors.ts'

/** The characters of the requests of all waiting releases, each of which stays in memory. */
const SIZE_MAX = 16 * 1_024 * 1_024

/**
 * Bounds the releases that wait at once. One client gets half, so that it cannot block the rest.
 */
export class WaitingRoom {
  readonly #countMax: number
  readonly #byClient = new Map<string, number>()
  #count = 0
  #size = 0

  constructor(countMax: number) {
    this.#countMax = countMax
  }

  get count(): number {
    return this.#count
  }

  /** Takes a place until the result is disposed. Throws `overloaded` if there is none. */
  enter(client: string, size: number): Disposable {
    const own = this.#byClient.get(client) ?? 0
    if (this.#count >= this.#countMax)
      throw fullError(`${this.#count} releases are already waiting (naming.releases_max)`)
    if (own >= this.#countMax / 2)
      throw fullError(`${own} releases of this client are waiting, half of naming.releases_max`)
    if (this.#size + size > SIZE_MAX) throw fullError('large releases are already waiting')
    this.#add(client, 1, size)
    return { [Symbol.dispose]: () => this.#add(client, -1, -size) }
  }

  #add(client: string, count: 1 | -1, size: number): void {
    this.#count += count
    this.#size += size
    const own = (this.#byClient.get(client) ?? 0) + count
    if (own > 0) this.#byClient.set(client, own)
    else this.#byClient.delete(client)
  }
}

function fullError(problem: string): CairnError {
  return new CairnError('overloaded', `${problem}: try again later`, { reason: 'write_refused' })
}
