import { jsonString } from '../../../core/nacos/json.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import { rawJsonReply, errorResultReply, resultReply, type HttpReply } from '../messages/send.ts'
import { requiredFormOrJson } from '../form-or-json.ts'
import { admin } from '../auth-actions.ts'

/** The success and "not supported" responses of one version of the Nacos API. */
interface OpsReplies {
  readonly success: HttpReply
  readonly unsupported: (reason: string) => HttpReply
}

/**
 * Success and "not supported" responses in the Nacos v1 `{code, message, data}` format. The v2 Raft
 * command endpoint uses this format too.
 */
export const REST_REPLIES: OpsReplies = {
  success: rawJsonReply('{"code":200,"message":null,"data":null}'),
  unsupported: (reason) => rawJsonReply(`{"code":500,"message":${jsonString(reason)},"data":null}`),
}

/**
 * Success and "not supported" responses in the Nacos v2 and v3 result format. "Not supported" uses
 * the error that Nacos 3 returns for a disabled feature.
 */
export const RESULT_REPLIES: OpsReplies = {
  success: resultReply('true'),
  unsupported: (reason) => errorResultReply(501, 40001, reason),
}

const MEMBERSHIP_HINT = 'use `cairn cluster token` or `cairn cluster remove` to change members'

/** Maps each Nacos Raft command to a hint about its equivalent in Cairn. */
const ALTERNATIVES: ReadonlyMap<string, string> = new Map([
  ['transferLeader', 'use `etcdctl move-leader` to transfer leadership'],
  ['doSnapshot', 'snapshots are created automatically'],
  ['resetRaftCluster', MEMBERSHIP_HINT],
  // The misspelling matches Nacos.
  ['restRaftCluster', MEMBERSHIP_HINT],
  ['removePeer', MEMBERSHIP_HINT],
  ['removePeers', MEMBERSHIP_HINT],
  ['changePeers', MEMBERSHIP_HINT],
  ['resetPeers', 'use `cairn cluster rescue` to recover from a loss of quorum'],
])

/**
 * Returns the endpoint for Nacos' manual Raft commands. It rejects every command and names the
 * alternative.
 */
export function raftEndpoint(base: `/${string}`, { unsupported }: OpsReplies): AnyEndpoint {
  return endpoint({
    route: `POST ${base}/raft`,
    parse(request) {
      requiredFormOrJson(request, 'value')
      return requiredFormOrJson(request, 'command')
    },
    access: admin,
    handle(command) {
      const hint = ALTERNATIVES.get(command)
      return unsupported(
        hint
          ? `this command is not supported, because Raft runs in etcd: ${hint}`
          : `Not support command : ${command}`,
      )
    },
  })
}

/**
 * Returns the endpoint that switches Nacos' member lookup mode. Only `file` is accepted, because
 * Cairn's member list comes from its settings.
 */
export function lookupEndpoint(
  route: AnyEndpoint['route'],
  { success, unsupported }: OpsReplies,
): AnyEndpoint {
  return endpoint({
    route,
    parse: (request) => requiredFormOrJson(request, 'type'),
    access: admin,
    handle(type) {
      return type === 'file'
        ? success
        : unsupported('the member list always comes from `cairn cluster` or cluster.members')
    },
  })
}
