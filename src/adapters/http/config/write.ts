import { BETA } from '../../../core/config/state.ts'
import { booleanParam } from '../../../core/nacos/params.ts'
import {
  parseAuthor,
  parseChannel,
  parseConfigRef,
  parseDetails,
  parsePublication,
} from '../../../core/nacos/parse-config.ts'
import { parseImportMode } from '../../../core/nacos/parse-import.ts'
import type { ConfigStore } from '../../../engine/config/store.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { endpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import { writesConfig } from '../auth-actions.ts'
import type { ConfigApiVersion } from './api-version.ts'
import { parseConfigPrecondition } from '../config-precondition.ts'

export function publishConfigEndpoint(
  configs: ConfigStore,
  path: `/${string}`,
  { dialect, wrap, casFailure }: ConfigApiVersion,
  bytesMax: number,
): AnyEndpoint {
  return endpoint({
    route: `POST ${path}`,
    bytesMax,
    parse(request) {
      const { params } = request
      const headers = {
        betaIps: request.header('betaips'),
        casMd5: request.header('casmd5'),
        isNew: request.header('if-none-match') === '*',
      }
      const config = parseConfigRef(params, dialect)
      const publication = {
        ...parsePublication(params, headers, dialect),
        importMode: parseImportMode(params),
        allowsPlainText: booleanParam(params, 'force', false),
        promotesDetails: booleanParam(params, 'promoteDetails', false),
      }
      const check = parseConfigPrecondition(params, publication.channel)
      return { config, publication, author: parseAuthor(params), check }
    },
    access: writesConfig,
    handle: ({ publication, author, check }, grant) =>
      mapMaybePromise(configs.publish(grant, publication, author, check), (outcome) => {
        return outcome === 'stale' ? casFailure : wrap('true')
      }),
  })
}

/**
 * Returns the endpoint that updates a config's metadata, such as its description, without
 * publishing new content.
 */
export function configMetadataEndpoint(
  configs: ConfigStore,
  path: `/${string}`,
  { dialect, wrap }: ConfigApiVersion,
): AnyEndpoint {
  return endpoint({
    route: `PUT ${path}`,
    parse: ({ params }) => ({
      config: parseConfigRef(params, dialect),
      details: parseDetails(params, dialect),
    }),
    access: writesConfig,
    handle: ({ details }, grant) =>
      mapMaybePromise(configs.updateDetails(grant, details), (outcome) => {
        if (outcome === 'described') return wrap('true')
        throw new CairnError('not_found', 'Config not exist, please publish Config first.')
      }),
  })
}

/**
 * Returns the endpoint that deletes a config or its beta release. It responds `true` even if there
 * was nothing to delete.
 */
export function removeConfigEndpoint(
  configs: ConfigStore,
  path: `/${string}`,
  { dialect, wrap, report }: ConfigApiVersion,
  isBeta: boolean = false,
): AnyEndpoint {
  const done = isBeta ? report('stop beta ok', 'true') : wrap('true')
  return endpoint({
    route: `DELETE ${path}`,
    parse({ params }) {
      const config = parseConfigRef(params, dialect)
      const channel = isBeta ? BETA : parseChannel(params)
      const check = parseConfigPrecondition(params, channel)
      return { config, channel, author: parseAuthor(params), check }
    },
    access: writesConfig,
    handle: ({ channel, author, check }, grant) =>
      mapMaybePromise(configs.remove(grant, channel, author, undefined, check), () => done),
  })
}
