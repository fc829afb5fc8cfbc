import type { AuditRecordJson, AccessRecordJson } from '../../../api/administration.ts'
import type { AuditRecord } from '../../../core/auth/audit-records.ts'
import { REVOCATIONS_MAX } from '../../../core/auth/revocations.ts'
import { booleanParam, optionalParam } from '../../../core/nacos/params.ts'
import { parseNamespaceId, type NamespaceId } from '../../../core/registry/ids.ts'
import type { DatedAccessRecord } from '../../../engine/auth/access-log.ts'
import { apiEndpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import type { ApiRequest } from '../messages/request.ts'
import type { HttpDeps } from '../dependencies.ts'
import { admin } from '../auth-actions.ts'
import { parseListLimit } from './limit-param.ts'
import { EMPTY_JSON_REPLY, jsonReply } from './json-replies.ts'
import { exactly } from './exact-fields.ts'

type AccessEndpointDeps = Pick<
  HttpDeps,
  | 'anonymousLog'
  | 'deniedLog'
  | 'plainClients'
  | 'audit'
  | 'accounts'
  | 'anonymousAccess'
  | 'namespaceAccess'
  | 'sessions'
  | 'clock'
>

/**
 * Returns the endpoints behind `cairn auth`, which control whether authentication is required and
 * list anonymous and denied requests.
 */
export function accessEndpoints({
  anonymousLog,
  deniedLog,
  plainClients,
  audit,
  accounts,
  anonymousAccess,
  namespaceAccess,
  sessions,
  clock,
}: AccessEndpointDeps): readonly AnyEndpoint[] {
  const state = apiEndpoint({
    route: 'GET /access',
    parse: () => undefined,
    access: admin,
    handle: async (_, grant) => {
      const [{ uses, silent }, refused, plain] = await Promise.all([
        anonymousLog.list(grant),
        deniedLog.list(grant),
        plainClients.served.list(grant),
      ])
      return jsonReply({
        now: new Date(clock.wall()).toISOString(),
        open: accounts.isOpen,
        locked: anonymousAccess.isLocked,
        closedNamespaces: anonymousAccess.closedNamespaces ?? null,
        anonymousRoles: anonymousAccess.roles,
        gaps: anonymousAccess.gaps,
        leftoverGrants: namespaceAccess.listLeftovers(grant),
        onlyByAnonymous: uses.map(accessRecordToJson),
        refused: refused.uses.map(accessRecordToJson),
        withoutTls: plain.uses.map(accessRecordToJson),
        silentOnTls: plain.silent,
        silentMembers: silent,
      })
    },
  })
  const close = apiEndpoint({
    route: 'POST /access/close',
    parse: parseOptionalNamespace,
    access: admin,
    handle: (namespace, grant) =>
      mapMaybePromise(anonymousAccess.close(grant, namespace), () => EMPTY_JSON_REPLY),
  })
  const open = apiEndpoint({
    route: 'POST /access/open',
    parse: parseOptionalNamespace,
    access: admin,
    handle: (namespace, grant) =>
      mapMaybePromise(anonymousAccess.open(grant, namespace), () => EMPTY_JSON_REPLY),
  })
  const renewKeys = apiEndpoint({
    route: 'POST /access/renew-keys',
    parse: () => undefined,
    access: admin,
    handle: (_, grant) => mapMaybePromise(sessions.revokeAll(grant), () => EMPTY_JSON_REPLY),
  })
  return [state, close, open, renewKeys, changesEndpoint(audit)]
}

function changesEndpoint(audit: HttpDeps['audit']): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /access/changes',
    parse({ params }) {
      const isRevocations = booleanParam(params, 'revocations', false)
      const max = isRevocations ? REVOCATIONS_MAX : undefined
      return { isRevocations, limit: parseListLimit(params, max, max) }
    },
    access: admin,
    handle: ({ isRevocations, limit }, grant) =>
      mapMaybePromise(isRevocations ? audit.listRevocations(grant) : audit.list(grant), (records) =>
        jsonReply({ changes: records.slice(0, limit).map(changeToJson) }),
      ),
  })
}

function changeToJson({ at, account, address, what, subject }: AuditRecord): AuditRecordJson {
  return { at: new Date(at).toISOString(), account, address, what, subject }
}

/**
 * Serializes an entry of the log of anonymous or denied requests. `namespace` is null if the
 * request concerned the whole server.
 */
function accessRecordToJson({ at, ...record }: DatedAccessRecord): AccessRecordJson {
  return exactly({
    ...record,
    namespace: record.namespace ?? null,
    last: new Date(at).toISOString(),
  })
}

/**
 * Parses the `namespaceId` parameter. An empty value returns undefined, which means all namespaces.
 * To select the default namespace, clients must therefore send `public`.
 */
function parseOptionalNamespace({ params }: ApiRequest): NamespaceId | undefined {
  const id = optionalParam(params, 'namespaceId')
  return id === '' ? undefined : parseNamespaceId(id)
}
