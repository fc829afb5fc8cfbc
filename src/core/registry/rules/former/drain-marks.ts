/**
 * The disguise in which 0.12.0 and earlier releases store an instance's drains: `enabled = false`,
 * marks in its metadata, and a forged override. `instance-record.ts` translates it.
 */
import type { Millis } from '../../../../kernel/brand.ts'
import type { Drain, Instance, Metadata, Override, OverrideExpiries } from '../../instance.ts'
import { pickOverride } from '../../override.ts'
import { requestsDrain, type DrainTimes } from '../apply-rules.ts'

export interface DrainOptions {
  readonly owner?: string | undefined
  readonly isClusterOnly?: true | undefined
}

/** The drains of an instance. Each begins and ends independently. */
export interface DrainReasons {
  /** The drain of the host. It has an end only if the instance got it from a host's rule. */
  readonly host?: { readonly until?: Millis | undefined } | undefined
  /** The instance's own drain from DNS. */
  readonly dns?: DrainOptions | undefined
  /** The instance's own drain from DNS and Nacos clients. */
  readonly nacos?: Pick<DrainOptions, 'owner'> | undefined
  /** Who began the latest drain, and when. */
  readonly by: string
  readonly at: Millis
  /** Equals `at` if these drains only copy rules. 0.12.0 changes `at` when it adds a drain. */
  readonly copiedAt?: Millis | undefined
}

/** An instance's drains, with what is needed to undo their effect on its other fields. */
export interface AppliedDrains extends DrainReasons {
  /** Set if the drains have disabled and marked the instance. */
  readonly hasDisabled?: true | undefined
  /** The expiries of an override `enabled = true` that the drains hide. Absent without one. */
  readonly hiddenEnds?: OverrideExpiries | undefined
  /** The derived fields. If they differ, 0.6.0 has changed them, and this record is outdated. */
  readonly stamp: string
}

type Fields = Omit<Instance, 'drain' | 'ruled'> & {
  readonly drain: (Drain & DrainOptions) | undefined
}

/** An instance as it is stored. */
export interface MarkedInstance extends Fields {
  readonly drains?: AppliedDrains | undefined
}

export interface UnmarkedInstance extends Fields {
  readonly drains: DrainReasons | null
}

/** The metadata key that shows a host's drain, and the label of its schedule. */
export const HOST_MARK = 'host-drain'
/** The metadata key that shows an instance's drain from Nacos clients. It holds the label. */
const INSTANCE_MARK = 'instance-drain'
const LABEL_LENGTH_MAX = 128
const NO_LABEL = 'true'
const DRAIN_MARKS: readonly string[] = [HOST_MARK, INSTANCE_MARK]
const DERIVED_FIELDS = new Set(['enabled', ...DRAIN_MARKS.map((mark) => `metadata.${mark}`)])

/** Returns the drains that operators have begun on an instance, or undefined if there are none. */
function drainsOf(instance: MarkedInstance): Omit<AppliedDrains, 'stamp'> | undefined {
  const { enabled, drain, drains } = instance
  if (enabled && drain === undefined) return undefined
  return drains?.stamp === stampOf(instance) ? drains : inferDrains(instance)
}

/** Reads the drains of an instance that an older release has written. */
function inferDrains(instance: MarkedInstance): ReturnType<typeof drainsOf> {
  const { enabled, copiedFrom, metadata, drain, override, since } = instance
  const isOff = !enabled && copiedFrom === undefined
  const label = isOff ? metadata.get(INSTANCE_MARK) : undefined
  // A host drain of 0.5.0 may have left only its label.
  const hasHost = (isOff && metadata.has(HOST_MARK)) || drain?.owner === HOST_MARK
  const hasDns = drain?.by === 'operator' && drain.owner !== HOST_MARK
  if (!hasHost && !hasDns && label === undefined) return undefined
  const until = override?.ends.find(([field]) => field === `metadata.${HOST_MARK}`)?.[1]
  return {
    host: hasHost ? { until: drain?.owner === HOST_MARK ? undefined : until } : undefined,
    dns: hasDns ? { owner: drain.owner, isClusterOnly: drain.isClusterOnly } : undefined,
    nacos: label === undefined ? undefined : { owner: label === NO_LABEL ? undefined : label },
    by: override?.by ?? '',
    at: override?.at ?? since,
    hasDisabled: (isOff && (hasHost || label !== undefined)) || undefined,
  }
}

function stampOf({ enabled, metadata, drain }: Fields): string {
  const marks = DRAIN_MARKS.map((mark) => metadata.get(mark)?.slice(0, LABEL_LENGTH_MAX))
  return [enabled, ...marks, drain?.by, drain?.owner, drain?.isClusterOnly, drain?.outAt].join()
}

/** Returns an instance with the `enabled`, metadata and override that it has after its drains. */
export function unmark(instance: MarkedInstance): UnmarkedInstance {
  const drains = drainsOf(instance) ?? null
  if (drains?.hasDisabled !== true) return { ...instance, drains }
  const { hiddenEnds } = drains
  const isForced = hiddenEnds !== undefined
  const isOwn = (field: string): boolean =>
    !DERIVED_FIELDS.has(field) || (isForced && field === 'enabled')
  const override = instance.override && pickOverride(instance.override, isOwn)
  return {
    ...instance,
    drains,
    enabled: isForced || (instance.override?.said.enabled ?? true),
    metadata: withoutMarks(instance.metadata),
    override: override && { ...override, ends: [...override.ends, ...(hiddenEnds ?? [])] },
  }
}

/** Undoes `unmark`. */
export function mark(own: UnmarkedInstance, times: DrainTimes): MarkedInstance {
  const reasons = own.drains
  const label = chooseLabel(own)
  const { phase, outAt, clearAt } = times
  const drain = label && { ...label, phase, outAt, clearAt }
  if (reasons === null) return { ...own, drain, drains: undefined }
  const marks: (readonly [string, string])[] = []
  if (reasons.host) marks.push([HOST_MARK, NO_LABEL])
  if (reasons.nacos) marks.push([INSTANCE_MARK, reasons.nacos.owner ?? NO_LABEL])
  const coversNacos = marks.length > 0 && own.copiedFrom === undefined
  const after = { ...own, ...(coversNacos && hideFromNacos(own, reasons, marks)), drain }
  const hasDisabled = (coversNacos && own.enabled) || undefined
  const hidden = hasDisabled && own.override?.said.enabled !== undefined ? own.override : undefined
  const hiddenEnds = hidden?.ends.filter(([field]) => field === 'enabled')
  return { ...after, drains: { ...reasons, hasDisabled, hiddenEnds, stamp: stampOf(after) } }
}

function chooseLabel({
  enabled,
  metadata,
  drains: reasons,
}: UnmarkedInstance): (Pick<Drain, 'by'> & DrainOptions) | undefined {
  const own = reasons?.dns ?? reasons?.nacos
  if (own !== undefined) return { by: 'operator', ...own }
  if (requestsDrain(metadata)) return { by: 'metadata' }
  // A disabled instance gets no label, because a stored label means that the drain disabled it.
  return reasons?.host && enabled ? { by: 'operator', owner: HOST_MARK } : undefined
}

function hideFromNacos(
  own: UnmarkedInstance,
  { by, at }: DrainReasons,
  marks: readonly (readonly [string, string])[],
): Partial<UnmarkedInstance> {
  // A client that edits the metadata which it has read sends the marks back.
  const metadata = withoutMarks(own.metadata)
  const rest =
    own.override &&
    pickOverride(own.override, (field) => field === 'enabled' || !DERIVED_FIELDS.has(field))
  if (!own.enabled) return { metadata, override: rest }
  const { weight, enabled = true, metadata: pairs = [] } = rest?.said ?? {}
  const override: Override = {
    scope: 'instance',
    by,
    at,
    ...rest,
    ends: rest?.ends.filter(([field]) => field !== 'enabled') ?? [],
    said: { weight, enabled, metadata: [...pairs, ...marks.map(([key]) => [key, null] as const)] },
  }
  return { enabled: false, metadata: new Map([...metadata, ...marks]), override }
}

function withoutMarks(metadata: Metadata): Metadata {
  return new Map(metadata.entries().filter(([key]) => !DRAIN_MARKS.includes(key)))
}
