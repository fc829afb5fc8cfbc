import { existsSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { renameSync } from '../../adapters/files/owner-fs.ts'
import { copyEntries } from '../../adapters/backup/copy-entries.ts'
import { CryptoRng } from '../../adapters/dns/forward/crypto-rng.ts'
import type { Etcd } from '../../adapters/etcd/client.ts'
import { STANDALONE_STORE } from '../../adapters/etcd/keys.ts'
import { readPage } from '../../adapters/etcd/read-page.ts'
import type { StoreReplica } from '../../adapters/etcd/replica.ts'
import { createStore } from '../../adapters/etcd/replicator.ts'
import { EtcdWriter } from '../../adapters/etcd/writes.ts'
import { MARKER_SUFFIX } from '../../adapters/sqlite/revision-marker.ts'
import { SqliteStore } from '../../adapters/sqlite/sqlite-store.ts'
import { ADMINISTRATORS_KEY, readAdministrators } from '../../core/auth/storage-format.ts'
import { syncRanges, type StorePage } from '../../core/store/events.ts'
import { revision } from '../../core/store/ids.ts'
import { ARCHIVE_PREFIX, keysUnder, type KeyRange } from '../../core/store/write.ts'
import type { Telemetry } from '../../engine/ports.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Settings } from '../settings/settings.ts'
import { isLoopbackOnly } from './listen-addresses.ts'

const RETRY_DELAY_MS = 500

interface MigrationDeps {
  readonly settings: Settings
  readonly client: Etcd
  readonly replica: StoreReplica
  readonly telemetry: Pick<Telemetry, 'event'>
}

interface Migration {
  /** Resolves when etcd has the data. Stays pending after `stop`. */
  readonly done: Promise<void>
  stop(): void
}

/**
 * Starts copying a formerly standalone server's data into the cluster. Entries that the cluster
 * already has are kept. The old database is then renamed so that it is not read again.
 *
 * The data goes into the replica first, so the server answers from it while etcd has no quorum.
 */
export async function startMigration(
  file: { readonly path: string; readonly onLoss: (message: string) => void },
  deps: MigrationDeps,
): Promise<Migration> {
  const standalone = await SqliteStore.open(file.path, undefined, file.onLoss)
  const held = deps.replica.position?.store ?? STANDALONE_STORE
  if (held === STANDALONE_STORE && (await canStartAlone(standalone, deps.settings))) {
    await fillReplica(standalone, deps.replica)
  }
  let isStopped = false
  const pause = async (): Promise<void> => {
    await setTimeout(RETRY_DELAY_MS)
    if (isStopped) await new Promise<never>(() => undefined)
  }
  const migrate = async (): Promise<void> => {
    const entries = await copyIntoEtcd(standalone, deps, pause)
    await standalone[Symbol.asyncDispose]()
    renameStore(file.path, `${file.path}.before-cluster`)
    if (entries > 0) deps.telemetry.event('info', 'data_copied_into_cluster', { entries })
  }
  return { done: migrate(), stop: () => void (isStopped = true) }
}

/**
 * Returns false if the server must write to etcd before it opens its ports: it allowed anonymous
 * access only because it listened on loopback, and has to require authentication now.
 */
async function canStartAlone(store: SqliteStore, { server, access }: Settings): Promise<boolean> {
  const { entries } = await store.read({ from: ADMINISTRATORS_KEY, to: `${ADMINISTRATORS_KEY}\0` })
  const [entry] = entries
  if (entry === undefined) return false
  const wasLocal = readAdministrators(entry.value).opened === 'on_loopback'
  return !wasLocal || access.open || isLoopbackOnly(server.listen)
}

async function fillReplica(store: SqliteStore, replica: StoreReplica): Promise<void> {
  let isFirst = true
  let last = 1
  for (const range of syncRanges('state')) {
    for await (const [, { entries }] of pagesOf(store, range)) {
      await replica.loadPage(entries, isFirst)
      isFirst = false
      last = entries.reduce((highest, entry) => Math.max(highest, entry.revision), last)
    }
  }
  await replica.finishLoad({ store: STANDALONE_STORE, revision: revision(last) })
  for await (const [from, page] of pagesOf(store, keysUnder(ARCHIVE_PREFIX))) {
    await replica.fillArchive(from, page)
  }
}

async function* pagesOf(
  store: SqliteStore,
  range: KeyRange,
): AsyncGenerator<readonly [from: string, page: StorePage], void> {
  for (let from: string | undefined = range.from; from !== undefined;) {
    const page: StorePage = await store.read({ ...range, from })
    yield [from, page]
    from = page.next
  }
}

/** Copies the entries, however long etcd takes to have a quorum. Returns their number. */
async function copyIntoEtcd(
  standalone: SqliteStore,
  { settings, client, telemetry }: MigrationDeps,
  pause: () => Promise<void>,
): Promise<number> {
  const writer = new EtcdWriter(client, settings.server.name)
  for (let attempts = 1; ; attempts++) {
    try {
      const store = await createStore(client)
      const target: Parameters<typeof copyEntries>[1] = {
        read: (range) => readPage(client, store, range),
        commit: (write) => writer.commit(store, write),
      }
      return await copyEntries(standalone, target, { mode: 'add', rng: new CryptoRng(), pause })
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      if (attempts === 1) telemetry.event('warn', 'etcd_lost', { message: error.message })
    }
    await pause()
  }
}

/**
 * Renames a SQLite database file. Its companion files, the write-ahead log and the revision marker
 * file, are renamed too if they exist.
 */
export function renameStore(from: string, to: string): void {
  for (const suffix of [MARKER_SUFFIX, '', '-wal']) {
    if (existsSync(from + suffix)) renameSync(from + suffix, to + suffix)
  }
}
