import type { NamespaceJson } from '../../../api/administration.ts'
import { optionalParam, booleanParam } from '../../../core/nacos/params.ts'
import { parseTenant } from '../../../core/nacos/parse-config.ts'
import { namespaceNotFound } from '../../../core/registry/not-found.ts'
import { apiEndpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { admin } from '../auth-actions.ts'
import { parsePrecondition } from '../precondition.ts'
import { jsonReply } from './json-replies.ts'
import { guardedEndpoint, guardToJson, parseGuardOptions } from './guard.ts'

/**
 * Returns the endpoint that lists all namespaces with services. Nacos' API lists only namespaces
 * that were explicitly created.
 */
export function namespacesEndpoint({ catalog }: Pick<HttpDeps, 'catalog'>): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /namespaces',
    parse: () => undefined,
    access: admin,
    handle: (_, grant) => {
      const rows = [...catalog.serviceCounts(grant)].filter(([, services]) => services > 0)
      return jsonReply(
        rows.map(([namespace, services]): NamespaceJson => ({ namespace, services })),
      )
    },
  })
}

/**
 * Returns the endpoint that sets whether a namespace rejects config content that is invalid for its
 * type.
 */
export function strictModeEndpoint({ namespaces }: Pick<HttpDeps, 'namespaces'>): AnyEndpoint {
  return apiEndpoint({
    route: 'PUT /namespace/strict',
    parse: ({ params }) => ({
      id: parseTenant(optionalParam(params, 'namespaceId')),
      isStrict: booleanParam(params, 'value', true),
    }),
    access: admin,
    handle: ({ id, isStrict }, grant) =>
      mapMaybePromise(namespaces.setRules(grant, id, { isStrict }), (outcome) => {
        if (outcome === 'updated') return jsonReply({ namespace: id, strict: isStrict })
        throw namespaceNotFound(id)
      }),
  })
}

/** Returns the endpoint that sets or removes the label that stands for a namespace in DNS names. */
export function aliasEndpoint(deps: HttpDeps): AnyEndpoint {
  return guardedEndpoint(deps, {
    route: 'PUT /namespace/alias',
    parse: ({ params }) => ({
      id: parseTenant(optionalParam(params, 'namespaceId')),
      alias: optionalParam(params, 'alias').toLowerCase(),
      check: parsePrecondition(params),
      options: parseGuardOptions(params),
    }),
    access: admin,
    async handle({ id, alias, check, options }, grant) {
      const result = await deps.guardedChanges.setNamespaceAlias(grant, options, {
        id,
        alias: alias || undefined,
        check: (before = '') => check({ alias: before }),
      })
      if (result.outcome === 'not_found') throw namespaceNotFound(id)
      await deps.whenDnsSettingsApplied()
      const changed = result.outcome === 'updated'
      return jsonReply({ namespace: id, alias, changed, ...guardToJson(deps, grant, result) })
    },
  })
}
