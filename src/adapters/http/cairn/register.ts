import { booleanParam } from '../../../core/nacos/params.ts'
import { parseInstance } from '../../../core/nacos/parse-instance.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { writesService } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { AnyEndpoint } from '../endpoint.ts'
import { instanceIdentityToJson } from './instance-params.ts'
import { jsonReply } from './json-replies.ts'
import { parsePrecondition } from '../precondition.ts'
import { registeredSpelling } from '../../../core/nacos/find-instance.ts'
import { PENDING_HEALTH } from '../../../core/health/health-precedence.ts'
import { setCheck } from '../../../core/registry/checkers/check-updates.ts'
import { secretOf } from '../../../core/registry/checkers/checker.ts'
import { instanceKey } from '../../../core/registry/ids.ts'
import type { Instance } from '../../../core/registry/instance.ts'
import { withValues, type IntendedChange } from '../../../core/routing/impact.ts'
import type { InstanceSpec } from '../../../engine/naming/instance-builder.ts'
import { millis } from '../../../kernel/brand.ts'
import { guardedEndpoint, guardToJson, parseRelease } from './guard.ts'
import { parseCheckEdit, reportCheckUpdate } from './health-checks.ts'

/**
 * Returns the endpoint that registers a persistent instance and reports whether it changed. It can
 * set a check in the same step.
 */
export function persistentInstanceEndpoint(deps: HttpDeps): AnyEndpoint {
  const { naming, guardedChanges, checkTests, limits } = deps
  return guardedEndpoint(deps, {
    route: 'PUT /instance',
    parse: (http) => ({
      ref: parseServiceRef(http.params),
      instance: parseInstance(http.params, limits.metadata, 'persistent'),
      isPending: booleanParam(http.params, 'pending', false),
      isPendingIfChecked: booleanParam(http.params, 'pendingIfChecked', false),
      precondition: parsePrecondition(http.params),
      check: parseCheckEdit(http.params),
      begin: parseRelease(http),
    }),
    access: writesService,
    async handle({ ref, instance, precondition, check, begin, ...flags }, grant) {
      const toSpec = (): InstanceSpec => {
        const isChecked = flags.isPendingIfChecked && checkTests.willCheck(grant, instance)
        const ip = registeredSpelling(naming.find(grant), instance)
        return { ...instance, ip, pending: flags.isPending || isChecked || undefined }
      }
      const result = await guardedChanges.editService(grant, begin('other'), {
        password: secretOf(check?.input?.checker),
        intend(service) {
          const intent = intendRegistration(toSpec())
          precondition({ exists: intent.added.every(({ key }) => service.instances.get(key)) })
          // The check is written first, and would stay if the instance were rejected afterwards.
          if (check !== undefined) naming.checkRegistration(grant, toSpec())
          const editSettings: IntendedChange['editSettings'] =
            check && ((before) => setCheck(before, check.cluster, check.input).settings)
          return { ...intent, editSettings }
        },
        async write(own) {
          // The check goes first, or the default TCP check would end the pending state.
          const update =
            check && (await naming.services.setCheck(own, { ...check, isDryRun: false }))
          const spec = toSpec()
          const options = { check: (exists: boolean) => precondition({ exists }) }
          return { update, spec, outcome: await naming.register(own, spec, options) }
        },
      })
      const { update, spec, outcome } = result.outcome
      if (flags.isPendingIfChecked) await checkTests.whenFirstChecked(grant, spec)
      const key = instanceKey(spec.kind, spec.ip, spec.port, spec.cluster)
      const isDrained = naming.find(grant)?.instances.get(key)?.drain !== undefined
      return jsonReply({
        ...instanceIdentityToJson(ref, spec),
        outcome,
        isDrained: isDrained || undefined,
        changed: outcome !== 'unchanged',
        checkUpdate: update && reportCheckUpdate(deps, grant, check?.cluster, update),
        ...guardToJson(deps, grant, result),
      })
    },
  })
}

/** Describes a registration, which adds the instance or replaces its values. */
function intendRegistration(spec: InstanceSpec): {
  readonly added: readonly Instance[]
  readonly edit: (before: Instance) => Instance
} {
  const { pending, healthy: _healthy, ...values } = spec
  const key = instanceKey(spec.kind, spec.ip, spec.port, spec.cluster)
  const health = pending === true ? PENDING_HEALTH : {}
  return {
    added: [{ ...spec, ...health, key, since: millis(0), drain: undefined }],
    edit: (before) => (before.key === key ? withValues(before, values) : before),
  }
}
