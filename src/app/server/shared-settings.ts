import { createHash } from 'node:crypto'
import { access, constants, readFile, realpath, stat } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { readFileSync } from '../../adapters/files/owner-fs.ts'
import type { ZoneSource } from '../../adapters/dns/zone-files.ts'
import { OPERATOR_ACCOUNT } from '../../core/auth/ids.ts'
import { isExempt, type Digests } from '../../core/cluster/differences.ts'
import type { MemberReport } from '../../core/problems/facts.ts'
import type { AdminAction } from '../../engine/auth/actions.ts'
import type { Grant } from '../../engine/auth/authorizer.ts'
import type { Engine } from '../../engine/engine.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError, errorMessage } from '../../kernel/errors.ts'
import { asObject, asString, parseJson } from '../../kernel/json.ts'
import type { EffectiveSetting } from '../settings/read.ts'
import type { Settings } from '../settings/settings.ts'
import type { BundledZone, SharedBundle } from '../settings/shared-bundle.ts'
import type { ClusterBackupSchedule } from './backup-schedule.ts'

const TOPIC = 'shared-settings'
/** The time that another member has to read, compress and send its zone files. */
const FETCH_TIMEOUT_MS = millis(20_000)

interface SharedSettingsDeps {
  readonly settings: Settings
  readonly rows: readonly EffectiveSetting[]
  readonly dns: { readonly zoneSources: readonly ZoneSource[] | undefined }
  readonly engine: Pick<Engine, 'cluster' | 'audit'>
  readonly backups?: { readonly schedule: Pick<ClusterBackupSchedule, 'read'> }
}

type RunningSettings = Pick<SharedBundle, 'values' | 'contents'> &
  Required<Pick<SharedBundle, 'unshared'>>

/**
 * Describes the settings and zones in effect on this member that must be the same on all members.
 * Values and digests go only to other members and to the local operator key, because the digest of
 * a weak secret can be guessed.
 */
export class SharedSettingsSource {
  readonly #deps: SharedSettingsDeps
  #running: RunningSettings
  #mayDiffer: readonly string[]
  #packing: Promise<string> | undefined

  constructor(deps: SharedSettingsDeps) {
    this.#deps = deps
    this.#running = readRunning(deps.rows, {})
    this.#mayDiffer = deps.settings.cluster.mayDiffer
    deps.engine.cluster?.queries.handle(TOPIC, () =>
      this.pack().then(
        (packed) => JSON.stringify({ packed }),
        (error: unknown) => JSON.stringify({ error: errorMessage(error) }),
      ),
    )
  }

  /** Takes over the settings that are in effect after a reload. */
  reload({ cluster }: Settings, running: readonly EffectiveSetting[]): void {
    this.#running = readRunning(running, this.#running.contents)
    this.#mayDiffer = cluster.mayDiffer
  }

  digests(): Pick<MemberReport, 'settings' | 'zones' | 'mayDiffer'> {
    const { values, contents } = this.#running
    const settings = Object.entries({ ...values, ...contents }).map(([key, text]) => {
      return [key, createHash('sha256').update(text).digest('base64')] as const
    })
    const zones = (this.#deps.dns.zoneSources ?? []).flatMap(({ zone, digest }) =>
      digest === undefined ? [] : [[zone, digest] as const],
    )
    return {
      settings: Object.fromEntries(settings),
      zones: Object.fromEntries(zones),
      mayDiffer: this.#mayDiffer,
    }
  }

  /**
   * Returns the shared settings and zone files for `installSharedSettings`. The result contains
   * secrets. Concurrent calls share one result. Throws `too_large` or `unavailable`.
   */
  pack(): Promise<string> {
    this.#packing ??= this.#packForMember().finally(() => (this.#packing = undefined))
    return this.#packing
  }

  /**
   * Like `pack`, but includes zones with errors and the subjects of `cluster.may_differ`, because a
   * backup may be their only copy. Omits such zones only if the bundle would be too large.
   */
  async packForBackup(): Promise<string> {
    const { zonesDir } = this.#deps.settings.dns
    const sources = await Promise.all(this.#sources.map((each) => keepReadable(each, zonesDir)))
    const unreadable = sources.filter(({ files }) => files.length === 0)
    try {
      return await this.#pack(sources, zonesOf(unreadable))
    } catch (error) {
      if (!(error instanceof CairnError) || error.code !== 'too_large') throw error
      const exempt = sources.filter((each) => each.isBroken || isExempt(each.zone, this.#mayDiffer))
      return this.#pack(sources, zonesOf(exempt))
    }
  }

  /** Returns the result of `pack` on another member. */
  async fetch(grant: Grant<AdminAction>, member: string): Promise<string> {
    const { cluster, audit } = this.#deps.engine
    if (grant.account !== OPERATOR_ACCOUNT) {
      const message = 'shared settings contain secrets: run this as root on the receiving member'
      throw new CairnError('permission_denied', message)
    }
    const others = cluster?.queries.others ?? []
    const to = others.filter((name) => name === member)
    if (cluster === undefined || to.length === 0) {
      const names = others.join(', ') || 'none'
      throw new CairnError('not_found', `${member} is not one of the other members (${names})`)
    }
    const { answers } = await cluster.queries.query(TOPIC, '', { to, timeoutMs: FETCH_TIMEOUT_MS })
    const { packed, error } = asObject(parseJson(answers[0] ?? ''))
    if (typeof packed === 'string') {
      void audit.log(grant, 'shared_settings_read', member, 'done')
      return packed
    }
    const reason = asString(error) || 'it is unreachable'
    throw new CairnError('unavailable', `cannot copy from ${member}: ${reason}`)
  }

  get #sources(): readonly ZoneSource[] {
    const sources = this.#deps.dns.zoneSources
    // The receiver removes the zones that a bundle lacks.
    if (sources === undefined) throw new CairnError('unavailable', 'the server is still starting')
    return sources
  }

  async #packForMember(): Promise<string> {
    const sources = this.#sources
    // A file with errors must not replace a working file on the receiver.
    const broken = sources.filter(({ isBroken }) => isBroken)
    return this.#pack(sources, [...this.#mayDiffer, ...zonesOf(broken)])
  }

  async #pack(sources: readonly ZoneSource[], omitted: readonly string[]): Promise<string> {
    const { settings } = this.#deps
    const format = await import('../settings/shared-bundle.ts')
    const zones: BundledZone[] = []
    let bytes = 0
    for (const source of sources.filter(({ zone }) => !isExempt(zone, omitted))) {
      const files = new Map<string, string>()
      for (const file of new Set(source.files)) {
        const path = join(settings.dns.zonesDir, file)
        bytes += (await stat(path)).size
        if (bytes > format.BUNDLE_FILES_BYTES_MAX) throw format.bundleTooLarge()
        files.set(file, await readFile(path, 'base64'))
      }
      zones.push({ zone: source.zone, files: Object.fromEntries(files), isBroken: source.isBroken })
    }
    const shared = (texts: Digests): Digests =>
      Object.fromEntries(Object.entries(texts).filter(([key]) => !isExempt(key, omitted)))
    const { values, contents, unshared } = this.#running
    return format.packBundle({
      values: shared(values),
      contents: shared(contents),
      zones,
      omitted,
      unshared,
      // A join needs etcd anyway, but `cairn cluster sync` must work without a quorum.
      schedule: await this.#deps.backups?.schedule.read().catch(() => undefined),
    })
  }
}

function zonesOf(sources: readonly ZoneSource[]): readonly string[] {
  return sources.map(({ zone }) => zone)
}

/** Drops a broken zone's unreadable files, and those that it includes from outside `directory`. */
async function keepReadable(source: ZoneSource, directory: string): Promise<ZoneSource> {
  if (!source.isBroken) return source
  const isReadable = async (file: string): Promise<boolean> => {
    const path = await realpath(join(directory, file))
    await access(path, constants.R_OK)
    const names = [file, relative(await realpath(directory), path)]
    const isAllowed = file === source.files[0] || !names.some((name) => name.startsWith('../'))
    return isAllowed && (await stat(path)).isFile()
  }
  const results = await Promise.all(source.files.map((file) => isReadable(file).catch(() => false)))
  return { ...source, files: source.files.filter((_, index) => results[index] === true) }
}

/**
 * Reads the settings that differ from their defaults. A file that has become unreadable
 * keeps its `previous` contents, as it does for the server itself.
 */
function readRunning(
  rows: readonly EffectiveSetting[],
  previous: RunningSettings['contents'],
): RunningSettings {
  const values: Record<string, string> = {}
  const contents: Record<string, string> = {}
  for (const { key, formatted, shared } of rows) {
    if (shared === undefined || shared.isDefault) continue
    if (shared.rule === 'value') values[key] = formatted
    else contents[key] = readNamedFile(formatted) ?? previous[key] ?? ''
  }
  const own = rows.filter((row) => !row.shared && !row.isSecret && row.origin !== 'default')
  const unshared = Object.fromEntries(own.map(({ key, formatted }) => [key, formatted]))
  return { values, contents, unshared }
}

/** Returns in base64 the file whose path is the given TOML string, or undefined if unreadable. */
export function readNamedFile(formatted: string): string | undefined {
  try {
    return readFileSync(asString(parseJson(formatted)), 'base64')
  } catch {
    return undefined
  }
}
