import type { EtcdClientOptions } from '../../adapters/etcd/client.ts'
import type { RaftMember } from '../../core/cluster/raft-status.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { CairnError } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import type { Settings } from '../settings/settings.ts'
import type { RaftStatusReader } from './raft-status.ts'

const PERIOD_MS = millis(5_000)

export interface LearnerOptions {
  readonly settings: Pick<Settings, 'server' | 'cluster'>
  readonly raft: Pick<RaftStatusReader, 'read' | 'access'>
  readonly clock: Pick<EngineClock, 'every'>
  readonly telemetry: Pick<Telemetry, 'event'>
}

/**
 * Periodically tries to promote the local etcd from learner to voter until it succeeds. New members
 * join as learners so that one that never starts cannot affect the quorum.
 */
export function promoteLearner({ settings, raft, clock, telemetry }: LearnerOptions): Disposable {
  const { server, cluster } = settings
  const tasks = new DisposableStack()
  if (cluster.etcd.length === 0) return tasks
  const poll = async (): Promise<void> => {
    const self = (await raft.read()).members.find(({ name }) => name === server.name)
    if (self === undefined || self.role === 'unreachable') return
    if (self.role === 'learner' && !(await promote(self, raft.access()))) return
    if (self.role === 'learner')
      telemetry.event('info', 'etcd_member_promoted', { member: self.name })
    tasks.dispose()
  }
  tasks.use(clock.every(PERIOD_MS, () => void poll()))
  return tasks
}

/**
 * Promotes a non-voting etcd member (a learner) to a voting member. Returns false without access
 * to etcd, or if the call fails, as it does without a quorum or until the learner has caught up.
 */
async function promote(self: RaftMember, access: EtcdClientOptions | undefined): Promise<boolean> {
  if (access === undefined) return false
  const { EtcdClient } = await import('../../adapters/etcd/client.ts')
  const { MEMBER_PROMOTE } = await import('../../adapters/etcd/proto/cluster.ts')
  using client = new EtcdClient(access)
  try {
    await client.call(MEMBER_PROMOTE, self.id)
    return true
  } catch (error) {
    if (error instanceof CairnError) return false
    throw error
  }
}
