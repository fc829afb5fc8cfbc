import type { AddressOverrideJson, OverrideJson, OverriddenFields } from '../../../api/services.ts'
import { findTwin, resolveInstanceKey } from '../../../core/nacos/find-instance.ts'
import { optionalParam } from '../../../core/nacos/params.ts'
import { parseInstanceUpdate, twinPatchOf } from '../../../core/nacos/parse-batch.ts'
import { parseInstanceAddress } from '../../../core/nacos/parse-instance.ts'
import type { Instance, Override, OverridableFields } from '../../../core/registry/instance.ts'
import { overriddenValues, type AddressOverride } from '../../../core/registry/override.ts'
import { splitInstanceKey } from '../../../core/registry/ids.ts'
import { parseDuration } from '../../../kernel/duration.ts'
import { invalid } from '../../../kernel/errors.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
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

/**
 * Returns the endpoints that set and end an operator's override of an instance's weight, `enabled`
 * flag or metadata.
 */
export function overrideEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const { naming, overrides, audit, limits } = deps
  const set = apiEndpoint({
    route: 'POST /instance/override',
    parse: ({ params }) => ({
      ...parseInstanceAddress(params),
      makePatch: parseInstanceUpdate(params, limits.metadata, 'PUT'),
      scope: parseScope(optionalParam(params, 'scope')),
      forMs: parseOverrideDuration(optionalParam(params, 'for')),
    }),
    access: writesService,
    async handle(input, grant) {
      const { ref } = input
      const instance = requireInstance(naming.find(grant), input)
      // The twin is persistent, and so cannot have an override that expires.
      const isTemporary = input.forMs !== undefined || input.scope === 'address'
      const twin = isTemporary ? undefined : findTwin(naming.find(grant), input, instance)
      const twinPatch = twin && twinPatchOf(input.makePatch, instance, twin)
      if (twin !== undefined && twinPatch !== undefined)
        await overrides.set(grant, twin.key, { ...input, makePatch: () => twinPatch })
      const pending = overrides.set(grant, instance.key, input)
      const after = await audit.log(
        grant,
        'override_set',
        instanceAuditName(ref, instance),
        pending,
      )
      if (after === undefined) throw instanceNotFound(input)
      return jsonReply({
        ...instanceIdentityToJson(ref, after),
        override: overrideToJson(after),
        changed: effectOf(instance) !== effectOf(after),
      })
    },
  })
  const end = apiEndpoint({
    route: 'DELETE /instance/override',
    parse: ({ params }) => parseInstanceAddress(params),
    access: writesService,
    async handle(address, grant) {
      const { ref } = address
      const key = resolveInstanceKey(naming.find(grant), address)
      const location = splitInstanceKey(key)
      const instance = naming.find(grant)?.instances.get(key)
      const twin = instance && findTwin(naming.find(grant), address, instance)
      if (twin !== undefined) await overrides.clear(grant, twin.key)
      const pending = overrides.clear(grant, key)
      const outcome = await audit.log(
        grant,
        'override_ended',
        instanceAuditName(ref, location),
        pending,
      )
      if (outcome === 'no_instance') throw instanceNotFound(address)
      return jsonReply({
        ...instanceIdentityToJson(ref, location),
        override: outcome,
        changed: outcome === 'ended',
      })
    },
  })
  return [set, end]
}

/** Serializes an instance's override without its author and time, for comparison. */
function effectOf(instance: Instance): string {
  const { scope, ends, set } = overrideToJson(instance) ?? {}
  return JSON.stringify([scope, ends, set])
}

function parseScope(text: string): Override['scope'] {
  if (text === '' || text === 'instance') return 'instance'
  if (text === 'address') return 'address'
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
    set: fieldsToJson(overriddenValues(instance)),
    client: fieldsToJson(said),
  })
}

/** Serializes an address override, which applies to any instance that registers at the address. */
export function addressOverrideToJson(rule: AddressOverride): AddressOverrideJson {
  const { ip, port, cluster } = splitInstanceKey(rule.key)
  return exactly({ ip, port, cluster, ...termsToJson(rule), set: fieldsToJson(rule.set) })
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
