import type { ConfigPublication } from '../../core/config/mutations.ts'
import type { VersionId } from '../../core/config/ids.ts'
import {
  ARCHIVE_BYTES_MAX,
  ARCHIVE_CONFIGS_MAX,
  describeRefusal,
  toExportedConfig,
  type ImportChecks,
  type InvalidConfig,
  type ConfigImportResult,
  type ConfigCloneSpec,
  type OnExisting,
  type ExportedConfig,
} from '../../core/config/exported-config.ts'
import { ALL_CONFIGS, type ConfigCriteria } from '../../core/config/search.ts'
import { FORMAL, type Config, type ExtraDetails } from '../../core/config/state.ts'
import { CairnError, ignore, invalid, type ErrorCode } from '../../kernel/errors.ts'
import type { Grant } from '../auth/authorizer.ts'
import { mayReadConfig } from '../auth/config-access.ts'
import type { CopyConfigs, BrowseConfigs, WriteConfigs } from '../auth/actions.ts'
import type { ConfigStore, ServedConfig } from './store.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import type { Audit } from '../auth/audit.ts'

/** Number of configs published concurrently, so that the store can batch the writes. */
const BATCH_SIZE = 32
/** The characters in a batch, which must fit into the queue of a strict namespace's checks. */
const BATCH_LENGTH = 2 ** 19
/** A reason can quote the content. */
const REASON_LENGTH_MAX = 500
const REPLACES_CIPHERTEXT =
  'the config is encrypted, and its replacement has no data key: delete the config first'
/** The errors that concern one config. Any other, such as a failing store, ends the import. */
const REJECTIONS: ReadonlySet<ErrorCode> = new Set(['invalid_argument', 'too_large', 'conflict'])

/** A clone keeps the attributes that an archive lacks. */
type ImportedConfig = ExportedConfig & { readonly extra?: ExtraDetails }

interface SortedConfigs {
  readonly valid: ImportedConfig[]
  /** The valid configs that exist already, unless the import overwrites. */
  readonly existing: Set<ImportedConfig>
  readonly rejected: InvalidConfig[]
}

/** Exports and imports configs in bulk, and clones them between namespaces. */
export class ConfigImportExport {
  readonly #configs: ConfigStore
  readonly #namespaces: Pick<Namespaces, 'has'>
  readonly #audit: Pick<Audit, 'log'>
  #lastClone: Promise<unknown> = Promise.resolve()

  constructor(
    configs: ConfigStore,
    namespaces: Pick<Namespaces, 'has'>,
    audit: Pick<Audit, 'log'>,
  ) {
    this.#audit = audit
    this.#configs = configs
    this.#namespaces = namespaces
  }

  /**
   * Returns the matching configs for export. The count and size limits are checked first; contents
   * are read lazily during iteration.
   */
  async exportConfigs(
    grant: Grant<BrowseConfigs>,
    criteria: ConfigCriteria,
  ): Promise<AsyncIterable<ExportedConfig>> {
    if (criteria.ids !== undefined) await this.#checkNamespace(grant, criteria.ids)
    const found = await this.#find(grant, criteria)
    const { namespace } = grant.action
    void this.#audit.log(grant, 'configs_exported', namespace, 'done', { count: found.length })
    return toPortable(this.#configs.readEach(grant, found))
  }

  /**
   * Throws if an ID refers to a readable config in another namespace. An export file does not
   * record namespaces, so it can hold the configs of only one.
   */
  async #checkNamespace(grant: Grant<BrowseConfigs>, ids: ReadonlySet<VersionId>): Promise<void> {
    const { namespace } = grant.action
    for (const { id, ref } of await this.#configs.findByIds(grant, ids)) {
      if (ref.namespace === namespace || !mayReadConfig(grant, ref)) continue
      const problem = `config ${id} is in the namespace ${ref.namespace}, not in ${namespace}`
      throw invalid(`${problem}: export each namespace separately`)
    }
  }

  /**
   * Checks all configs by the rules of a single publication, and then publishes them in order. If
   * some are invalid, the error names each, and nothing is written. The writes are not atomic: if
   * the store fails, or another writer takes the remaining quota, the earlier configs remain.
   */
  async importConfigs(
    grant: Grant<WriteConfigs | CopyConfigs>,
    configs: readonly ImportedConfig[],
    onExisting: OnExisting,
    reportedUser: string,
    { keepsValid = false, skipsInvalid = false }: ImportChecks = {},
  ): Promise<ConfigImportResult | 'no_namespace'> {
    await this.#configs.sync(grant)
    if (!this.#namespaces.has(grant.action.namespace)) return 'no_namespace'
    const { valid, existing, rejected } = await this.#sort(grant, configs, onExisting, keepsValid)
    if (rejected.length > 0 && !skipsInvalid)
      throw invalid(describeRefusal(rejected), { reason: 'import_errors' })
    const publish = async (config: ImportedConfig): Promise<'published' | 'stale'> =>
      existing.has(config)
        ? 'stale'
        : this.#configs.publishIn(grant, config, publicationOf(config, onExisting), reportedUser)
    const skipped: ExportedConfig[] = []
    for (let at = 0; at < valid.length;) {
      const batch = takeBatch(valid.slice(at, at + (onExisting === 'abort' ? 1 : BATCH_SIZE)))
      const outcomes = await Promise.all(batch.map(publish))
      const stale = batch.filter((_, n) => outcomes[n] === 'stale')
      if (onExisting === 'abort' && stale.length > 0) {
        return { published: at, failed: stale, skipped: valid.slice(at + 1), invalid: rejected }
      }
      skipped.push(...stale)
      at += batch.length
    }
    return { published: valid.length - skipped.length, failed: [], skipped, invalid: rejected }
  }

  /**
   * Returns the configs for which `cairn import nacos` would be refused. Writes nothing. Unless it
   * is forced, and so lacks `keepsValid`, that import leaves edited, deleted and unchanged configs
   * alone.
   */
  async findInvalid(
    grant: Grant<WriteConfigs>,
    configs: readonly ExportedConfig[],
    keepsValid: boolean,
  ): Promise<readonly InvalidConfig[]> {
    await this.#configs.sync(grant)
    const written: ExportedConfig[] = []
    for (const config of configs) {
      if (!keepsValid || !(await this.#configs.isKeptByImport(grant, config))) written.push(config)
    }
    return (await this.#sort(grant, written, 'overwrite', keepsValid)).rejected
  }

  /** Tries each publication. A config that the policy leaves alone is valid, whatever its text. */
  async #sort(
    grant: Grant<WriteConfigs | CopyConfigs>,
    configs: readonly ImportedConfig[],
    onExisting: OnExisting,
    keepsValid: boolean,
  ): Promise<SortedConfigs> {
    const tryPublication = this.#configs.startTrial(grant, keepsValid)
    const sorted: SortedConfigs = { valid: [], existing: new Set(), rejected: [] }
    for (const config of configs) {
      const { group, dataId } = config
      try {
        const outcome = await tryPublication({ group, dataId }, publicationOf(config, onExisting))
        if (outcome === 'stale') sorted.existing.add(config)
        sorted.valid.push(config)
      } catch (error) {
        if (!(error instanceof CairnError) || !REJECTIONS.has(error.code)) throw error
        const reason = error.reason === 'encrypted' ? REPLACES_CIPHERTEXT : error.message
        sorted.rejected.push({ group, dataId, reason: reason.slice(0, REASON_LENGTH_MAX) })
      }
    }
    return sorted
  }

  /**
   * Copies configs into the grant's namespace. Calls run one at a time, because each holds all of
   * its contents in memory.
   */
  clone(
    grant: Grant<CopyConfigs>,
    copies: readonly ConfigCloneSpec[],
    onExisting: OnExisting,
    author: string,
  ): Promise<ConfigImportResult | 'no_namespace'> {
    const cloned = this.#lastClone.then(() => this.#clone(grant, copies, onExisting, author))
    this.#lastClone = cloned.then(ignore, ignore)
    return cloned
  }

  async #clone(
    grant: Grant<CopyConfigs>,
    copies: readonly ConfigCloneSpec[],
    onExisting: OnExisting,
    reportedUser: string,
  ): Promise<ConfigImportResult | 'no_namespace'> {
    await this.#configs.sync(grant)
    const found = await this.#find(grant, { ...ALL_CONFIGS, ids: new Set(copies.map((c) => c.id)) })
    const sources = await Array.fromAsync(this.#configs.readEach(grant, found))
    const byId = new Map(sources.map((served) => [served.config.id, toClone(served)]))
    const configs = copies.flatMap(({ id, group, dataId }) => {
      const source = byId.get(id)
      if (source === undefined) return []
      return [{ ...source, group: group ?? source.group, dataId: dataId ?? source.dataId }]
    })
    return this.importConfigs(grant, configs, onExisting, reportedUser)
  }

  async #find(
    grant: Grant<BrowseConfigs | CopyConfigs>,
    criteria: ConfigCriteria,
  ): Promise<readonly Config[]> {
    const page = { pageNo: 1, pageSize: ARCHIVE_CONFIGS_MAX }
    const { total, items } = await this.#configs.search(grant, criteria, page)
    if (total > ARCHIVE_CONFIGS_MAX) throw tooMany(total)
    const bytes = items.reduce((sum, { formal }) => sum + (formal?.bytes ?? 0), 0)
    if (bytes <= ARCHIVE_BYTES_MAX) return items
    const problem = `the configs total ${bytes} bytes, above the limit of ${ARCHIVE_BYTES_MAX}`
    throw new CairnError('too_large', `${problem}: select fewer configs`)
  }
}

/** Returns the first config, and as many of the following ones as fit into `BATCH_LENGTH`. */
function takeBatch(configs: readonly ImportedConfig[]): readonly ImportedConfig[] {
  let length = 0
  return configs.filter(({ content }, n) => (length += content.length) <= BATCH_LENGTH || n === 0)
}

async function* toPortable(configs: AsyncIterable<ServedConfig>): AsyncGenerator<ExportedConfig> {
  for await (const served of configs) yield toExportedConfig(served)
}

function toClone(served: ServedConfig): ImportedConfig {
  const { use, effect, schema } = served.config
  return { ...toExportedConfig(served), extra: { use, effect, schema } }
}

function tooMany(total: number): CairnError {
  const message = `${total} configs exceed the limit: select at most ${ARCHIVE_CONFIGS_MAX}`
  return new CairnError('too_large', message)
}

function publicationOf(
  { content, type, app, description, labels, encryptedDataKey, extra }: ImportedConfig,
  onExisting: OnExisting,
): ConfigPublication {
  return {
    channel: FORMAL,
    addresses: [],
    content,
    type,
    encryptedDataKey,
    details: { ...extra, ...(description !== undefined && { description }) },
    app,
    labels,
    // An empty MD5 requires that the config does not exist yet.
    expectedMd5: onExisting === 'overwrite' ? undefined : '',
    message: '',
  }
}
