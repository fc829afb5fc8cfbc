import type { Config, ConfigRef } from '../../core/config/state.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import { CairnError, CapacityError, type ErrorDetail } from '../../kernel/errors.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'

export interface QuotaLimits {
  readonly configsMax: number
  readonly configsPerNamespaceMax: number
  /** Maximum size of one config's content, in UTF-8 bytes. */
  readonly contentBytesMax: number
  /** Maximum total size of all current config releases. */
  readonly contentsBytesMax: number
  /** Memory limit for the metadata of all configs, excluding contents. */
  readonly detailsBytesMax: number
}

export interface ConfigLimits extends QuotaLimits {
  /** Size limit of the in-memory content cache. */
  readonly cacheBytes: number
  /** Memory limit for all pending long polls. */
  readonly watchedBytes: number
  /** Maximum bytes of content that one search may read. */
  readonly searchedBytes: number
}

/** A namespace's config limits and its current number of configs. */
export interface Capacity {
  readonly configsMax: number
  readonly contentBytesMax: number
  readonly configs: number
}

type Limit = 'size' | 'namespace' | 'configs' | 'bytes' | 'details'

/**
 * Maximum number of tagged releases per config. Limited because every change to a config rewrites
 * the entries of all its tags.
 */
const TAGS_MAX = 100

/** Tracks config usage incrementally and enforces count and size limits. */
export class ConfigQuota {
  readonly #limits: QuotaLimits
  readonly #namespaces: Pick<Namespaces, 'rulesOf'>
  readonly #configs = new Map<NamespaceId, number>()
  #rejected = { size: 0, namespace: 0, configs: 0, bytes: 0, details: 0 }
  #count = 0
  #bytes = 0
  #detailsBytes = 0

  constructor(limits: QuotaLimits, namespaces: Pick<Namespaces, 'rulesOf'>) {
    this.#limits = limits
    this.#namespaces = namespaces
  }

  /** Returns the namespaces that have configs. */
  namespaces(): readonly NamespaceId[] {
    return [...this.#configs].flatMap(([id, count]) => (count > 0 ? [id] : []))
  }

  get configs(): number {
    return this.#count
  }

  /** Total size in bytes of all current config releases. */
  get bytes(): number {
    return this.#bytes
  }

  /** The number of rejected publications, by the limit reached. */
  get refused(): Readonly<Record<Limit, number>> {
    return this.#rejected
  }

  /** Returns a copy with which a series of changes can be tried. Its rejections count here too. */
  copyForTrial(): ConfigQuota {
    const copy = new ConfigQuota(this.#limits, this.#namespaces)
    for (const [namespace, count] of this.#configs) copy.#configs.set(namespace, count)
    copy.#rejected = this.#rejected
    copy.#count = this.#count
    copy.#bytes = this.#bytes
    copy.#detailsBytes = this.#detailsBytes
    return copy
  }

  capacityOf(namespace: NamespaceId): Capacity {
    const { configsMax, contentBytesMax } = this.#namespaces.rulesOf(namespace)
    return {
      configsMax: configsMax ?? this.#limits.configsPerNamespaceMax,
      contentBytesMax: Math.min(contentBytesMax ?? Infinity, this.#limits.contentBytesMax),
      configs: this.#configs.get(namespace) ?? 0,
    }
  }

  /** Updates the usage after a config is created, changed or deleted. */
  recordChange(
    namespace: NamespaceId,
    before: Config | undefined,
    after: Config | undefined,
  ): void {
    this.#bytes += bytesOf(after) - bytesOf(before)
    this.#detailsBytes += detailsBytesOf(after) - detailsBytesOf(before)
    const delta = Number(after !== undefined) - Number(before !== undefined)
    if (delta === 0) return
    const count = (this.#configs.get(namespace) ?? 0) + delta
    if (count === 0) this.#configs.delete(namespace)
    else this.#configs.set(namespace, count)
    this.#count += delta
  }

  checkLength({ namespace }: ConfigRef, bytes: number): void {
    const { contentBytesMax } = this.capacityOf(namespace)
    if (bytes <= contentBytesMax) return
    const isNamespaceLimit = contentBytesMax < this.#limits.contentBytesMax
    const limit = isNamespaceLimit ? `quota of namespace ${namespace}` : 'config.content_max'
    const message = `invalid content, over ${contentBytesMax} bytes (${limit})`
    throw this.#reject('size', message)
  }

  /** Throws `too_large` if replacing `before` with `after` would exceed a limit. */
  check(before: Config | undefined, after: Config): void {
    if (before === undefined) this.#checkCount(after.ref)
    const tags = after.tagged.size
    if (tags > Math.max(TAGS_MAX, before?.tagged.size ?? 0)) {
      throw this.#reject('size', `a config can have at most ${TAGS_MAX} tags`)
    }
    const { contentsBytesMax, detailsBytesMax } = this.#limits
    const delta = bytesOf(after) - bytesOf(before)
    if (delta > 0 && this.#bytes + delta > contentsBytesMax) {
      const message = `the configs would total over ${contentsBytesMax} bytes (config.contents_max)`
      throw this.#reject('bytes', message)
    }
    const detailsDelta = detailsBytesOf(after) - detailsBytesOf(before)
    if (detailsDelta > 0 && this.#detailsBytes + detailsDelta > detailsBytesMax) {
      const limit = `${detailsBytesMax} bytes (config.details_bytes)`
      throw this.#reject('details', `config descriptions, tags and schemas would exceed ${limit}`)
    }
  }

  #checkCount({ namespace }: ConfigRef): void {
    const { configsMax } = this.#limits
    if (this.#count >= configsMax) {
      const message = `the limit of ${configsMax} configs has been reached (config.configs_max)`
      throw this.#reject('configs', message, {
        reason: 'setting_limit',
        values: [configsMax, 'config.configs_max'],
      })
    }
    const capacity = this.capacityOf(namespace)
    if (capacity.configs < capacity.configsMax) return
    const hasQuota = this.#namespaces.rulesOf(namespace).configsMax !== undefined
    const limit = hasQuota ? 'namespace quota' : 'config.configs_per_namespace_max'
    const message = `namespace ${namespace} is full with ${capacity.configs} configs (${limit})`
    throw this.#reject('namespace', message)
  }

  #reject(limit: Limit, message: string, detail?: ErrorDetail): CairnError {
    this.#rejected[limit]++
    if (limit === 'size') return new CairnError('too_large', message)
    return new CapacityError(message, detail)
  }
}

function bytesOf(config: Config | undefined): number {
  if (config === undefined) return 0
  const { formal, beta, tagged } = config
  let bytes = (formal?.bytes ?? 0) + (beta?.bytes ?? 0)
  for (const release of tagged.values()) bytes += release.bytes
  return bytes
}

/** Worst-case memory per character. V8 uses two bytes unless a string is entirely Latin-1. */
const BYTES_PER_CHARACTER = 2
const ADDRESS_BYTES = 40
const TAG_BYTES = 400

/**
 * Estimates the memory used by a config's metadata, beyond the kilobyte that a minimal config
 * needs.
 */
function detailsBytesOf(config: Config | undefined): number {
  if (config === undefined) return 0
  const { app, labels, description, use, effect, schema, formal, beta, tagged } = config
  let length = app.length + description.length + use.length + effect.length + schema.length
  for (const label of labels) length += label.length
  for (const release of [formal, beta, ...tagged.values()]) {
    if (release === undefined) continue
    length += release.encryptedDataKey.length + release.by.length + release.message.length
    if (release.pendingDetails !== undefined)
      length += JSON.stringify(release.pendingDetails).length
  }
  const addresses = beta?.addresses ?? []
  for (const address of addresses) length += address.length
  const entries = addresses.length * ADDRESS_BYTES + tagged.size * TAG_BYTES
  return length * BYTES_PER_CHARACTER + entries
}
