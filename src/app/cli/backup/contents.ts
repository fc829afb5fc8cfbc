/** Reads services, configs and DNS records from a backup file, for `--from-backup`. */
import { statSync } from 'node:fs'
import { readBackup } from '../../../adapters/backup/read-backup.ts'
import {
  ARCHIVE_BYTES_MAX,
  ARCHIVE_CONFIGS_MAX,
  toExportedConfig,
  type ExportedConfig,
} from '../../../core/config/exported-config.ts'
import { CONFIG_PREFIX, configPath, contentKey } from '../../../core/config/keys.ts'
import { readConfigHead } from '../../../core/config/storage-format.ts'
import { ALL_CONFIGS, matchesCriteria } from '../../../core/config/search.ts'
import { parseNamespaceId, PUBLIC_NAMESPACE } from '../../../core/registry/ids.ts'
import { Instances } from '../../../core/registry/instances.ts'
import { NAMESPACE_PREFIX, readNamespace } from '../../../core/registry/namespaces.ts'
import {
  INSTANCE_PREFIX,
  readInstanceKey,
  readInstanceRecord,
  readServiceKey,
  readServiceSettings,
  SERVICE_PREFIX,
  serviceRecordKey,
} from '../../../core/registry/storage-format.ts'
import {
  DEFAULT_SETTINGS,
  type RegistryService,
  type ServiceRef,
} from '../../../core/registry/state.ts'
import type { Instance } from '../../../core/registry/instance.ts'
import {
  applyRules,
  finishedDrain,
  withoutRules,
} from '../../../core/registry/rules/apply-rules.ts'
import { readRules, RULES_PREFIX, rulesKey } from '../../../core/registry/rules/storage-format.ts'
import { addressSubject, covers } from '../../../core/registry/rules/subject.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { parseGlob } from '../../../kernel/glob.ts'
import { chooseNamespace, type WarningOutput } from '../namespace-lookup.ts'
import { BackupIdentity } from '../../../adapters/backup/encryption.ts'
import { RecordTree } from '../../../core/dns/stored/record-tree.ts'
import { NAME_PREFIX, readDnsEntry, ZONE_PREFIX } from '../../../core/dns/stored/storage-format.ts'

/** The prefixes of the keys that continue with a namespace's ID. */
const CONTENT_PREFIXES = [SERVICE_PREFIX, INSTANCE_PREFIX, CONFIG_PREFIX]

type Entries = ReadonlyMap<string, string>

interface ConfigFilter {
  readonly namespace: string
  readonly group: string | undefined
  readonly pattern: string
}

/** Returns the services of a namespace, or of all namespaces if `namespace` is undefined. */
export async function readSavedServices(
  backup: string,
  namespace: string | undefined,
  identityFile: string | undefined,
  output: WarningOutput,
): Promise<readonly RegistryService[]> {
  const entries = await readEntries(backup, BackupIdentity.at(identityFile), isCurrentState)
  const id = namespace === undefined ? undefined : findNamespace(entries, namespace, output)
  const records = Map.groupBy(below(entries, INSTANCE_PREFIX), ([key]) =>
    serviceRecordKey(readInstanceKey(key).ref),
  )
  const keys = new Set([...below(entries, SERVICE_PREFIX), ...records].map(([key]) => key))
  return [...keys].flatMap((serviceKey) => {
    const ref = readServiceKey(serviceKey)
    if (id !== undefined && ref.namespace !== id) return []
    const stored = entries.get(serviceKey)
    const settings = stored === undefined ? DEFAULT_SETTINGS : readServiceSettings(stored)
    const instances = (records.get(serviceKey) ?? []).map(([key, value]) =>
      withSavedRules(entries, ref, readInstanceRecord(readInstanceKey(key).key, value)),
    )
    return { ref, settings, declared: stored !== undefined, instances: Instances.of(instances) }
  })
}

/** Gives an instance the values that its overrides set. An export has no drains. */
function withSavedRules(entries: Entries, ref: ServiceRef, stored: Instance): Instance {
  const value = entries.get(rulesKey(addressSubject(ref, stored)))
  const rules = (value === undefined ? [] : readRules(value)).filter(
    (rule) => covers(rule, ref, stored) && (rule.until ?? Infinity) > Date.now(),
  )
  const all = [...(stored.former ?? []), ...rules]
  return applyRules(withoutRules(stored), all, () => finishedDrain(stored.since))
}

/** Returns the formal releases that match. Throws if there are none, or too many to import. */
export async function readSavedConfigs(
  backup: string,
  { namespace, group = '', pattern }: ConfigFilter,
  identityFile: string | undefined,
  output: WarningOutput,
): Promise<readonly ExportedConfig[]> {
  const identity = BackupIdentity.at(identityFile)
  const entries = await readEntries(backup, identity, isCurrentState)
  const criteria = { ...ALL_CONFIGS, dataId: parseGlob(pattern), group: parseGlob(group) }
  const id = findNamespace(entries, namespace, output)
  const heads = below(entries, `${CONFIG_PREFIX}${id}/`).flatMap(([key, value]) => {
    const { ref, config } = readConfigHead({ key, value })
    if (config?.formal === undefined || !matchesCriteria(config, criteria)) return []
    return {
      config,
      release: config.formal,
      key: contentKey(configPath(ref), config.formal.version),
    }
  })
  if (heads.length === 0) {
    throw new CairnError(
      'not_found',
      `nothing to export: no config of the namespace ${id} in ${backup} matches`,
    )
  }
  const bytes = heads.reduce((sum, { release }) => sum + release.bytes, 0)
  if (heads.length > ARCHIVE_CONFIGS_MAX || bytes > ARCHIVE_BYTES_MAX) {
    const limits = `${ARCHIVE_CONFIGS_MAX} configs and ${ARCHIVE_BYTES_MAX / 2 ** 20} MiB`
    throw new CairnError('too_large', `an archive holds at most ${limits}: select fewer configs`)
  }
  // A second pass keeps the contents of all other versions out of memory.
  const wanted = new Set(heads.map(({ key }) => key))
  const contents = await readEntries(backup, identity, (key) => wanted.has(key))
  return heads.map(({ config, release, key }) => {
    const content = contents.get(key)
    if (content === undefined)
      throw invalid(`${backup} lacks the content of ${configPath(config.ref)}`)
    return toExportedConfig({ config, release, content })
  })
}

export async function readSavedRecords(
  backup: string,
  identityFile: string | undefined,
): Promise<RecordTree> {
  const tree = new RecordTree()
  const entries = await readEntries(
    backup,
    BackupIdentity.at(identityFile),
    (key) => key.startsWith(NAME_PREFIX) || key.startsWith(ZONE_PREFIX),
  )
  for (const [key, value] of entries) tree.apply(readDnsEntry({ key, value }))
  return tree
}

/** Returns the ID of the namespace that had this ID, name or DNS alias when the backup was made. */
function findNamespace(entries: Entries, text: string, output: WarningOutput): string {
  if (text === '' || text === PUBLIC_NAMESPACE) return PUBLIC_NAMESPACE
  const all = below(entries, NAMESPACE_PREFIX).map(([key, value]) => {
    const { id, name, dnsAlias } = readNamespace(
      parseNamespaceId(key.slice(NAMESPACE_PREFIX.length)),
      value,
    )
    return { id, name, dnsLabel: dnsAlias }
  })
  // Clients can use an ID without declaring it.
  const isUsed = CONTENT_PREFIXES.some((prefix) => below(entries, `${prefix}${text}/`).length > 0)
  const used = isUsed ? [{ id: text, name: text }] : []
  return parseNamespaceId(chooseNamespace([...all, ...used], text, output))
}

async function readEntries(
  backup: string,
  identity: BackupIdentity | undefined,
  isWanted: (key: string) => boolean,
): Promise<Entries> {
  if (statSync(backup, { throwIfNoEntry: false }) === undefined)
    throw new CairnError('not_found', `${backup} does not exist`)
  const entries = new Map<string, string>()
  for await (const { key, value } of readBackup(backup, identity)) {
    if (value === undefined) entries.delete(key)
    else if (isWanted(key)) entries.set(key, value)
  }
  return entries
}

function isCurrentState(key: string): boolean {
  return [NAMESPACE_PREFIX, RULES_PREFIX, ...CONTENT_PREFIXES].some((prefix) =>
    key.startsWith(prefix),
  )
}

function below(entries: Entries, prefix: string): readonly (readonly [string, string])[] {
  return [...entries].filter(([key]) => key.startsWith(prefix))
}
