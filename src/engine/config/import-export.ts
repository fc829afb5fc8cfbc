import type { ConfigPublication } from '../../core/config/mutations.ts'
import type { VersionId } from '../../core/config/ids.ts'
import {
  ARCHIVE_BYTES_MAX,
  ARCHIVE_CONFIGS_MAX,
  toExportedConfig,
  type ConfigImportResult,
  type ConfigCloneSpec,
  type OnExisting,
  type ExportedConfig,
} from '../../core/config/exported-config.ts'
import { ALL_CONFIGS, type ConfigCriteria } from '../../core/config/search.ts'
import { FORMAL, type Config, type ExtraDetails } from '../../core/config/state.ts'
import { CairnError, ignore, invalid } from '../../kernel/errors.ts'
import type { Grant } from '../auth/authorizer.ts'
import { mayReadConfig } from '../auth/config-access.ts'
import type { CopyConfigs, BrowseConfigs, WriteConfigs } from '../auth/actions.ts'
import type { ConfigStore, ServedConfig } from './store.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import type { Audit } from '../auth/audit.ts'

/** Number of configs published concurrently, so that the store can batch the writes. */
const BATCH_SIZE = 32

/** A clone keeps the attributes that an archive lacks. */
type ImportedConfig = ExportedConfig & { readonly extra?: ExtraDetails }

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
   * Publishes configs in order. The import is not atomic; configs published before a failure
   * remain.
   */
  async importConfigs(
    grant: Grant<WriteConfigs | CopyConfigs>,
    configs: readonly ImportedConfig[],
    onExisting: OnExisting,
    reportedUser: string,
  ): Promise<ConfigImportResult | 'no_namespace'> {
    await this.#configs.sync(grant)
    if (!this.#namespaces.has(grant.action.namespace)) return 'no_namespace'
    if (onExisting === 'overwrite') this.#checkEncryption(grant, configs)
    const skipped: ExportedConfig[] = []
    const step = onExisting === 'abort' ? 1 : BATCH_SIZE
    for (let at = 0; at < configs.length; at += step) {
      const batch = configs.slice(at, at + step)
      const outcomes = await Promise.all(
        batch.map((config) =>
          this.#configs.publishIn(grant, config, publicationOf(config, onExisting), reportedUser),
        ),
      )
      const existing = batch.filter((_, n) => outcomes[n] === 'stale')
      if (onExisting === 'abort' && existing.length > 0) {
        return { published: at, failed: existing, skipped: configs.slice(at + 1) }
      }
      skipped.push(...existing)
    }
    return { published: configs.length - skipped.length, failed: [], skipped }
  }

  /** Throws if a config without a data key would replace an encrypted one. */
  #checkEncryption(
    grant: Grant<WriteConfigs | CopyConfigs>,
    configs: readonly ExportedConfig[],
  ): void {
    const plain = configs.find((config) => {
      return !config.encryptedDataKey && this.#configs.wouldDecrypt(grant, config)
    })
    if (plain === undefined) return
    throw new CairnError(
      'conflict',
      `${plain.group}/${plain.dataId} is encrypted, and its replacement has no data key, so ` +
        'nothing was written: delete the config first, or use the policy skip',
    )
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
