/**
 * Derives an instance's `enabled`, metadata, override and drain label from its own values and its
 * drains. Readers see only the derived fields, which older releases also store and obey. A write
 * changes the result of `withoutDrains`, and `withDrains` derives the fields again.
 */
import {
  DRAIN_KEY,
  type AppliedDrains,
  type Drain,
  type DrainReasons,
  type Instance,
  type Metadata,
  type Override,
  type OwnInstance,
} from './instance.ts'
import { pickOverride } from './override.ts'

/** The metadata key that shows a host's drain, and the label of its schedule. */
export const HOST_MARK = 'host-drain'
/** The metadata key that shows an instance's drain from Nacos clients. It holds the label. */
const INSTANCE_MARK = 'instance-drain'
const LABEL_LENGTH_MAX = 128
const NO_LABEL = 'true'
export const DRAIN_MARKS: readonly string[] = [HOST_MARK, INSTANCE_MARK]
const DERIVED_FIELDS = new Set(['enabled', ...DRAIN_MARKS.map((mark) => `metadata.${mark}`)])

/** Returns the drains that operators have begun on an instance, or undefined if there are none. */
export function drainsOf(instance: Instance): Omit<AppliedDrains, 'stamp'> | undefined {
  const { enabled, drain, drains } = instance
  if (enabled && drain === undefined) return undefined
  return drains?.stamp === stampOf(instance) ? drains : inferDrains(instance)
}

/** Reads the drains of an instance that an older release has written. */
function inferDrains(instance: Instance): ReturnType<typeof drainsOf> {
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

function stampOf({ enabled, metadata, drain }: Omit<Instance, 'drains'>): string {
  const marks = DRAIN_MARKS.map((mark) => metadata.get(mark)?.slice(0, LABEL_LENGTH_MAX))
  return [enabled, ...marks, drain?.by, drain?.owner, drain?.isClusterOnly, drain?.outAt].join()
}

/** Returns an instance with the `enabled`, metadata and override that it has after its drains. */
export function withoutDrains(instance: Instance): OwnInstance {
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

/**
 * Returns the instance that readers see. `own` has the instance's own values, and its schedule so
 * far. `plan` returns the schedule of a drain that begins now.
 */
export function withDrains(own: OwnInstance, plan: () => Drain): Instance {
  const reasons = own.drains
  const label = chooseLabel(own)
  const schedule = label && (own.drain ?? plan())
  const isSame =
    schedule?.by === label?.by &&
    schedule?.owner === label?.owner &&
    schedule?.isClusterOnly === label?.isClusterOnly
  const drain = isSame
    ? schedule
    : schedule && { ...schedule, owner: undefined, isClusterOnly: undefined, ...label }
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
}: OwnInstance): Pick<Drain, 'by' | 'owner' | 'isClusterOnly'> | undefined {
  const own = reasons?.dns ?? reasons?.nacos
  if (own !== undefined) return { by: 'operator', ...own }
  if (requestsDrain(metadata)) return { by: 'metadata' }
  // A disabled instance gets no label, because a stored label means that the drain disabled it.
  return reasons?.host && enabled ? { by: 'operator', owner: HOST_MARK } : undefined
}

function hideFromNacos(
  own: OwnInstance,
  { by, at }: DrainReasons,
  marks: readonly (readonly [string, string])[],
): Partial<OwnInstance> {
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

/** Returns true if an instance's metadata asks for a drain from DNS. */
export function requestsDrain(metadata: Metadata): boolean {
  return metadata.size > 0 && metadata.get(DRAIN_KEY)?.toLowerCase() === 'true'
}

/** Returns true if a drain has disabled an instance. */
export function isDisabledByDrain(instance: Instance): boolean {
  return drainsOf(instance)?.hasDisabled === true
}

export function withoutMarks(metadata: Metadata): Metadata {
  return new Map(metadata.entries().filter(([key]) => !DRAIN_MARKS.includes(key)))
}
