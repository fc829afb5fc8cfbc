import type { EtcdStatus } from '../../core/cluster/raft-status.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { EtcdCallOptions, EtcdChannel } from './channel.ts'
import { STORE_KEY } from './keys.ts'
import { MEMBER_STATUS } from './proto/cluster.ts'
import { RANGE } from './proto/kv.ts'

/** What a successful read shows of an etcd: it follows some leader. No member has this ID. */
const FOLLOWS_A_LEADER: EtcdStatus = {
  leader: 'unknown',
  term: 0,
  index: 0,
  applied: 0,
  version: '',
  fileBytes: 0,
  usedBytes: 0,
  isFull: false,
}

/**
 * Asks an etcd for its status. Some releases of 3.4, 3.5 and 3.6 allow that only to the role
 * `root`. A read within Cairn's prefix then stands in for it, because it needs a leader.
 */
export async function readMemberStatus(
  channel: EtcdChannel,
  options: EtcdCallOptions,
): Promise<EtcdStatus> {
  try {
    const bytes = await channel.call(MEMBER_STATUS.path, MEMBER_STATUS.encode(), options)
    return MEMBER_STATUS.decode(bytes)
  } catch (error) {
    if (!(error instanceof CairnError) || error.code !== 'permission_denied') throw error
    await channel.call(RANGE.path, RANGE.encode({ from: STORE_KEY }), {
      ...options,
      isLocal: false,
    })
    return FOLLOWS_A_LEADER
  }
}
