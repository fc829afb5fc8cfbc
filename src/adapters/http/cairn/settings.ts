import type { SettingsResponse } from '../../../api/administration.ts'
import { simpleGet, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { admin } from '../auth-actions.ts'
import { jsonReply } from './json-replies.ts'

/**
 * Returns the endpoint that lists the settings this server has loaded, as `cairn settings` prints
 * them. Secret values are omitted.
 */
export function settingsEndpoint(deps: Pick<HttpDeps, 'settings'>): AnyEndpoint {
  const rows = () =>
    deps.settings.map(({ key, currentKey, formatted, isSecret, origin }) => {
      return {
        name: key,
        currentName: currentKey,
        value: isSecret ? null : formatted,
        from: origin,
      }
    })
  return simpleGet(
    '/settings',
    () => jsonReply({ settings: rows() } satisfies SettingsResponse),
    admin,
  )
}
