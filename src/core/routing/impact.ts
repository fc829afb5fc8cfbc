import type { Instance, Metadata } from '../registry/instance.ts'
import { Instances } from '../registry/instances.ts'
import type { RegistryService, ServiceSettings } from '../registry/state.ts'
import { SPLIT_KEY } from '../registry/routing.ts'
import { decideSplit, type CanaryDecision } from './canary.ts'
import { hasRoleCheck } from '../registry/clusters.ts'
import { withoutOverride } from '../registry/override.ts'
import {
  drainsOf,
  requestsDrain,
  withEndedRules,
  withoutDrains,
} from '../registry/rules/apply-rules.ts'
import { HOST_LABEL, isDrain, isHostRule } from '../registry/rules/rule.ts'
import { hasDrain } from './instance-status.ts'
import { VERDICT_KEY } from './source-verdict.ts'
import { millis } from '../../kernel/brand.ts'

/** A change that an operator intends. A drain has the effect of disabling. */
export interface IntendedChange {
  readonly edit?: ((instance: Instance) => Instance) | undefined
  readonly removed?: readonly Instance[] | undefined
  /** The new metadata of the service. */
  readonly metadata?: Metadata | undefined
  /** The end of a canary, which takes the place of `metadata`. */
  readonly canary?: CanaryDecision | undefined
  /** The instances to add, unless the service has their keys. */
  readonly added?: readonly Instance[] | undefined
  readonly editSettings?: ((settings: ServiceSettings) => ServiceSettings) | undefined
}

/** Returns a service as a change would leave it. */
export function applyIntent(service: RegistryService, change: IntendedChange): RegistryService {
  const { edit = (instance: Instance) => instance, canary, added = [], editSettings } = change
  const metadata = canary ? metadataAfter(service, canary) : change.metadata
  const routed = metadata ? { ...service.settings, metadata } : service.settings
  const kept = service.instances.list.filter((instance) => !change.removed?.includes(instance))
  const instances = Instances.of([...added, ...kept.map(edit)])
  return withoutUncheckedRoles(
    { ...service, settings: editSettings?.(routed) ?? routed, instances },
    service,
  )
}

/** Returns a changed service without its roles, if it has lost the check that reports them. */
export function withoutUncheckedRoles(
  after: RegistryService,
  before: RegistryService,
): RegistryService {
  const isLost = hasRoleCheck(before.settings) && !hasRoleCheck(after.settings)
  return isLost && after.roles !== undefined ? { ...after, roles: new Map() } : after
}

function metadataAfter({ settings, instances }: RegistryService, canary: CanaryDecision): Metadata {
  const split = decideSplit(settings, instances.list, canary)
  const metadata = new Map(settings.metadata)
  if (split === undefined) metadata.delete(SPLIT_KEY)
  else metadata.set(SPLIT_KEY, split)
  return metadata
}

/** Returns a service as it will be when the drains that have begun are finished. */
export function withFinishedDrains(service: RegistryService): RegistryService {
  const { list } = service.instances
  if (!list.some(hasDrain)) return service
  const instances = Instances.of(list.map((one) => (hasDrain(one) ? disable(one) : one)))
  return { ...service, instances }
}

export function disable(instance: Instance): Instance {
  return { ...instance, enabled: false }
}

/** Returns an instance as it would be if it were healthy, and nobody had taken it out. */
export function asWorking(instance: Instance): Instance {
  // The verdict of a bridge's source would still keep an imported instance out.
  const metadata = new Map(instance.metadata)
  metadata.delete(VERDICT_KEY)
  const decisions = { enabled: true, drain: undefined, ruled: undefined }
  return { ...instance, ...decisions, healthy: true, metadata }
}

/** Returns an instance that DNS no longer returns, although Nacos clients still get it. */
export function drainFromDns(instance: Instance): Instance {
  const [outAt, clearAt] = [millis(0), millis(0)]
  return { ...instance, drain: { by: 'operator', phase: 'drained', outAt, clearAt } }
}

/**
 * Returns an instance after the end of the drains with a label, or else of all but its host's.
 * `HOST_LABEL` stands for the drains of the host.
 */
export function undrain(instance: Instance, label?: string): Instance {
  return withEndedRules(instance, (rule) => {
    if (isHostRule(rule) || label === HOST_LABEL) return isHostRule(rule) && label === HOST_LABEL
    return isDrain(rule) && (label === undefined || rule.label === label)
  })
}

/** Returns an instance with the values that its client has registered. */
export function reset(instance: Instance): Instance {
  return withValues(instance, withoutOverride(withoutDrains(instance)))
}

/**
 * Returns an instance with new values, as DNS would treat it. Metadata can begin a drain, and
 * enabling an instance does not end a drain that began while the instance was disabled.
 */
export function withValues(before: Instance, values: Partial<Instance>): Instance {
  const after = { ...before, ...values }
  const staysDrained = !before.enabled && drainsOf(before).length > 0
  return staysDrained || requestsDrain(after.metadata) ? disable(after) : after
}
