import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { resolve } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { readFileSync } from '../../../adapters/files/owner-fs.ts'
import { EtcdClient, type EtcdClientOptions } from '../../../adapters/etcd/client.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { commonNameOf, readIdentity, readIfPresent } from '../../cluster/member-certificates.ts'
import {
  currentCluster,
  memberHints,
  requireMembership,
  type MemberHints,
} from '../../cluster/member-list.ts'
import { managedMember, memberPaths, type MemberPaths } from '../../cluster/member-paths.ts'
import { askMember } from '../../cluster/member-requests.ts'
import { MemberStore } from '../../cluster/member-store.ts'
import type { MemberSetting } from '../../settings/sections/cluster.ts'
import type { Settings } from '../../settings/settings.ts'
import type { LocalSettings } from '../command-types.ts'
import { advertisedClientUrl } from './etcd-yaml.ts'
import { etcdFile, type LocalInstall, type SettingsChanges } from './join.ts'

const RETRY_DELAY_MS = 500
/** Longer than an election, and than the 5 s for which etcd refuses a change after another. */
const RETRY_MS = 20_000
/** How long a command waits for a server, which may have to copy gigabytes first. */
export const START_MS = 600_000
/** After this time, a command says what it is waiting for. */
const SILENT_MS = 10_000

/** The host on which a `cairn cluster` command runs. */
export interface ClusterHost {
  readonly local: LocalSettings
  readonly settings: Settings
  readonly home: LocalInstall
  readonly paths: MemberPaths
  /** Prints one line for the operator. */
  readonly print: (line: string) => void
}

export function describeHost(local: LocalSettings, print: ClusterHost['print']): ClusterHost {
  const { settings, rows, file } = local
  if (file === undefined) {
    const message =
      '/etc/cairn/cairn.toml does not exist: install Cairn first, or use --config FILE'
    throw new CairnError('not_found', message)
  }
  const { dataDir, listen } = settings.server
  const addresses = Object.values(networkInterfaces()).flatMap((entries) => entries ?? [])
  const home = {
    file: resolve(file),
    dataDir: resolve(dataDir),
    listen,
    rows,
    addresses: addresses.map(({ address }) => address),
  }
  return { local, settings, home, paths: memberPaths(home.dataDir), print }
}

export function printChanges(
  { home, print }: ClusterHost,
  { name }: { readonly name: string },
  { files, changes }: SettingsChanges,
): void {
  if (changes.length === 0) print(`This host is member ${name}.`)
  else print(`This host is member ${name}. Changed in ${files.join(' and ') || home.file}:`)
  for (const change of changes) print(`  ${change}`)
}

/** Returns the name in this host's certificate. A witness has its name in no setting. */
export function ownName({ paths }: Pick<ClusterHost, 'paths'>): string {
  return commonNameOf(new X509Certificate(readFileSync(paths.cert, 'utf8')))
}

/** A command's connection to the cluster's etcd. */
export interface ClusterConnection extends Disposable {
  readonly access: EtcdClientOptions
  readonly client: EtcdClient
  readonly store: MemberStore
}

/** Connects to the etcd that `cairn cluster` set up. Throws `not_found` if there is none. */
export function connect(host: ClusterHost): ClusterConnection {
  const { settings, home, paths } = host
  if (managedMember(settings) !== undefined) {
    requireMembership(settings)
    return connectTo(paths, currentCluster(settings).etcd, memberHints(settings))
  }
  if (settings.cluster.etcd.length > 0) {
    const advice = 'change its members with etcdctl, and cluster.members on each server'
    throw new CairnError('not_found', `this server uses an etcd of your own: ${advice}`)
  }
  const witnessUrl = advertisedClientUrl(readIfPresent(etcdFile(home)) ?? '')
  if (witnessUrl !== undefined && existsSync(paths.etcd)) return connectTo(paths, [witnessUrl])
  const message = 'this server is not in a cluster: create one with `cairn cluster init`'
  throw new CairnError('not_found', message)
}

export function connectTo(
  paths: MemberPaths,
  urls: readonly string[],
  hints: MemberHints = { members: [], etcd: urls },
): ClusterConnection {
  const access = { urls, tls: readIdentity(paths), user: '', password: '' }
  const client = new EtcdClient(access)
  const store = new MemberStore(client, () => access, hints)
  return { access, client, store, [Symbol.dispose]: () => client[Symbol.dispose]() }
}

/**
 * Repeats `attempt` while it throws `unavailable` or `timeout`, for at most `forMs`. If that takes
 * long, prints each new reason.
 */
export async function retry<T>(
  { print }: Pick<ClusterHost, 'print'>,
  attempt: () => Promise<T>,
  forMs: number = RETRY_MS,
): Promise<T> {
  const startedAt = performance.now()
  const printed = new Set<string>()
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      const elapsed = performance.now() - startedAt
      if (!(error instanceof CairnError) || elapsed > forMs) throw error
      if (error.code !== 'unavailable' && error.code !== 'timeout') throw error
      if (elapsed > SILENT_MS && !printed.has(error.message)) {
        printed.add(error.message)
        print(`Waiting: ${error.message}`)
      }
    }
    await setTimeout(RETRY_DELAY_MS)
  }
}

/** Waits until this host's server is ready as the member `self`, and `check` does not throw. */
export async function awaitServer<T>(
  host: ClusterHost,
  self: MemberSetting,
  check: () => Promise<T>,
): Promise<T> {
  const attempt = async (): Promise<T> => {
    const result = await check()
    const { isReady } = await askMember(readIdentity(host.paths), self, { kind: 'status' })
    if (isReady !== true) throw new CairnError('unavailable', 'the server is starting')
    return result
  }
  return retry(host, attempt, START_MS)
}
