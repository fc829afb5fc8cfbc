import type { AddressOverrideJson, OverrideJson, OverriddenFields } from '../../../api/services.ts'
import { findTwin, resolveInstanceKey } from '../../../core/nacos/find-instance.ts'
import { optionalParam } from '../../../core/nacos/params.ts'
import {
  parseInstanceUpdate,
  twinPatchOf,
  removeMetadataKeys,
  type InstanceUpdater,
} from '../../../core/nacos/parse-batch.ts'
import { parseInstanceAddress } from '../../../core/nacos/parse-instance.ts'
import type {
  Instance,
  Override,
  OverridableFields,
  InstancePatch,
} from '../../../core/registry/instance.ts'
import { overriddenValues } from '../../../core/registry/override.ts'
import { DEFAULT_CLUSTER, splitInstanceKey, type InstanceKey } from '../../../core/registry/ids.ts'
import { parseDuration } from '../../../kernel/duration.ts'
import { invalid } from '../../../kernel/errors.ts'
import type { AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { writesService } from '../auth-actions.ts'
import {
  requireInstance,
  instanceNotFound,
  instanceAuditName,
  instanceIdentityToJson,
} from './instance-params.ts'
import { jsonReply, isoDate } from './json-replies.ts'
import { exactly } from './exact-fields.ts'
import { guardedEndpoint, guardToJson, parseGuard } from './guard.ts'
import { rejectInvalid } from '../../../core/routing/metadata-errors.ts'
import { parseMetadata, type MetadataLimits } from '../../../core/nacos/parse-metadata.ts'
import type { RegistryService } from '../../../core/registry/state.ts'
import {
  fieldsSetBy,
  overridesOf,
  withoutDrains,
} from '../../../core/registry/rules/apply-rules.ts'
import type { ListedRule } from '../../../engine/rules/rules.ts'
import { reset, withValues } from '../../../core/routing/impact.ts'

/**
 * Returns the endpoints that set and end an operator's override of an instance's weight, `enabled`
 * flag or metadata.
 */
export function overrideEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  return [setEndpoint(deps), endEndpoint(deps)]
}

function setEndpoint(deps: HttpDeps): AnyEndpoint {
  const { naming, overrides, guardedChanges, audit, limits } = deps
  return guardedEndpoint(deps, {
    route: 'POST /instance/override',
    parse: (http) => ({
      ...parseInstanceAddress(http.params),
      makePatch: parseInstanceUpdate(http.params, limits.metadata, 'PUT'),
      removeKeys: parseRemovedKeys(optionalParam(http.params, 'removeMetadata'), limits.metadata),
      isForAddress: parseScope(optionalParam(http.params, 'scope')),
      forMs: parseOverrideDuration(optionalParam(http.params, 'for')),
      begin: parseGuard(http),
    }),
    access: writesService,
    async handle({ begin, removeKeys, ...input }, grant) {
      const { ref, isForAddress, forMs, isKindNamed } = input
      const makePatch: InstanceUpdater = (before) => {
        const patch = input.makePatch(before)
        return { ...patch, ...removeKeys?.({ ...before, ...patch }) }
      }
      const select = (service: RegistryService | undefined): OverrideTargets => {
        const instance = requireInstance(service, input)
        rejectInvalid(instance.metadata, makePatch(instance).metadata ?? new Map(), 'instance')
        const twin = findTwin(service, input, instance)
        const twinPatch =
          twin && twinPatchOf(makePatch, withoutDrains(instance), withoutDrains(twin))
        return { instance, twin: twinPatch && twin, twinPatch }
      }
      const result = await guardedChanges.editService(grant, begin('other'), {
        addresses: [input],
        intend(service) {
          const { instance, twin, twinPatch } = select(service)
          const after = withValues(instance, makePatch(instance))
          const editTwin = (one: Instance): Instance =>
            one === twin ? withValues(one, twinPatch ?? {}) : one
          return { edit: (one) => (one === instance ? after : editTwin(one)) }
        },
        async write(own) {
          const { instance, twin, twinPatch } = select(naming.find(own))
          const pending = overrides.set(own, twin ? [instance.key, twin.key] : [instance.key], {
            makePatch: (one) => (one.key === instance.key ? makePatch(one) : (twinPatch ?? {})),
            isForAddress,
            forMs,
            isKindNamed,
          })
          const subject = instanceAuditName(ref, instance)
          const changed = await audit.log(own, 'override_set', subject, pending)
          const after = changed.find(({ key }) => key === instance.key)
          if (after === undefined) throw instanceNotFound(input)
          return {
            ...instanceIdentityToJson(ref, after),
            override: overrideToJson(after),
            changed: effectOf(instance) !== effectOf(after),
          }
        },
      })
      return jsonReply({ ...result.outcome, ...guardToJson(deps, grant, result) })
    },
  })
}

interface OverrideTargets {
  readonly instance: Instance
  /** The entry of the other kind at the same address, and what it gets of the override. */
  readonly twin: Instance | undefined
  readonly twinPatch: InstancePatch | undefined
}

function endEndpoint(deps: HttpDeps): AnyEndpoint {
  const { naming, overrides, guardedChanges, audit } = deps
  return guardedEndpoint(deps, {
    route: 'DELETE /instance/override',
    parse: (http) => ({ ...parseInstanceAddress(http.params), begin: parseGuard(http) }),
    access: writesService,
    async handle({ begin, ...address }, grant) {
      const { ref } = address
      const select = (service: RegistryService | undefined): readonly [InstanceKey, Instance?] => {
        const key = resolveInstanceKey(service, address)
        const instance = service?.instances.get(key)
        const twin = instance && findTwin(service, address, instance)
        return twin === undefined ? [key] : [key, twin]
      }
      const result = await guardedChanges.editService(grant, begin('other'), {
        addresses: [address],
        intend(service) {
          const [key, twin] = select(service)
          const isReset = (one: Instance): boolean => one.key === key || one === twin
          return { edit: (one) => (isReset(one) ? reset(one) : one) }
        },
        async write(own) {
          const [key, twin] = select(naming.find(own))
          const location = splitInstanceKey(key)
          if (twin !== undefined) await overrides.clear(own, twin.key)
          const subject = instanceAuditName(ref, location)
          const outcome = await audit.log(own, 'override_ended', subject, overrides.clear(own, key))
          if (outcome === 'no_instance') throw instanceNotFound(address)
          const identity = instanceIdentityToJson(ref, location)
          return { ...identity, override: outcome, changed: outcome === 'ended' }
        },
      })
      return jsonReply({ ...result.outcome, ...guardToJson(deps, grant, result) })
    },
  })
}

/** Parses a JSON object whose keys are to be removed from an instance's metadata. */
function parseRemovedKeys(text: string, limits: MetadataLimits): InstanceUpdater | undefined {
  return text === '' ? undefined : removeMetadataKeys(parseMetadata(text, limits))
}

/** Serializes an instance's override without its author and time, for comparison. */
function effectOf(instance: Instance): string {
  const { scope, ends, set } = overrideToJson(instance) ?? {}
  const outlastsRestart = overridesOf(instance).some(({ upTo }) => upTo === undefined)
  return JSON.stringify([scope, ends, set, outlastsRestart])
}

/** Returns true for the scope `address`. */
function parseScope(text: string): true | undefined {
  if (text === '' || text === 'instance') return undefined
  if (text === 'address') return true
  throw invalid(`scope must be "instance" or "address", got ${text}`)
}

function parseOverrideDuration(text: string): number | undefined {
  if (text === '') return undefined
  const ms = parseDuration(text, 1_000)
  if (ms !== undefined && ms > 0) return ms
  throw invalid(`"for" must be a duration such as 90m, 8h or 7d, got ${text}`)
}

/** Serializes an instance's override. Returns null if the instance has none. */
export function overrideToJson(instance: Instance): OverrideJson | null {
  const { override } = instance
  if (override === undefined) return null
  const { scope, said, ...terms } = override
  return exactly({
    scope,
    ...termsToJson(terms),
    set: fieldsToJson(overriddenValues(withoutDrains(instance))),
    client: fieldsToJson(said),
  })
}

/** Serializes the overrides with `--address` among some rules, one entry for each address. */
export function addressOverridesToJson(
  listed: readonly ListedRule[],
): readonly AddressOverrideJson[] {
  const byAddress = Map.groupBy(
    listed.filter(({ rule }) => rule.isForAddress),
    ({ subject, rule }) => JSON.stringify([subject.host, subject.address?.port, rule.cluster]),
  )
  return [...byAddress.values()].flatMap((all) => {
    const latest = all.at(-1)
    if (latest?.subject.address === undefined) return []
    const { by, at, cluster = DEFAULT_CLUSTER } = latest.rule
    const rules = all.map(({ rule }) => rule)
    const ends = rules.map(({ effect, until = at }) => [effect, until] as const)
    const address = { ip: latest.subject.host, port: latest.subject.address.port, cluster }
    const set = fieldsToJson(fieldsSetBy(rules))
    return exactly({ ...address, ...termsToJson({ by, at, ends }), set })
  })
}

/**
 * Serializes an override's author (`by`), creation time (`at`) and expiry time per field (`ends`).
 */
function termsToJson({
  by,
  at,
  ends,
}: Pick<Override, 'by' | 'at' | 'ends'>): Pick<OverrideJson, 'by' | 'at' | 'ends'> {
  const dates = ends.map(([field, end]) => [field, isoDate(end)])
  return { by, at: isoDate(at), ends: Object.fromEntries(dates) }
}

function fieldsToJson({ weight, enabled, metadata }: OverridableFields): OverriddenFields {
  return { weight, enabled, metadata: metadata && Object.fromEntries(metadata) }
}
