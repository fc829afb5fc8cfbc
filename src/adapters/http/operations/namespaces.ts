import { parseImportMode } from '../../../core/nacos/parse-import.ts'
import {
  checkImport,
  digestNamespace,
  revertsNamespace,
} from '../../../core/registry/import-marks.ts'
import {
  namespaceJson,
  namespacesJson,
  type NamespaceDialect,
} from '../../../core/nacos/encode-namespace.ts'
import {
  paramOrAlias,
  optionalParam,
  parseFlag,
  type RequestParams,
} from '../../../core/nacos/params.ts'
import type { NewNamespace } from '../../../core/registry/namespaces.ts'
import { parseNamespaceUpdate, parseNewNamespace } from '../../../core/nacos/parse-namespace.ts'
import type { ResultCode } from '../../../core/nacos/result.ts'
import { parseNamespaceId, type NamespaceId } from '../../../core/registry/ids.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { ListNamespaces } from '../../../engine/auth/actions.ts'
import type { Capacity } from '../../../engine/config/quota.ts'
import { endpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { ApiRequest } from '../messages/request.ts'
import {
  rawJsonReply,
  errorResultReply,
  resultReply,
  textReply,
  type HttpReply,
} from '../messages/send.ts'
import { admin, listsNamespaces } from '../auth-actions.ts'
import { parsePrecondition } from '../precondition.ts'

type NamespaceDeps = Pick<HttpDeps, 'namespaces' | 'configs'>

/**
 * Returns the v1 namespace endpoints. Writes respond `true` or `false`, and fail only on invalid
 * input.
 */
export function namespaceEndpointsV1(
  deps: NamespaceDeps,
  path: `/${string}`,
): readonly AnyEndpoint[] {
  const writes = writeEndpoints(deps, path, {
    wrap: rawJsonReply,
    exists: () => rawJsonReply('false'),
    parse: parseIdV1,
  })
  return [...writes, readEndpointV1(deps, path)]
}

/**
 * Returns the v2 or v3 namespace endpoints. `existsCode` is the error code for a duplicate
 * namespace ID.
 */
export function namespaceEndpoints(
  deps: NamespaceDeps,
  path: `/${string}`,
  dialect: NamespaceDialect,
  existsCode: ResultCode,
): readonly AnyEndpoint[] {
  const duplicate = (id: NamespaceId | undefined): HttpReply =>
    errorResultReply(400, existsCode, `namespaceId [${id}] already exist.`)
  const writes = writeEndpoints(deps, path, {
    wrap: resultReply,
    exists: duplicate,
    parse: parseId,
  })
  return [...writes, ...readEndpoints(deps, path, dialect)]
}

interface NamespaceApiVersion {
  /** Builds a success response from `data`, which is already serialized as JSON. */
  readonly wrap: (data: string) => HttpReply
  /** Builds the response to creating a namespace whose ID already exists. */
  readonly exists: (id: NamespaceId | undefined) => HttpReply
  readonly parse: (request: ApiRequest) => NamespaceId
}

/** Marks the name and description as imported, if `cairn import nacos` sends them. */
function withImportDigest<Input extends NewNamespace>(input: Input, params: RequestParams): Input {
  if (parseImportMode(params) === undefined) return input
  return { ...input, importDigest: digestNamespace(input) }
}

function writeEndpoints(
  { namespaces }: NamespaceDeps,
  path: `/${string}`,
  { wrap, exists, parse }: NamespaceApiVersion,
): readonly AnyEndpoint[] {
  const done = wrap('true')
  const create = endpoint({
    route: `POST ${path}`,
    parse: ({ params }) => withImportDigest(parseNewNamespace(params), params),
    access: admin,
    handle: (input, grant) =>
      mapMaybePromise(namespaces.create(grant, input), (outcome) => {
        return outcome === 'created' ? done : exists(input.id)
      }),
  })
  // Nacos also responds `true` for an unknown namespace.
  const update = endpoint({
    route: `PUT ${path}`,
    parse: ({ params }) => ({
      input: withImportDigest(parseNamespaceUpdate(params), params),
      importMode: parseImportMode(params),
      check: parsePrecondition(params),
    }),
    access: admin,
    handle({ input, importMode, check }, grant) {
      const outcome = namespaces.update(grant, input, (before) => {
        check(before && { ...before })
        checkImport(importMode, before !== undefined && revertsNamespace(before, input))
      })
      return mapMaybePromise(outcome, () => done)
    },
  })
  const remove = endpoint({
    route: `DELETE ${path}`,
    parse,
    access: admin,
    handle: (id, grant) => mapMaybePromise(namespaces.remove(grant, id), () => done),
  })
  return [create, update, remove]
}

function readEndpoints(
  { namespaces, configs }: NamespaceDeps,
  path: `/${string}`,
  dialect: NamespaceDialect,
): readonly AnyEndpoint[] {
  const capacityOf =
    (grant: Grant<ListNamespaces>) =>
    (id: NamespaceId): Capacity =>
      configs.capacity(grant, id)
  const list = endpoint({
    route: `GET ${path}/list`,
    parse: () => undefined,
    access: listsNamespaces,
    handle: (_input, grant) =>
      resultReply(namespacesJson(namespaces.list(grant), dialect, capacityOf(grant))),
  })
  const get = endpoint({
    route: `GET ${path}`,
    parse: parseId,
    access: listsNamespaces,
    handle(id, grant) {
      const info = namespaces.find(grant, id)
      return info === undefined
        ? notFound(id)
        : resultReply(namespaceJson(info, dialect, capacityOf(grant)))
    },
  })
  const check = endpoint({
    route: `GET ${path}/check`,
    parse: parseId,
    access: listsNamespaces,
    // The result is the number of matching namespaces.
    handle: (id, grant) => resultReply(namespaces.find(grant, id) === undefined ? '0' : '1'),
  })
  return dialect === 'v3' ? [list, get, check] : [list, get]
}

function parseIdV1({ params }: ApiRequest): NamespaceId {
  return parseNamespaceId(optionalParam(params, 'namespaceId'))
}

function parseId({ params }: ApiRequest): NamespaceId {
  return parseNamespaceId(paramOrAlias(params, 'namespaceId', 'customNamespaceId'))
}

function notFound(id: NamespaceId): HttpReply {
  return errorResultReply(404, 22001, `namespaceId [ ${id} ] not exist`)
}

/**
 * Returns the v1 GET endpoint, which lists all namespaces, reads one or checks that one exists,
 * depending on the parameters.
 */
function readEndpointV1({ namespaces, configs }: NamespaceDeps, path: `/${string}`): AnyEndpoint {
  return endpoint({
    route: `GET ${path}`,
    parse: ({ params }) => parseQuery(params),
    access: listsNamespaces,
    handle({ kind, id }, grant) {
      const capacityOf = (namespace: NamespaceId): Capacity => configs.capacity(grant, namespace)
      if (kind === 'all') {
        const data = namespacesJson(namespaces.list(grant), 'v1', capacityOf)
        return rawJsonReply(`{"code":200,"message":null,"data":${data}}`)
      }
      const info = namespaces.find(grant, id)
      if (kind === 'exists') return rawJsonReply(`${info !== undefined}`)
      if (info === undefined) return textReply(`caused: namespaceId [ ${id} ] not exist;`, 500)
      return rawJsonReply(namespaceJson(info, 'v1', capacityOf))
    },
  })
}

interface NamespaceQuery {
  readonly kind: 'all' | 'one' | 'exists'
  readonly id: NamespaceId
}

function parseQuery(params: RequestParams): NamespaceQuery {
  if (parseFlag(optionalParam(params, 'checkNamespaceIdExist'), false)) {
    return { kind: 'exists', id: parseNamespaceId(optionalParam(params, 'customNamespaceId')) }
  }
  const kind = optionalParam(params, 'show') === 'all' ? 'one' : 'all'
  return { kind, id: parseNamespaceId(optionalParam(params, 'namespaceId')) }
}
