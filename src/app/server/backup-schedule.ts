import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { EtcdClient } from '../../adapters/etcd/client.ts'
import { BACKUP_SCHEDULE_KEY as KEY } from '../../adapters/etcd/keys.ts'
import { RANGE, TXN } from '../../adapters/etcd/proto/kv.ts'
import type { EngineClock } from '../../engine/ports.ts'
import { millis } from '../../kernel/brand.ts'
import { asObject, parseJson } from '../../kernel/json.ts'
import { PRIVATE_FILE_MODE, writeOwnedFile } from '../owned-files.ts'
import { DEFAULT_SCHEDULE, formatTimeOfDay } from '../settings/sections/backup.ts'
import type { Settings } from '../settings/settings.ts'
import { parseSchedule, type BackupSchedule } from '../settings/shared-bundle.ts'

/** Tells the member that published a schedule from a replacement with the same name. */
const MARKER_FILE = 'backup-schedule-published'
const RETRY_MS = millis(2_000)
/** How soon a member replaces a schedule that another has withdrawn. */
const REFRESH_MS = millis(60_000)

/**
 * Returns the schedule that a new host should inherit. Returns undefined for no backups. The same
 * goes for the default, which that host has anyway, and which must not displace a schedule that
 * somebody has chosen.
 */
export function scheduleOf({
  backup: { time, keep },
}: Pick<Settings, 'backup'>): BackupSchedule | undefined {
  if (time === 'off') return undefined
  const text = formatTimeOfDay(time)
  const isDefault =
    text === formatTimeOfDay(DEFAULT_SCHEDULE.time) && keep === DEFAULT_SCHEDULE.keep
  return isDefault ? undefined : { time: text, keep }
}

/**
 * Keeps one member's backup schedule in etcd, so that a host that joins gets the schedule even if
 * that member is lost. The schedule of the member that started last wins.
 */
export class ClusterBackupSchedule implements Disposable {
  readonly #member: string
  readonly #marker: string
  readonly #own: BackupSchedule | undefined
  readonly #client: Pick<EtcdClient, 'call'> | undefined
  #timer: Disposable | undefined
  #hasPublished = false
  #isStopped = false

  /** A standalone server has no `client`. */
  constructor(
    settings: Pick<Settings, 'server' | 'backup'>,
    client: Pick<EtcdClient, 'call'> | undefined,
  ) {
    this.#member = settings.server.name
    this.#marker = join(settings.server.dataDir, MARKER_FILE)
    this.#own = scheduleOf(settings)
    this.#client = client
  }

  /** Publishes now and from time to time. */
  async start(clock: Pick<EngineClock, 'after'>): Promise<void> {
    if (this.#client === undefined) return
    const delay = await this.#publish(this.#client).then(
      () => REFRESH_MS,
      () => RETRY_MS,
    )
    if (this.#isStopped || (this.#hasPublished && this.#own === undefined)) return
    this.#timer = clock.after(delay, () => void this.start(clock))
  }

  /** Returns this server's schedule, or else the cluster's. Throws if etcd does not respond. */
  async read(): Promise<BackupSchedule | undefined> {
    if (this.#own !== undefined || this.#client === undefined) return this.#own
    const { entries } = await this.#client.call(RANGE, { from: KEY })
    return parseSchedule(parseJson(entries[0]?.value ?? ''))
  }

  [Symbol.dispose](): void {
    this.#isStopped = true
    this.#timer?.[Symbol.dispose]()
  }

  async #publish(client: Pick<EtcdClient, 'call'>): Promise<void> {
    const [stored] = (await client.call(RANGE, { from: KEY })).entries
    const request = { compare: [{ key: KEY, revision: stored?.revision ?? 0 }], failure: [] }
    if (this.#own === undefined) {
      const isOwn = asObject(parseJson(stored?.value ?? ''))['member'] === this.#member
      if (isOwn && existsSync(this.#marker))
        await client.call(TXN, { ...request, success: [{ delete: KEY }] })
    } else if (stored === undefined || !this.#hasPublished) {
      if (!existsSync(this.#marker)) writeOwnedFile(this.#marker, '', PRIVATE_FILE_MODE)
      const value = JSON.stringify({ member: this.#member, ...this.#own })
      await client.call(TXN, { ...request, success: [{ put: KEY, value }] })
    }
    this.#hasPublished = true
  }
}
