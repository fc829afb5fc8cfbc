import {
  MEMBER_STATES,
  memberObject,
  membersJson,
  type ListedMember,
} from '../../../core/nacos/encode-members.ts'
import { encodeServerState } from '../../../core/nacos/encode-operator.ts'
import { optionalParam, type RequestParams } from '../../../core/nacos/params.ts'
import { ResultError } from '../../../core/nacos/result.ts'
import { assert } from '../../../kernel/assert.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { Action } from '../../../engine/auth/actions.ts'
import { simpleGet, endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { rawJsonReply, resultReply, type HttpReply } from '../messages/send.ts'
import { admin, readsOwnAccount } from '../auth-actions.ts'

/**
 * Returns the sorted addresses that clients should connect to, which are those of all members that
 * are not down.
 */
export function liveMemberAddresses({ cluster }: Pick<HttpDeps, 'cluster'>): readonly string[] {
  const members = cluster.members().filter(({ state }) => state !== 'DOWN')
  return members.map(({ address }) => address).toSorted()
}

type Caller = Pick<Grant<Action>, 'isUnprivileged'>

/**
 * Serializes the server's modes and versions. Cairn's version is hidden from unprivileged callers,
 * because it reveals which bugs the server has.
 */
export function serverStateJson(deps: HttpDeps, { isUnprivileged }: Caller): string {
  const members = deps.cluster.members().length
  const version = isUnprivileged ? undefined : deps.version
  const cairn = { version, isOutnumbered: deps.isOutnumbered() }
  return encodeServerState(deps.selfAddress(), members, deps.accounts.isOpen, cairn)
}

/** Returns the v1 endpoints that report cluster members. */
export function memberEndpointsV1(deps: HttpDeps): readonly AnyEndpoint[] {
  const nodes = endpoint({
    route: 'GET /core/cluster/nodes',
    parse: ({ params }) => optionalParam(params, 'keyword'),
    access: admin,
    handle: (prefix) => envelopeV1(membersJson(membersByPrefix(deps, prefix))),
  })
  return [
    simpleGet(
      '/core/cluster/self',
      (_, grant) => envelopeV1(selfJson(deps, grant)),
      readsOwnAccount,
    ),
    nodes,
    simpleGet(
      '/core/cluster/simple/nodes',
      () => envelopeV1(JSON.stringify(liveMemberAddresses(deps))),
      admin,
    ),
    simpleGet('/core/cluster/health', () => envelopeV1(JSON.stringify(selfOf(deps).state))),
  ]
}

/** Returns the v2 or v3 endpoints that report cluster members. */
export function clusterNodeEndpoints(deps: HttpDeps, path: `/${string}`): readonly AnyEndpoint[] {
  const list = endpoint({
    route: `GET ${path}/list`,
    parse: ({ params }) => ({ begin: optionalParam(params, 'address'), state: parseState(params) }),
    access: admin,
    handle({ begin, state }) {
      const all = membersByPrefix(deps, begin)
      return resultReply(membersJson(state ? all.filter((member) => member.state === state) : all))
    },
  })
  return [
    simpleGet(`${path}/self`, (_, grant) => resultReply(selfJson(deps, grant)), readsOwnAccount),
    simpleGet(`${path}/self/health`, () => resultReply(JSON.stringify(selfOf(deps).state))),
    list,
  ]
}

/**
 * Builds a Nacos v1 `{code, message, data}` success response from `data`, which is already
 * serialized as JSON.
 */
function envelopeV1(data: string): HttpReply {
  return rawJsonReply(`{"code":200,"message":null,"data":${data}}`)
}

function selfOf({ cluster }: HttpDeps): ListedMember {
  const [self] = cluster.members()
  assert(self !== undefined, 'the member list must include this member')
  return self
}

function selfJson(deps: HttpDeps, { isUnprivileged }: Caller): string {
  const self = selfOf(deps)
  return JSON.stringify(memberObject(isUnprivileged ? { ...self, version: '' } : self))
}

/** Returns the members whose address starts with `prefix`. */
function membersByPrefix({ cluster }: HttpDeps, prefix: string): readonly ListedMember[] {
  return cluster.members().filter(({ address }) => address.startsWith(prefix))
}

/** Parses the `state` filter for members. Returns undefined if it is absent. */
function parseState(params: RequestParams): ListedMember['state'] | undefined {
  const text = optionalParam(params, 'state')
  if (text === '') return undefined
  const state = MEMBER_STATES.find((candidate) => candidate === text.toUpperCase())
  if (state === undefined) throw new ResultError(23000, `Illegal state: ${text}`)
  return state
}
