import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { admin } from '../auth-actions.ts'
import { jsonReply } from './json-replies.ts'

/** An empty string, list or table. */
const EMPTY_TOML = /^(?:""|\[\s*\]|\{\s*\})$/

/**
 * Returns the endpoint that lists the settings this server has loaded, as `cairn settings` prints
 * them. Secret values are omitted.
 */
export function settingsEndpoint(deps: Pick<HttpDeps, 'settings'>): AnyEndpoint {
  const rows = () =>
    deps.settings().map(({ key, formatted, isSecret, origin, needsRestart }) => {
      return {
        name: key,
        value: isSecret ? null : formatted,
        from: origin,
        isUnset: (isSecret && EMPTY_TOML.test(formatted)) || undefined,
        needsRestart,
      }
    })
  return apiEndpoint({
    route: 'GET /settings',
    parse: () => undefined,
    access: admin,
    handle: (_input) => jsonReply({ settings: rows() }),
  })
}

/** Returns the endpoint behind `cairn cluster sync`. */
export function sharedSettingsEndpoint(deps: Pick<HttpDeps, 'sharedSettings'>): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /cluster/shared-settings',
    parse: ({ params }) => params.get('name') ?? '',
    access: admin,
    async handle(member, grant) {
      const packed = await deps.sharedSettings.fetch(grant, member)
      return jsonReply({ packed })
    },
  })
}
