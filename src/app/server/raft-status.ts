import { once } from 'node:events'
import { connect } from 'node:net'
import type { EtcdClientOptions } from '../../adapters/etcd/client.ts'
import type { QuotaCache } from '../../adapters/etcd/quota.ts'
import {
  type EtcdMemberStatus,
  standaloneRaftView,
  buildRaftView,
  type RaftView,
} from '../../core/cluster/raft-status.ts'
import type { EngineClock } from '../../engine/ports.ts'
import { ignore, CairnError } from '../../kernel/errors.ts'
import type { Settings } from '../settings/settings.ts'
import { readLocalMembers, type ClusterMember } from '../cluster/member-list.ts'
import { isSameHost } from '../../kernel/address.ts'

/** How long the Raft status is cached, because reading it queries every etcd member. */
const CACHE_TTL_MS = 1_000
/** The status has already waited for etcd, and a failed connection changes only the wording. */
const CONNECT_MS = 250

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
    const { server } = this.#settings
    const access = this.access()
    if (access === undefined) return standaloneRaftView(server.name)
    const { readRaftStatus } = await import('../../adapters/etcd/raft-status.ts')
    const quota = await import('../../adapters/etcd/quota.ts')
    this.#quotas ??= new quota.QuotaCache()
    try {
      return buildRaftView(await readRaftStatus(access, this.#quotas))
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      return buildRaftView(await listSilentMembers(this.#settings, access.urls))
    }
  }
}

/** Lists the members and witnesses that this host knows, for the case that no etcd responds. */
function listSilentMembers(
  settings: Pick<Settings, 'server' | 'cluster'>,
  urls: readonly string[],
): Promise<readonly EtcdMemberStatus[]> {
  const members: readonly Omit<ClusterMember, 'isWitness'>[] =
    readLocalMembers(settings) ?? settings.cluster.members
  return Promise.all(
    members.map(async ({ name, host, joiningSince }) => {
      const url = urls
        .map((each) => new URL(each))
        .find(({ hostname }) => isSameHost(hostname, host))
      const isListening = url !== undefined && (await acceptsConnections(host, Number(url.port)))
      return {
        id: '',
        name,
        host,
        isLearner: joiningSince !== undefined,
        status: undefined,
        isListening,
      }
    }),
  )
}

async function acceptsConnections(host: string, port: number): Promise<boolean> {
  const socket = connect(port, host).on('error', ignore)
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_MS) })
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}
