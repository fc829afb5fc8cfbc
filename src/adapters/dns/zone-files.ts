import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { relative } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { CairnError, InvariantError, errorMessage } from '../../kernel/errors.ts'
import { makeUnreadyImage } from '../../core/dns/compile/zone-image.ts'
import type { ZoneTable } from '../../core/dns/compile/zone-table.ts'
import { formatName, lowerName, parseName } from '../../core/dns/name.ts'
import type { ZoneState } from '../../core/dns/zone-file/diagnostics.ts'
import type { SignatureExpiry } from '../../core/dns/zone-file/signature-expiry.ts'
import type { Telemetry } from '../../engine/ports.ts'
import type { SavedZones } from './saved-zones.ts'
import { ZoneLoaderThread } from './zone-loader-thread.ts'
import type { ZoneLoadRequest, ZoneLoadResult } from './zone-loader.ts'
import { listZoneFiles, ZONE_SUFFIX, ZoneWatcher } from './zone-watcher.ts'

/** Maximum number of errors or warnings logged per zone file. */
const DIAGNOSTICS_MAX = 20
/** Time spent updating the zone table before yielding to the event loop. */
const SLICE_MS = 4
/** Zone files, and hidden, temporary, backup and include files. */
const EXPECTED_FILE =
  /^[.#]|^(?:readme|README)|(?:~|\.(?:zone|inc|new|tmp|bak|old|orig|replaced|md))$/

export interface ZoneFilesOptions {
  readonly directory: string
  readonly table: ZoneTable
  /** Keeps the last valid versions across restarts. */
  readonly saved?: SavedZones
  readonly telemetry: Pick<Telemetry, 'event'>
  /**
   * Called with the records of each loaded zone, packed by `packRecords`, or with undefined when a
   * zone is removed.
   */
  readonly onChange?: (apex: Uint8Array, records: Uint8Array<ArrayBuffer> | undefined) => void
}

/** The files of a zone. */
export interface ZoneSource {
  readonly zone: string
  /** The zone file and the files that it includes, relative to the directory. */
  readonly files: readonly string[]
  /** The digest of the version that is served. Undefined if the zone has never loaded. */
  readonly digest: string | undefined
  /** True if the files have errors, so that they are not the version that is served. */
  readonly isBroken: boolean
}

/**
 * Loads and serves the zone files in a directory. The file `example.test.zone` holds the zone
 * `example.test.`
 */
export class ZoneFiles implements Disposable {
  readonly #options: ZoneFilesOptions
  readonly #loader = new ZoneLoaderThread()
  readonly #watcher: ZoneWatcher
  readonly #states = new Map<string, ZoneState>()
  /** Errors from each zone's latest failed load, by zone name. */
  readonly #errors = new Map<string, readonly string[]>()
  /** The files that each zone file includes. */
  readonly #included = new Map<string, readonly string[]>()
  /** The source file of each zone. */
  readonly #sources = new Map<string, string>()
  readonly #signatures = new Map<string, SignatureExpiry>()
  readonly #digests = new Map<string, string | undefined>()
  /**
   * Promise chain that runs zone file loads one after another, because the zone table can install
   * only one zone at a time.
   */
  #rounds: Promise<void> = Promise.resolve()
  /** The last reported error message, used to suppress repeats. */
  #lastError = ''
  /** The files that have been logged as skipped. */
  #skipped: ReadonlySet<string> = new Set()
  #isStopped = false

  constructor(options: ZoneFilesOptions) {
    this.#options = options
    this.#watcher = new ZoneWatcher({
      directory: options.directory,
      includedBy: (file) => this.#included.get(file) ?? [],
      onChange: (files) => this.#load(files),
      onPoll: () => this.#warnOfSkipped(),
      onError: (error) => this.#reportError(error),
    })
  }

  get states(): Iterable<ZoneState> {
    return this.#states.values()
  }

  get sources(): readonly ZoneSource[] {
    const { directory } = this.#options
    return [...this.#states.values()].map(({ zone, errors }) => {
      const file = this.#sources.get(zone) ?? ''
      const included = (this.#included.get(file) ?? []).map((path) => relative(directory, path))
      const digest = this.#digests.get(zone)
      return { zone, files: [file, ...included], digest, isBroken: errors > 0 }
    })
  }

  /** The expiry of each signed zone, in the version that is served. */
  get signatures(): ReadonlyMap<string, SignatureExpiry> {
    return this.#signatures
  }

  /** Returns the first errors of a zone's last load, each with its location. */
  errorsOf({ zone, errors }: ZoneState): readonly string[] {
    return errors === 0 ? [] : (this.#errors.get(zone) ?? [])
  }

  /**
   * Loads all zone files. A zone with errors keeps its previous version, and a zone without a file
   * is removed. Nothing changes if the directory is unreadable.
   */
  load(): Promise<void> {
    return this.#load(undefined)
  }

  /** Starts watching the directory and reloads files when they change. */
  watch(): Promise<void> {
    return this.#watcher.start()
  }

  [Symbol.dispose](): void {
    this.#isStopped = true
    this.#watcher[Symbol.dispose]()
    this.#loader[Symbol.dispose]()
  }

  #load(only: readonly string[] | undefined): Promise<void> {
    this.#rounds = this.#rounds
      .then(() => this.#loadRound(only))
      .catch((error: unknown) => this.#reportError(error))
    return this.#rounds
  }

  async #loadRound(only: readonly string[] | undefined): Promise<void> {
    const files = await this.#list()
    if (files === undefined) return
    const loadedFiles = new Set(this.#sources.values())
    const present = new Map<string, string>()
    for (const file of files) {
      // No change has been reported for this new file yet, so it may be partly written.
      if (only?.includes(file) === false && !loadedFiles.has(file)) continue
      const apex = apexOf(file)
      const zone = zoneNameOf(file)
      const first = present.get(zone)
      const name = first === undefined ? zone : file
      present.set(name, file)
      // Also reload this file if another file for the same zone was added or removed.
      const isSame = this.#sources.get(name) === file && only?.includes(file) === false
      if (isSame || this.#isStopped) continue
      this.#sources.set(name, file)
      if (apex instanceof Error) this.#reportFailure(file, file, [apex.message])
      else if (first === undefined) {
        await this.#loadFile(file, apex).catch((error: unknown) => {
          this.#reportFailure(zone, file, [describeError(error)])
        })
        // Small files are parsed on this thread, so yield between them.
        await setImmediate()
      } else
        this.#reportFailure(file, file, [
          `this file is ignored because ${first} already defines the zone ${zone}`,
        ])
    }
    for (const zone of [...this.#states.keys()].filter((name) => !present.has(name))) {
      await this.#unload(zone)
    }
    // A missing directory may not be mounted yet.
    if (existsSync(this.#options.directory)) this.#options.saved?.retain(files)
    await this.#warnOfSkipped()
  }

  /** Logs each file that may be a zone under a wrong name, once. */
  async #warnOfSkipped(): Promise<void> {
    const { directory, telemetry } = this.#options
    const entries = await readdir(directory, { withFileTypes: true }).catch(() => [])
    const others = entries.filter(
      (entry) => !entry.isDirectory() && !EXPECTED_FILE.test(entry.name),
    )
    const included = others.length === 0 ? [] : this.sources.flatMap(({ files }) => files)
    const skipped = new Set(others.map(({ name }) => name)).difference(new Set(included))
    for (const file of [...skipped.difference(this.#skipped)].slice(0, DIAGNOSTICS_MAX)) {
      const message = `the name of a zone file must be the zone's name followed by ${ZONE_SUFFIX}`
      telemetry.event('warn', 'zone_file_skipped', { directory, file, message })
    }
    this.#skipped = skipped
  }

  async #list(): Promise<readonly string[] | undefined> {
    const { directory, telemetry } = this.#options
    try {
      const files = await listZoneFiles(directory)
      if (files !== undefined) return files
      // A directory that disappears may just be unmounted, so keep its zones.
      if (this.#states.size > 0) throw new CairnError('unavailable', 'directory not found')
      telemetry.event('debug', 'zones_absent', { directory })
      return []
    } catch (error) {
      telemetry.event('error', 'zones_unreadable', { directory, message: describeError(error) })
      return undefined
    }
  }

  /** Logs an unexpected error, suppressing consecutive repeats. Later load rounds still run. */
  #reportError(error: unknown): void {
    const message = describeError(error)
    if (message === this.#lastError) return
    this.#lastError = message
    const { directory, telemetry } = this.#options
    telemetry.event('error', 'zones_failed', { directory, message })
  }

  async #loadFile(file: string, apex: Uint8Array): Promise<void> {
    const { directory, telemetry, onChange, saved } = this.#options
    const zone = formatName(apex)
    const request = { directory, file, apex, wantsRecords: (onChange ?? saved) !== undefined }
    const result = await this.#loader.read(request)
    if (this.#isStopped) return
    this.#included.set(file, result.included)
    for (const message of result.warnings.slice(0, DIAGNOSTICS_MAX)) {
      telemetry.event('warn', 'zone_warning', { zone, message })
    }
    const errors = await this.#install(result)
    if (errors.length > 0) {
      this.#reportFailure(zone, file, errors)
      if (this.#states.get(zone)?.records === 0) await this.#fallBack(request, errors.length)
      return
    }
    const { digest, records } = result
    if (digest !== undefined && records !== undefined) saved?.save(file, { digest, records })
    this.#recordInstalled(apex, result, 0)
  }

  /** Serves the saved version of a zone that has not loaded since the start, if there is one. */
  async #fallBack(request: ZoneLoadRequest, errors: number): Promise<void> {
    const { saved } = this.#options
    // The saved zone of a deleted file must be gone before a new file of that name fails.
    await saved?.settled
    const savedPath = saved?.pathOf(request.file)
    if (savedPath !== undefined && existsSync(savedPath) && !this.#isStopped) {
      const result = await this.#loader.read({ ...request, savedPath })
      if (result.image !== undefined && (await this.#install(result)).length === 0)
        return this.#recordInstalled(request.apex, result, errors)
    }
    await this.#markUnready(request.apex)
  }

  /** `errors` counts the errors of the zone's file, if the installed version is the saved one. */
  #recordInstalled(apex: Uint8Array, result: ZoneLoadResult, errors: number): void {
    const { telemetry, onChange } = this.#options
    const zone = formatName(apex)
    const records = result.image?.recordCount ?? 0
    if (result.records !== undefined) onChange?.(apex, result.records)
    this.#states.set(zone, { zone, records, errors })
    this.#digests.set(zone, result.digest)
    if (result.expiry === undefined) this.#signatures.delete(zone)
    else this.#signatures.set(zone, result.expiry)
    if (errors === 0) telemetry.event('info', 'zone_loaded', { zone, records })
    else telemetry.event('warn', 'zone_restored', { zone, records })
  }

  /**
   * Installs a zone in the table. Returns the errors that prevent this, or an empty list on
   * success.
   */
  async #install({ image, errors }: ZoneLoadResult): Promise<readonly string[]> {
    if (image === undefined) return errors
    try {
      await runInSlices(this.#options.table.installStatic(image))
      return []
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      return [error.message]
    }
  }

  async #unload(zone: string): Promise<void> {
    const { table, telemetry, onChange } = this.#options
    this.#states.delete(zone)
    this.#errors.delete(zone)
    this.#sources.delete(zone)
    this.#digests.delete(zone)
    this.#signatures.delete(zone)
    // A file with an invalid zone name has a state but nothing to unload.
    if (!isZoneName(zone)) return
    await runInSlices(table.removeStatic(parseName(zone)))
    onChange?.(parseName(zone), undefined)
    telemetry.event('info', 'zone_unloaded', { zone })
  }

  /**
   * Installs a placeholder for a zone that has never loaded. The server stays authoritative for the
   * zone but cannot tell which names exist.
   */
  async #markUnready(apex: Uint8Array): Promise<void> {
    try {
      await runInSlices(this.#options.table.installStatic(makeUnreadyImage(apex)))
    } catch (error) {
      // The zone lies inside a registry zone or the table is full. The load failure was already
      // reported.
      if (!(error instanceof CairnError)) throw error
    }
  }

  #reportFailure(zone: string, file: string, messages: readonly string[]): void {
    const records = this.#states.get(zone)?.records ?? 0
    this.#states.set(zone, { zone, records, errors: messages.length })
    const logged = messages.slice(0, DIAGNOSTICS_MAX)
    this.#errors.set(zone, logged)
    for (const message of logged) {
      this.#options.telemetry.event('error', 'zone_refused', { zone, file, message })
    }
  }
}

/** Returns an error's message. Rethrows an `InvariantError`, which must end the process. */
function describeError(error: unknown): string {
  if (error instanceof InvariantError) throw error
  return errorMessage(error)
}

async function runInSlices(steps: Generator<undefined, void>): Promise<void> {
  let started = performance.now()
  while (steps.next().done !== true) {
    if (performance.now() - started < SLICE_MS) continue
    await setImmediate()
    started = performance.now()
  }
}

/** Returns the zone that a file name stands for, or the file name if it is invalid. */
export function zoneNameOf(file: string): string {
  const apex = apexOf(file)
  return apex instanceof Error ? file : formatName(apex)
}

function apexOf(file: string): Uint8Array | CairnError {
  const name = file.slice(0, -ZONE_SUFFIX.length)
  try {
    return lowerName(parseName(name === 'root' ? '.' : `${name}.`))
  } catch (error) {
    if (!(error instanceof CairnError)) throw error
    return error
  }
}

/**
 * Returns true if a key of the zone state map is a zone name, which ends in a dot. A file that
 * could not be assigned a zone is keyed by its file name instead.
 */
function isZoneName(text: string): boolean {
  return text.endsWith('.')
}
