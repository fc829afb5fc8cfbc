/**
 * Divides the switch of one service into store writes. Most switches are one write, which DNS gets
 * as a whole. A larger one takes several, and the server can die after any of them. So no state in
 * between may empty a name, or give a canary more than its share.
 *
 * The policy changes in one write, the *pivot*. Under the old policy, the old answers must hold,
 * and from the pivot on the new ones. The edits of instances are therefore ordered like this:
 *
 * 1. Before the pivot, if the routing changes:
 *    - New instances that the old routing does not select. They are ready when the pivot does.
 *    - Instances that leave, and get no traffic or only a canary's share. The new routing may no
 *      longer hold them back, as when a split is removed together with a rejected canary. The last
 *      one of each share stays until the pivot, or the share's traffic would go to other canaries.
 * 2. With the pivot: one instance for each share, site and address family of each new answer.
 * 3. The other instances that serve afterwards.
 * 4. The instances that leave, or do not serve.
 *
 * Two kinds of change keep their policy apart from their instances, at any size. A service that
 * routes by role must have that route before it gets an instance, and until the last one is gone.
 * So must a service whose owner leaves, because deleting its record keeps its instances.
 */
import { instanceKey, type InstanceKey } from '../registry/ids.ts'
import type { Instance } from '../registry/instance.ts'
import { Instances, metadataCharCount } from '../registry/instances.ts'
import { usesRoles } from '../registry/routing.ts'
import type { RegistryService, ServiceSettings } from '../registry/state.ts'
import { withFinishedDrains } from '../routing/impact.ts'
import { serviceRoutingOf } from '../routing/imported-routes.ts'
import { CHANGES_PER_WRITE_MAX } from '../store/write.ts'
import { finalSettingsOf, type InstancePut, type Plan } from './plan.ts'
import { changesChecks, changesRouting } from './policy-changes.ts'
import { planAnswer, type Answer } from './traffic-shift.ts'

/** Each added or removed entry also needs a marker in the write (see `guardWrite`). */
const EDITS_PER_WRITE = CHANGES_PER_WRITE_MAX / 2
/** Maximum characters of metadata in a write of several instances. */
const METADATA_PER_WRITE = 200_000

type InstanceEdit = { readonly key: InstanceKey } & (
  | { readonly kind: 'put'; readonly put: InstancePut }
  | { readonly kind: 'removal' }
  /** The instance keeps its values, but its trial has shown that it is healthy. */
  | { readonly kind: 'recovery' }
)

export type SwitchEdit =
  | InstanceEdit
  | { readonly kind: 'settings'; readonly settings: ServiceSettings }

export interface SwitchInput {
  readonly plan: Plan
  readonly before: RegistryService
  /** The service with the health that the switch gives its instances. */
  readonly after: RegistryService
  /** The persistent instances that the switch makes healthy. */
  readonly provenKeys: ReadonlySet<InstanceKey>
  readonly isOwnerLeaving: boolean
}

/** Returns the writes of a switch, in order. */
export function orderSwitch(input: SwitchInput): readonly (readonly SwitchEdit[])[] {
  const { plan, before, after, isOwnerLeaving } = input
  const edits = listInstanceEdits(plan, listRecovering(input))
  if (isOwnerLeaving || usesRoles(before.settings) || usesRoles(after.settings)) {
    // Removals share a write with additions, so that a server never has its old and new address.
    const parts = [editsFor(plan.settingsWithPolicy), edits, editsFor(plan.settingsAfterPruning)]
    return parts.flatMap(divide)
  }
  const policy = editsFor(finalSettingsOf(plan))
  const whole = divide([...policy, ...edits])
  if (whole.length <= 1) return whole

  const serving = groupAnswers(after)
  const { early, lastOfShares } = findEarlyKeys(input, edits, serving)
  const pivotKeys = new Set([...pickRepresentatives(serving), ...lastOfShares])
  const pivotRanks = new Map(Array.from(pivotKeys, (key, rank) => [key, rank]))
  const rankOf = ({ key }: InstanceEdit): number =>
    pivotRanks.get(key) ?? pivotRanks.size + (serving.keys.has(key) ? 0 : 1)
  const late = edits.filter(({ key }) => !early.has(key) || pivotKeys.has(key))
  return [
    ...divide(edits.filter(({ key }) => early.has(key) && !pivotKeys.has(key))),
    ...divide([...policy, ...late.toSorted((a, b) => rankOf(a) - rankOf(b))]),
  ]
}

/** Returns all edits of a plan, as if one write could hold them. */
export function listEdits(plan: Plan): readonly SwitchEdit[] {
  return [...editsFor(finalSettingsOf(plan)), ...listInstanceEdits(plan, new Set())]
}

/**
 * Returns the proven instances that are still unhealthy. A switch is planned again before its
 * pivot, and would never get there if it wrote the instances of its earlier writes once more.
 */
function listRecovering({ before, provenKeys }: SwitchInput): ReadonlySet<InstanceKey> {
  return new Set(provenKeys.values().filter((key) => before.instances.get(key)?.down === 'checks'))
}

function listInstanceEdits(
  { puts, removals }: Plan,
  recoveringKeys: ReadonlySet<InstanceKey>,
): readonly InstanceEdit[] {
  const edits = puts.map((put): InstanceEdit => {
    const { ip, port, cluster } = put.to
    return { kind: 'put', key: instanceKey('persistent', ip, port, cluster), put }
  })
  const recovered = recoveringKeys.difference(new Set(edits.map(({ key }) => key)))
  return [
    ...edits,
    ...Array.from(recovered, (key): InstanceEdit => ({ kind: 'recovery', key })),
    ...removals.map((key): InstanceEdit => ({ kind: 'removal', key })),
  ]
}

function editsFor(settings: ServiceSettings | undefined): readonly SwitchEdit[] {
  return settings === undefined ? [] : [{ kind: 'settings', settings }]
}

/** Cuts a list of edits into writes that the store accepts. */
function divide(edits: readonly SwitchEdit[]): readonly (readonly SwitchEdit[])[] {
  const writes: SwitchEdit[][] = []
  let length = 0
  let count = 0
  for (const edit of edits) {
    const size = edit.kind === 'put' ? metadataCharCount(edit.put.to.metadata) : 0
    // The write also ends the overrides of the instance, which are entries of their own.
    const entries = edit.kind === 'put' && edit.put.before?.ruled !== undefined ? 2 : 1
    const write = writes.at(-1)
    const fits = write && count + entries <= EDITS_PER_WRITE && length + size <= METADATA_PER_WRITE
    if (fits) write.push(edit)
    else writes.push([edit])
    count = fits ? count + entries : entries
    length = fits ? length + size : size
  }
  return writes
}

/** The instances of one share of one name. Without a split, a name has one share. */
type Share = readonly Instance[]

interface Serving {
  readonly shares: readonly Share[]
  /** The instances that any name of the service returns. */
  readonly keys: ReadonlySet<InstanceKey>
}

function groupAnswers(stored: RegistryService): Serving {
  const service = withFinishedDrains(stored)
  const labels = [undefined, ...serviceRoutingOf(service).names.keys()]
  const shares = labels.flatMap((label) => listShares(service, planAnswer(service, label)))
  const keys = new Set(shares.flat().map(({ key }) => key))
  return { shares, keys }
}

/** Returns the shares of an answer, beginning with the one that gets the most lookups. */
function listShares({ instances }: RegistryService, { places }: Answer): readonly Share[] {
  const returned = instances.list.filter(({ key }) => places.has(key))
  const sizeOf = ([first]: Share): number => (first && places.get(first.key)?.shareOfPart) ?? 0
  const shares = Map.groupBy(returned, ({ key }) => places.get(key)?.part)
  return [...shares.values()].toSorted((a, b) => sizeOf(b) - sizeOf(a))
}

/**
 * Returns one instance of each share, followed by one of each site and address family in a share.
 * If the pivot is too small for all of them, the first ones matter most.
 */
function pickRepresentatives({ shares }: Serving): readonly InstanceKey[] {
  const ofKinds = shares.flatMap((share) => [...Map.groupBy(share, siteAndFamilyOf).values()])
  return [...shares, ...ofKinds].flatMap(([first]) => first?.key ?? [])
}

function siteAndFamilyOf({ cluster, ip }: Instance): string {
  return `${cluster} ${ip.includes(':')}`
}

interface EarlyKeys {
  /** The instances that are edited before the pivot. */
  readonly early: ReadonlySet<InstanceKey>
  /** One leaving instance of each share that would otherwise be empty before the pivot. */
  readonly lastOfShares: readonly InstanceKey[]
}

function findEarlyKeys(
  { before, after }: SwitchInput,
  edits: readonly InstanceEdit[],
  servingAfter: Serving,
): EarlyKeys {
  if (!changesRouting(before.settings, after.settings))
    return { early: new Set(), lastOfShares: [] }
  const servingBefore = groupAnswers(before)
  // The largest share of the service's own name is the stable version. Any other is a canary.
  const stable = new Set(servingBefore.shares[0]?.map(({ key }) => key))
  const edited = edits.flatMap(({ key }) => after.instances.get(key) ?? [])
  // An edit may come early only if the old policy gives its result no traffic.
  const withEdits = { ...before, instances: Instances.of([...before.instances.list, ...edited]) }
  const selectedEarly = groupAnswers(withEdits).keys
  const isEarly = ({ key, kind }: InstanceEdit): boolean => {
    if (stable.size === 0 || stable.has(key)) return false
    if (kind !== 'removal' && selectedEarly.has(key)) return false
    if (!servingAfter.keys.has(key)) return before.instances.get(key) !== undefined
    // Under the old check, a new instance could become unhealthy before the pivot.
    return !servingBefore.keys.has(key) && !changesChecks(before.settings, after.settings)
  }
  const early = new Set(edits.filter(isEarly).map(({ key }) => key))
  const lastOfShares = servingBefore.shares
    .filter((share) => share.every(({ key }) => early.has(key)))
    .flatMap(([first]) => first?.key ?? [])
  return { early, lastOfShares }
}
