import { existsSync } from 'node:fs'
import { EtcdClient, type EtcdClientOptions } from '../../adapters/etcd/client.ts'
import { SystemClock } from '../../adapters/clock/system-clock.ts'
import { EtcdStore } from '../../adapters/etcd/etcd-store.ts'
import { WriteMonitor } from '../../adapters/etcd/write-monitor.ts'
import { SqliteReplica } from '../../adapters/sqlite/sqlite-replica.ts'
import type { Telemetry } from '../../engine/ports.ts'
import {
  currentCluster,
  readLocalMembers,
  requireMembership,
  type ClusterMember,
} from '../cluster/member-list.ts'
import { managedMember, type MemberSettings } from '../cluster/member-paths.ts'
import { CertificateKeeper } from './cluster-certificates.ts'
import { ClusterCredentials } from './cluster-credentials.ts'
import type { ClusterSection } from '../settings/sections/cluster.ts'
import type { Settings } from '../settings/settings.ts'
import { startMigration } from './standalone-migration.ts'

/** The etcd-backed store that all members share, with this member's local replica. */
export interface SharedStore extends AsyncDisposable {
  readonly store: EtcdStore
  readonly client: EtcdClient
  readonly writeMonitor: WriteMonitor
  readonly replica: SqliteReplica
  readonly credentials: ClusterCredentials
  /** The etcd addresses and credentials in use. */
  access(): EtcdClientOptions
  /** The `[cluster]` settings, with the current members and their etcd URLs. */
  cluster(): ClusterSection
  /** Replaces the member list. `reload` applies it. */
  setMembers(members: readonly ClusterMember[]): void
  /** Reloads the etcd endpoints, certificates and password. */
  reload(settings?: Settings): void
}

export interface StoreFile {
  readonly path: string
  readonly onLoss: (message: string) => void
}

export async function openSharedStore(
  initial: Settings,
  files: Readonly<Record<'replica' | 'standalone', StoreFile>>,
  telemetry: Pick<Telemetry, 'event'>,
  onFull: (isFull: boolean) => void,
): Promise<SharedStore> {
  let settings = initial
  let members = readLocalMembers(settings)
  requireMembership(settings)
  if (managedMember(settings) !== undefined)
    await new CertificateKeeper(settings, telemetry).renew()
  const cluster = (): ClusterSection => currentCluster(settings, members)
  const credentials = new ClusterCredentials(settings, telemetry)
  let access = accessOf({ ...settings, cluster: cluster() }, credentials)
  const client = new EtcdClient(access)
  const replica = await SqliteReplica.open(files.replica.path, onFull, files.replica.onLoss)
  const migration = existsSync(files.standalone.path)
    ? await startMigration(files.standalone, { settings, client, replica, telemetry })
    : undefined
  const clock = new SystemClock()
  const writeMonitor = new WriteMonitor(client, clock, settings.server.name)
  const store = await EtcdStore.open({
    client,
    replica,
    clock,
    writeMonitor,
    member: settings.server.name,
    telemetry,
    after: migration?.done,
  })
  // A stall outlasts a restart of this server.
  writeMonitor.probe()
  return {
    store,
    writeMonitor,
    client,
    replica,
    credentials,
    cluster,
    access: () => access,
    setMembers: (next) => void (members = next),
    reload(next = settings) {
      // Leaving etcd needs a restart, which the reloader logs.
      if (next.cluster.etcd.length === 0) return
      settings = { ...initial, cluster: next.cluster }
      credentials.reload(next.cluster)
      access = accessOf({ ...settings, cluster: cluster() }, credentials)
      client.reconfigure(access)
    },
    [Symbol.asyncDispose]: async () => {
      migration?.stop()
      writeMonitor[Symbol.dispose]()
      store[Symbol.dispose]()
      await replica[Symbol.asyncDispose]()
    },
  }
}

/** Returns the etcd endpoints and credentials, with the local etcd listed first. */
function accessOf(
  { server, cluster }: MemberSettings,
  { tls, login }: ClusterCredentials,
): EtcdClientOptions {
  const localHost = cluster.members.find(({ name }) => name === server.name)?.host
  const isLocal = (url: string): boolean => {
    return URL.parse(url)?.hostname.replace(/^\[(.*)\]$/, '$1') === localHost
  }
  const { etcd: urls } = cluster
  const ordered = [...urls.filter(isLocal), ...urls.filter((url) => !isLocal(url))]
  return { tls, ...login, urls: ordered, ownUrl: urls.find(isLocal) }
}
