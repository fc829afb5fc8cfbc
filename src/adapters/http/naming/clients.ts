import { slicePage, type PageQuery } from '../../../core/config/search.ts'
import {
  clientJson,
  publicationJson,
  publisherJson,
  subscriberJson,
  subscriberEncoder,
  subscriptionJson,
} from '../../../core/nacos/encode-client.ts'
import { encodeResponsible } from '../../../core/nacos/encode-operator.ts'
import { optionalParam, requiredParam } from '../../../core/nacos/params.ts'
import { parseKind } from '../../../core/nacos/parse-instance.ts'
import { withoutClosed } from '../../../core/registry/instance.ts'
import { parsePageParams } from '../../../core/nacos/parse-search.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import * as texts from '../../../core/nacos/error-messages.ts'
import type { ClientDetails } from '../../../engine/naming/catalog.ts'
import { simpleGet, endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { errorResultReply, resultReply, type HttpReply } from '../messages/send.ts'
import { admin, readsService } from '../auth-actions.ts'
import { isSameHost } from '../../../kernel/address.ts'
import { encodeRows } from '../../../core/nacos/encode-rows.ts'

/** Maximum number of clients in one response. */
const CLIENTS_MAX = 5_000

/** Returns the endpoints that list clients with their registrations and subscriptions. */
export function namingClientEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const { catalog } = deps
  const list = endpoint({
    route: 'GET /client/list',
    parse: () => undefined,
    access: admin,
    handle: (_input, grant) => resultReply(JSON.stringify(catalog.clients(grant, CLIENTS_MAX))),
  })
  return [
    list,
    clientEndpoint(deps, '/client', (id, { client, published }) =>
      clientJson(id, client, published),
    ),
    clientEndpoint(deps, '/client/publish/list', (_id, { published }) => {
      return jsonArray(published, publicationJson)
    }),
    clientEndpoint(deps, '/client/subscribe/list', (_id, { subscribed }) => {
      return jsonArray(subscribed, subscriptionJson)
    }),
    publishersEndpoint(deps),
    subscribersEndpoint(deps),
    simpleGet('/client/distro', () => resultReply(encodeResponsible(deps.selfAddress()))),
  ]
}

function clientEndpoint(
  { catalog }: HttpDeps,
  path: `/${string}`,
  encode: (clientId: string, info: ClientDetails) => string,
): AnyEndpoint {
  return endpoint({
    route: `GET ${path}`,
    parse: ({ params }) => requiredParam(params, 'clientId'),
    access: admin,
    handle(clientId, grant) {
      const info = catalog.client(grant, clientId)
      const isKnown = info.client !== undefined || info.published.length > 0
      return isKnown ? resultReply(encode(clientId, info)) : clientNotFound(clientId)
    },
  })
}

function publishersEndpoint({ naming }: HttpDeps): AnyEndpoint {
  return endpoint({
    route: 'GET /client/service/publisher/list',
    parse: ({ params }) => ({
      ref: parseServiceRef(params),
      kind: parseKind(optionalParam(params, 'ephemeral')),
      ip: optionalParam(params, 'ip'),
      port: optionalParam(params, 'port'),
    }),
    access: readsService,
    handle({ kind, ip, port }, grant) {
      const all = withoutClosed(naming.find(grant)?.instances.list ?? [])
      const matches = all.filter((instance) => {
        const isMatch =
          (ip === '' || isSameHost(instance.ip, ip)) &&
          (port === '' || String(instance.port) === port)
        return instance.kind === kind && isMatch
      })
      return resultReply(jsonArray(matches, publisherJson))
    },
  })
}

function subscribersEndpoint({ catalog }: HttpDeps): AnyEndpoint {
  return endpoint({
    route: 'GET /client/service/subscriber/list',
    parse: ({ params }) => ({ ref: parseServiceRef(params) }),
    access: readsService,
    handle: (_input, grant) => resultReply(jsonArray(catalog.subscribers(grant), subscriberJson)),
  })
}

/** Returns the v1 or v3 endpoint that lists one page of a service's subscribers. */
export function subscriberPageEndpoint(
  { catalog }: HttpDeps,
  wrap: (total: number, page: PageQuery, items: readonly string[]) => HttpReply,
): AnyEndpoint {
  return endpoint({
    route: 'GET /service/subscribers',
    parse: ({ params }) => ({ ref: parseServiceRef(params), page: parsePageParams(params, 500) }),
    access: readsService,
    handle({ ref, page }, grant) {
      const { total, items } = slicePage(catalog.subscribers(grant), page)
      return wrap(total, page, encodeRows(items, subscriberEncoder(ref)))
    },
  })
}

function jsonArray<T>(items: readonly T[], encode: (item: T) => string): string {
  return `[${encodeRows(items, encode).join(',')}]`
}

function clientNotFound(clientId: string): HttpReply {
  return errorResultReply(404, 20004, texts.clientMissing(clientId))
}
