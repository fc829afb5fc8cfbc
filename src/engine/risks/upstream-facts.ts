import { isSpecialUse } from '../../core/dns/forward/special-use-names.ts'
import { parseName } from '../../core/dns/name.ts'
import { TYPE } from '../../core/dns/protocol.ts'
import { parentOf } from '../../core/dns/stored/names.ts'
import type { UpstreamFact } from '../../core/risks/name-outcome.ts'
import type { UpstreamRole } from '../../core/risks/risk-rules.ts'
import { millis } from '../../kernel/brand.ts'
import type { EngineClock, UpstreamDns } from '../ports.ts'

/** An import must not send a site's list of hosts to a public resolver. */
const NAMES_MAX = 20
/** A dead upstream server must not hold up the record that works around it. */
const DEADLINE_MS = millis(1_500)
/** The types to ask for beside A, if a name exists. */
const FURTHER_TYPES: Readonly<Record<UpstreamRole, readonly number[]>> = {
  /** The types that a new record is most likely to hide. */
  record: [TYPE.AAAA, TYPE.MX, TYPE.TXT],
  /** An alias may lose one type of address. */
  target: [TYPE.AAAA],
  zone: [],
  wildcard_domain: [],
}
const PRIVATE = { forwardsPrivateReverse: false, forwardsSingleLabels: false }

/**
 * Collects the outside names that one change depends on, and then asks about a few of them. It asks
 * about each name once, however often the change is judged.
 */
export class UpstreamFacts {
  readonly #wanted = new Map<string, UpstreamRole>()
  readonly #facts = new Map<string, UpstreamFact>()
  /** The names to ask about: zones first, and then the shortest. */
  readonly #chosen: string[] = []
  readonly #isBulk: boolean

  /** `isBulk` leaves out short and private reverse names, unless they are zones. */
  constructor(isBulk: boolean) {
    this.#isBulk = isBulk
  }

  get uncheckedCount(): number {
    const known = this.#facts.values().filter((fact) => fact !== 'unknown' && fact !== 'refused')
    return this.#wanted.size - known.toArray().length
  }

  get unansweredZones(): readonly string[] {
    return this.#chosen.filter(
      (name) => this.#wanted.get(name) === 'zone' && this.#facts.get(name) === 'unknown',
    )
  }

  find(name: string): UpstreamFact | undefined {
    return this.#facts.get(name)
  }

  want(name: string, role: UpstreamRole): void {
    const isPrivate = parentOf(name) === undefined || isPrivateReverse(name)
    if (this.#isBulk && isPrivate && !isDomainRole(role)) return
    const known = this.#wanted.get(name)
    // One name can have several roles. Keep the role whose questions also answer the other's.
    const isCovered =
      known === 'zone' || known === 'record' || (known !== undefined && role === 'target')
    if (!isCovered) this.#wanted.set(name, role)
    if (known !== undefined) return
    const rank = (it: string): number =>
      (isDomainRole(this.#wanted.get(it)) ? 0 : 1_000) + it.length
    const at = this.#chosen.findLastIndex((other) => rank(other) <= rank(name))
    this.#chosen.splice(at + 1, 0, name)
    this.#chosen.splice(NAMES_MAX)
  }

  async ask(
    upstream: UpstreamDns,
    clock: Pick<EngineClock, 'after'>,
    client: string,
  ): Promise<void> {
    const deadline = Promise.withResolvers<'unknown'>()
    const timer = clock.after(DEADLINE_MS, () => deadline.resolve('unknown'))
    const ask = (name: string, type: number): Promise<UpstreamFact> =>
      Promise.race([upstream.ask(name, type, client), deadline.promise]).catch(() => 'unknown')
    const learn = async (name: string): Promise<UpstreamFact> => {
      const role = this.#wanted.get(name) ?? 'target'
      const first = await ask(name, TYPE.A)
      if (isDomainRole(role) && first === 'denied') return ask(name, TYPE.SOA)
      if (typeof first === 'string') return first
      const others = await Promise.all(FURTHER_TYPES[role].map((type) => ask(name, type)))
      // Without a reply, a target must not seem to lack that type of address.
      if (role === 'target' && others.includes('unknown')) return 'unknown'
      return [...new Set([first, ...others].flatMap((it) => (typeof it === 'string' ? [] : it)))]
    }
    const unasked = this.#chosen.filter((name) => !this.#facts.has(name))
    await Promise.all(unasked.map(async (name) => this.#facts.set(name, await learn(name))))
    timer[Symbol.dispose]()
  }
}

/**
 * Returns true if the answer decides about a whole domain, which makes the question the most
 * urgent.
 */
function isDomainRole(role: UpstreamRole | undefined): boolean {
  return role === 'zone' || role === 'wildcard_domain'
}

function isPrivateReverse(name: string): boolean {
  return /\.(?:in-addr|ip6)\.arpa\.$/.test(name) && isSpecialUse(parseName(name), PRIVATE)
}
