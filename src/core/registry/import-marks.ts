/**
 * Keeps `cairn import nacos` from reverting what somebody has changed in Cairn.
 *
 * Each write of an import stores a digest of the values that it leaves. A namespace, service,
 * cluster or instance has been edited if its values no longer have that digest. A flag would have
 * to be cleared by every other way to write, and by older releases, which keep unknown fields.
 *
 * A record without a digest was made in Cairn, or imported by a release before 0.12.0. It counts as
 * edited unless it has nothing to lose.
 */
import { CairnError } from '../../kernel/errors.ts'
import { sha256 } from '../../kernel/hash.ts'
import type { ClusterName } from './ids.ts'
import type { ImportMode } from './import-mode.ts'
import type { AnyInstance, Metadata } from './instance.ts'
import type { NamespaceUpdate } from './namespaces.ts'
import { OWNER_KEY } from './owners.ts'
import { DEFAULT_SETTINGS, type ServiceSettings } from './state.ts'

const DIGEST_BYTES = 8
/** The key of a service's own settings in `importDigests`. No cluster has an empty name. */
const OWN_SETTINGS = ''

/** Throws if the write of an import would revert an edit. */
export function checkImport(mode: ImportMode | undefined, revertsEdit: boolean): void {
  if (mode !== 'keep_edits' || !revertsEdit) return
  const message = 'it was changed in Cairn, and the import would revert that'
  throw new CairnError('conflict', message, { reason: 'edited' })
}

function digestOf(...values: readonly unknown[]): string {
  return sha256(JSON.stringify(values)).subarray(0, DIGEST_BYTES).toHex()
}

function sortPairs<Value>(pairs: Iterable<[string, Value]>): readonly [string, Value][] {
  return [...pairs].toSorted(([a], [b]) => (a < b ? -1 : 1))
}

type NamespaceValues = Pick<NamespaceUpdate, 'name' | 'description'>

export function digestNamespace({ name, description }: NamespaceValues): string {
  return digestOf(name, description)
}

export function revertsNamespace(before: NamespaceUpdate, after: NamespaceValues): boolean {
  const imported = before.importDigest ?? digestNamespace({ name: before.id, description: '' })
  return ![imported, digestNamespace(after)].includes(digestNamespace(before))
}

/** Digests a service's own settings, or those of one cluster with the check that it may inherit. */
function digestSettings(settings: ServiceSettings, cluster: ClusterName | undefined): string {
  const { protectThreshold, selector, metadata, clusters, check } = settings
  if (cluster === undefined) return digestOf(protectThreshold, selector, sortPairs(metadata))
  const own = clusters.get(cluster)
  const checkers = [own?.checker, check].map((each) => each && sortPairs(Object.entries(each)))
  return digestOf(checkers, own?.checkPort, sortPairs(own?.metadata ?? []))
}

/**
 * Returns the settings that a write of a service, or of its `cluster`, stores. Unless an import
 * makes the write, these are `after`. Throws if an import would revert an edit.
 */
export function withImportedSettings(
  mode: ImportMode | undefined,
  before: ServiceSettings,
  after: ServiceSettings,
  cluster?: ClusterName,
): ServiceSettings {
  if (mode === undefined) return after
  const key = cluster ?? OWN_SETTINGS
  const digests = new Map(before.importDigests)
  const imported = digests.get(key) ?? digestSettings(DEFAULT_SETTINGS, cluster)
  const digest = digestSettings(after, cluster)
  checkImport(mode, ![imported, digest].includes(digestSettings(before, cluster)))
  return { ...after, importDigests: [...digests.set(key, digest)] }
}

interface InstanceValues extends Pick<AnyInstance, 'weight' | 'enabled' | 'healthSaid'> {
  readonly metadata: Metadata
}

/** `healthSaid` counts how often the health was set by hand. The results of checks are no edits. */
export function digestInstance({ weight, enabled, metadata, healthSaid }: InstanceValues): string {
  return digestOf(weight, enabled, sortPairs(metadata), healthSaid)
}

/** Judges an instance by its own values, since its drains outlast an import anyway. */
export function isEditedInstance(own: AnyInstance): boolean {
  if (own.importDigest !== undefined) return own.importDigest !== digestInstance(own)
  return own.home !== 'remote' || own.override !== undefined || own.metadata.has(OWNER_KEY)
}
