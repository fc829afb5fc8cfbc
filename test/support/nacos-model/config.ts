// What the clients of one config see in a standalone Nacos 3.0.3. Without exceptions the model
// describes Nacos, and with all of them Cairn. It must not import Cairn's code.

import type { Exception } from './exceptions.ts'

/** `beta` is a beta release for the observing client, and `otherBeta` one for another address. */
type Channel = 'formal' | 'beta' | 'otherBeta' | 'tag'

export interface Publication {
  readonly content: string
  readonly type?: string | undefined
  readonly labels?: string | undefined
}

interface PublishStep extends Publication {
  readonly verb: 'publish'
  readonly channel: Channel
  /** The content whose MD5 is sent as `casMd5`. */
  readonly expected?: string | undefined
}

export type ConfigStep = { readonly api: 'grpc' | 'v1' | 'v3' } & (
  | PublishStep
  | { readonly verb: 'remove' | 'removeTag' | 'stopBeta' }
)

interface GrayRelease extends Publication {
  readonly channel: Channel
  /** False once Nacos has dropped the release from its cache, though not from its database. */
  readonly isServed: boolean
}

export class ConfigModel {
  readonly #exceptions: ReadonlySet<Exception>
  readonly #grays = new Map<'beta' | 'tag', GrayRelease>()
  #formal: Publication | undefined

  constructor(exceptions: Iterable<Exception> = []) {
    this.#exceptions = new Set(exceptions)
  }

  /** The formal release as an operator sees it. */
  get formal(): Publication | undefined {
    return this.#formal
  }

  /** The content of the beta release as an operator sees it. */
  get beta(): string | undefined {
    return this.#grays.get('beta')?.content
  }

  /** Carries out a step and returns true if the call succeeds. */
  apply(step: ConfigStep): boolean {
    if (step.verb === 'publish') return this.#publish(step)
    if (step.verb === 'stopBeta')
      return this.#grays.delete('beta') || this.#has('stop-without-beta')
    if (step.verb === 'removeTag') {
      if (this.#has('tag-deletion')) this.#grays.delete('tag')
      return this.#has('tag-deletion')
    }
    this.#formal = undefined
    const isServed = this.#has('gray-outlives-formal')
    for (const [name, gray] of this.#grays) this.#grays.set(name, { ...gray, isServed })
    return true
  }

  /** Returns the release that a client gets, with or without asking for the tag. */
  read(hasTag: boolean): (Publication & { readonly isBeta: boolean }) | undefined {
    const channels = hasTag ? ['beta', 'tag'] : ['beta']
    const served = [...this.#grays.values()].filter(({ isServed }) => isServed)
    const [gray] = channels.flatMap((channel) => served.filter((each) => each.channel === channel))
    const release = gray ?? (hasTag ? undefined : this.#formal)
    if (release === undefined) return undefined
    const type = (this.#has('gray-type') ? release : this.#formal)?.type ?? 'text'
    return { content: release.content, type, isBeta: gray?.channel === 'beta' }
  }

  #publish({ channel, expected, content, type, labels }: PublishStep): boolean {
    const name = channel === 'tag' ? 'tag' : 'beta'
    const gray = channel === 'formal' ? undefined : this.#grays.get(name)
    const before = channel === 'formal' ? this.#formal : gray
    if (expected !== undefined && gray !== undefined && !this.#has('gray-cas')) {
      // Nacos compares the new content instead of the expected one, and reports no failure.
      this.#grays.set(name, { ...gray, isServed: true })
      if (gray.content !== content) return true
    } else if (expected !== undefined && before?.content !== expected) {
      if (before !== undefined || this.#has('cas-needs-release')) return false
    }
    if (channel === 'formal') {
      this.#formal = { content, type: type ?? 'text', labels: labels ?? before?.labels }
    } else {
      this.#grays.set(name, { channel, content, type: type ?? this.#formal?.type, isServed: true })
    }
    return true
  }

  #has(exception: Exception): boolean {
    return this.#exceptions.has(exception)
  }
}
