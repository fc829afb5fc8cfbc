/**
 * The first of the two steps that find a risk: describes what one kind of client gets for a name.
 *
 * A name may be an alias, and a service may answer with the host names of its instances, so a
 * lookup can pass through several names. `NameView.trace` lists them. This file reduces that list
 * to a small value, so that the second step (`risk-rules.ts`) needs to follow no names.
 */
import { TYPE } from '../dns/protocol.ts'
import type { RecordSet } from '../dns/stored/storage-format.ts'
import { isAddressType } from '../dns/stored/values.ts'
import { listTargets, type AliasEnd } from './name-view.ts'

/** The record types that a name has upstream, or why it has none. */
export type UpstreamFact = readonly number[] | 'denied' | 'refused' | 'unknown'

/** A name on the way of a lookup at which the client gets no address. */
export interface DeadEnd {
  /**
   * - `down`: a service without a healthy instance for this client.
   * - `bare`: records without an address, such as only TXT.
   * - `missing`: a name that does not resolve.
   * - `hidden`: a service that a view hides from this client.
   * - `loop`: a name that the lookup has passed before.
   */
  readonly kind: 'down' | 'bare' | 'missing' | 'hidden' | 'loop'
  readonly at: string
}

/** What a client gets for a name. */
export interface NameOutcome {
  /**
   * Where the answer comes from.
   *
   * - `service`: the name is a service's.
   * - `records`: the name has records of its own.
   * - `wildcard`: a wildcard or a DNAME answers for it.
   * - `delegation`: the name is at or below a delegation that no forwarding rule covers.
   * - `outside`: the name is not Cairn's, so an upstream server may have it.
   * - `none`: the name does not exist.
   */
  readonly source: 'service' | 'records' | 'wildcard' | 'delegation' | 'outside' | 'none'
  /** The name of the records, the wildcard or the delegation. */
  readonly owner: string | undefined
  /** The records that answer, before any alias is followed. */
  readonly sets: readonly RecordSet[]
  /** The target, if those records are a CNAME or an ALIAS. */
  readonly aliasOf: string | undefined
  /**
   * True if the lookup can end well: at an address record, at a service with a healthy instance, or
   * at an outside name that is not known to be missing.
   */
  readonly works: boolean
  /** True if the lookup ends nowhere better than at a service that returns unhealthy instances. */
  readonly failsOpen: boolean
  /** The worst dead end. A service with several host names can have one, and work all the same. */
  readonly deadEnd: DeadEnd | undefined
  /** Those of the types A and AAAA for which the client gets an address. */
  readonly addressTypes: readonly number[]
  /** True if the lookup leads to a name about which Cairn knows nothing, so it may get any type. */
  readonly hasUnknownEnd: boolean
}

/** Orders the dead ends. With a worse one, less of the name is left, and more must be repaired. */
export const SEVERITY: Readonly<Record<DeadEnd['kind'] | 'none', number>> = {
  none: 0,
  down: 1,
  bare: 2,
  missing: 3,
  hidden: 3,
  loop: 3,
}

/** What lies beyond Cairn's own names. */
export interface Outside {
  /** True if this server forwards. Otherwise its clients are resolvers, which follow referrals. */
  readonly isForwarding: boolean
  /** Returns what is known of an outside name to which the lookup leads, if anything. */
  readonly findTarget: (name: string) => UpstreamFact | undefined
}

/** What one name on the way contributes to the outcome. */
type Step = Partial<
  Pick<NameOutcome, 'works' | 'failsOpen' | 'deadEnd' | 'addressTypes' | 'hasUnknownEnd'>
>

/** Nearly every host has an IPv4 address, so a client is taken to get one from an unknown name. */
const UNKNOWN_END: Step = { works: true, addressTypes: [TYPE.A], hasUnknownEnd: true }

/** Describes the first name of a trace. */
export function describeOutcome(trace: readonly AliasEnd[], outside: Outside): NameOutcome {
  const [first] = trace
  const source = first === undefined ? 'none' : sourceOf(first)
  // An answer that is not Cairn's own has no steps that a change here could break.
  const isAnswered = source === 'service' || source === 'records' || source === 'wildcard'
  const steps = isAnswered ? trace.map((step) => describeStep(step, outside)) : []
  const deadEnds = steps.flatMap(({ deadEnd }) => deadEnd ?? [])
  const types = new Set(steps.flatMap(({ addressTypes = [] }) => addressTypes))
  const works = steps.some((step) => step.works)
  return {
    source,
    owner: first !== undefined && 'owner' in first ? first.owner : undefined,
    sets: first?.kind === 'record' ? first.sets : [],
    aliasOf: first?.kind === 'record' ? listTargets(first)[0] : undefined,
    works,
    failsOpen: !works && steps.some(({ failsOpen }) => failsOpen),
    deadEnd:
      deadEnds.find(({ kind }) => kind === 'loop') ??
      deadEnds.toSorted((a, b) => SEVERITY[b.kind] - SEVERITY[a.kind])[0],
    addressTypes: [TYPE.A, TYPE.AAAA].filter((type) => types.has(type)),
    hasUnknownEnd: steps.some(({ hasUnknownEnd }) => hasUnknownEnd),
  }
}

function sourceOf(answer: AliasEnd): NameOutcome['source'] {
  if (answer.kind === 'record') return answer.owner === answer.name ? 'records' : 'wildcard'
  if (answer.kind === 'delegated') return 'delegation'
  return answer.kind === 'service' || answer.kind === 'outside' ? answer.kind : 'none'
}

function describeStep(answer: AliasEnd, outside: Outside): Step {
  const deadEnd = (kind: DeadEnd['kind']): Step => ({ deadEnd: { kind, at: answer.name } })
  switch (answer.kind) {
    case 'service': {
      if (!answer.isUp) return { ...deadEnd('down'), failsOpen: answer.failsOpen }
      // With only host names, the steps that follow decide whether the lookup ends well.
      const { addressTypes, targets } = answer
      return { works: addressTypes.length > 0 || targets.length === 0, addressTypes }
    }
    case 'record': {
      if (listTargets(answer).length > 0) return {}
      const addressTypes = answer.sets.map(({ type }) => type).filter(isAddressType)
      return addressTypes.length > 0 ? { works: true, addressTypes } : deadEnd('bare')
    }
    case 'outside': {
      const fact = outside.findTarget(answer.name)
      if (fact === 'denied') return deadEnd('missing')
      if (typeof fact !== 'object') return UNKNOWN_END
      return { works: true, addressTypes: fact.filter(isAddressType) }
    }
    case 'delegated':
      return outside.isForwarding ? deadEnd('missing') : UNKNOWN_END
    case 'missing':
      return deadEnd(answer.isHidden === true ? 'hidden' : 'missing')
    default:
      return deadEnd(answer.kind)
  }
}
