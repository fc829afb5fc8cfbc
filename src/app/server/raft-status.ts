import type { EtcdClientOptions } from '../../adapters/etcd/client.ts'
import type { QuotaCache } from '../../adapters/etcd/quota.ts'
import { standaloneRaftView, buildRaftView, type RaftView } from '../../core/cluster/raft-status.ts'
import type { EngineClock } from '../../engine/ports.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Settings } from '../settings/settings.ts'

/** How long the Raft status is cached, because reading it queries every etcd member. */
const CACHE_TTL_MS = 1_000

/** Reads and briefly caches the Raft status of the cluster's etcd members. */
export class RaftStatusReader {
  /** The etcd addresses and credentials in use; undefined on a standalone server. */
  readonly access: () => EtcdClientOptions | undefined
  readonly #settings: Pick<Settings, 'server' | 'cluster'>
  readonly #clock: Pick<EngineClock, 'now'>
  #last: Promise<RaftView> | undefined
  #fetchedAt = 0
  #quotas: QuotaCache | undefined

  constructor(
    settings: Pick<Settings, 'server' | 'cluster'>,
    clock: Pick<EngineClock, 'now'>,
    access: () => EtcdClientOptions | undefined,
  ) {
    this.access = access
    this.#settings = settings
    this.#clock = clock
  }

  read(): Promise<RaftView> {
    const now = this.#clock.now()
    if (this.#last === undefined || now - this.#fetchedAt >= CACHE_TTL_MS) {
      this.#fetchedAt = now
      this.#last = this.#fetch()
    }
    return this.#last
  }

  async #fetch(): Promise<RaftView> {
    const { server, cluster } = this.#settings
    const access = this.access()
    if (access === undefined) return standaloneRaftView(server.name)
    const { readRaftStatus } = await import('../../adapters/etcd/raft-status.ts')
    const quota = await import('../../adapters/etcd/quota.ts')
    this.#quotas ??= new quota.QuotaCache()
    try {
      return buildRaftView(await readRaftStatus(access, this.#quotas))
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      // No etcd responds, not even the local one, so list the members from the settings.
      return buildRaftView(
        cluster.members.map(({ name, host }) => {
          return { id: '', name, host, isLearner: false, status: undefined }
        }),
      )
    }
  }
}
