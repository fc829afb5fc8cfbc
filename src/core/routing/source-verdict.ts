import { asObject, asStrings, parseJson } from '../../kernel/json.ts'
import type { Instance, Metadata } from '../registry/instance.ts'
import type { InstanceRole } from '../registry/roles.ts'
import { isExtraLabel, ROUTING_LIMITS } from '../registry/routing.ts'
import { INSTANCE_STATUS, isHealthy } from './instance-status.ts'

// A Cairn tells a bridge how its own DNS treats each instance, because only the source knows the
// routes, roles and drains. The verdict stays in the metadata of the imported instance, so it is
// replicated, saved and replaced with the instance, also by members of older releases.

/** The instance metadata key that holds a `SourceVerdict` as JSON. */
export const VERDICT_KEY = 'cairn.dns'
/** Stands for a service's own name among the labels of its extra names. */
export const OWN_NAME = ''

/** How the DNS of the registry that an instance comes from treats the instance. Serialized. */
export interface SourceVerdict {
  /**
   * The `INSTANCE_STATUS` with which each name excludes the instance, or `HEALTHY` if the name
   * returns the instance whenever it is healthy. An absent `OWN_NAME` means `HEALTHY`.
   */
  readonly names?: Readonly<Record<string, number>> | undefined
  /** The names that route by role. */
  readonly byRole?: readonly string[] | undefined
  readonly role?: InstanceRole | undefined
  /** True if the source does not know the roles, or has not confirmed them in time. */
  readonly lacksRoles?: true | undefined
  /** The service's `dns.split`. */
  readonly split?: string | undefined
  readonly isDraining?: true | undefined
  /** True if the protect threshold must not report the instance as healthy. */
  readonly isBarred?: true | undefined
  /** True for a superseded primary that passes its checks. Names without roles return it. */
  readonly isUp?: true | undefined
}

/** The encoded verdict on an ordinary instance of a service without routes. */
export const PLAIN_VERDICT = '{}'

const ROLES: readonly InstanceRole[] = ['primary', 'replica', 'superseded', 'contested']
const STATUSES: ReadonlySet<unknown> = new Set(Object.values(INSTANCE_STATUS))
const VERDICTS = new WeakMap<Metadata, SourceVerdict>()

/** Decodes a verdict. A status of a newer release excludes the instance. */
export function readVerdict(text: string): SourceVerdict {
  const json = asObject(parseJson(text))
  const names = Object.entries(asObject(json['names']))
    .filter(([label]) => label === OWN_NAME || isExtraLabel(label))
    .slice(0, ROUTING_LIMITS.names + 1)
    .map(([label, status]): [string, number] => {
      return [label, STATUSES.has(status) ? Number(status) : INSTANCE_STATUS.NOT_SELECTED]
    })
  const listed = new Set(asStrings(json['byRole']))
  const byRole = names.map(([label]) => label).filter((label) => listed.has(label))
  const { split } = json
  return {
    names: names.length === 0 ? undefined : Object.fromEntries(names),
    byRole: byRole.length === 0 ? undefined : byRole,
    role: ROLES.find((role) => role === json['role']),
    lacksRoles: json['lacksRoles'] === true || undefined,
    split: typeof split === 'string' && split.length <= ROUTING_LIMITS.bytes ? split : undefined,
    isDraining: json['isDraining'] === true || undefined,
    isBarred: json['isBarred'] === true || undefined,
    isUp: json['isUp'] === true || undefined,
  }
}

/** Returns the verdict on an imported instance. Returns undefined for any other instance. */
export function verdictOf({
  copiedFrom,
  metadata,
}: Pick<Instance, 'copiedFrom' | 'metadata'>): SourceVerdict | undefined {
  const text = copiedFrom === undefined ? undefined : metadata.get(VERDICT_KEY)
  if (text === undefined || text === PLAIN_VERDICT) return undefined
  let verdict = VERDICTS.get(metadata)
  if (verdict === undefined) VERDICTS.set(metadata, (verdict = readVerdict(text)))
  return verdict
}

/** Returns the status that a verdict has for a name, or undefined if it does not list the name. */
export function statusAtSource({ names = {} }: SourceVerdict, label: string): number | undefined {
  return Object.hasOwn(names, label) ? names[label] : undefined
}

/**
 * Returns an imported instance that no name returns by role, for when the source no longer confirms
 * its verdict. Returns the same object if nothing changes.
 */
export function withoutSourceRole<Item extends Pick<Instance, 'copiedFrom' | 'metadata'>>(
  instance: Item,
): Item {
  const verdict = verdictOf(instance)
  if (verdict?.byRole === undefined || verdict.lacksRoles === true) return instance
  const names = { ...verdict.names }
  for (const label of verdict.byRole) {
    if (isHealthy(names[label] ?? 0)) names[label] = INSTANCE_STATUS.NO_ROLE
  }
  const role = verdict.role === 'superseded' ? verdict.role : undefined
  const text = JSON.stringify({ ...verdict, names, role, lacksRoles: true })
  return { ...instance, metadata: new Map(instance.metadata).set(VERDICT_KEY, text) }
}
