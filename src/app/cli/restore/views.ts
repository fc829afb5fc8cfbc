/**
 * Keeps a restore from exposing a namespace that a view hides. A view may refer to a namespace by
 * its name or alias. Those are data, which the restore rewinds, while the view is a setting.
 */
import {
  findLostKey,
  NamespaceIndex,
  namesOf,
  VIEWS_SETTING,
  type NamespaceKey,
} from '../../../core/registry/namespace-keys.ts'
import { PUBLIC_INFO } from '../../../core/registry/namespaces.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { listNamespaceKeys } from '../../settings/namespace-keys.ts'
import type { Settings } from '../../settings/settings.ts'
import type { BackupSummary } from '../backup/summary.ts'
import { sanitizeForTerminal } from '../format-output.ts'

type Summaries = Readonly<Record<'backup' | 'current', BackupSummary>>

/**
 * Throws if a view would stop applying to a namespace. That includes a namespace that the backup
 * lacks altogether, because its clients keep their ephemeral instances registered.
 */
export function requireKeptViews(settings: Settings, { backup, current }: Summaries): void {
  const keys = listViewKeys(settings)
  const configured = settings.dns.namespaceAliases
  const problems = [...current.namespaces.values()].flatMap((before) => {
    const { id } = before
    const after = backup.namespaces.get(id) ?? { id, name: id }
    const key = findLostKey(keys, namesOf(before, configured), namesOf(after, configured))
    if (key === undefined) return []
    return (
      `${VIEWS_SETTING} refers to the namespace ${id} as "${key.text}", which the backup does ` +
      `not call it: replace that key with the ID ${id} first`
    )
  })
  if (problems.length === 0) return
  const lines = ['a view would stop hiding its namespace; nothing was restored', ...problems]
  if (settings.cluster.etcd.length > 0) lines.push('Do that on every member, and reload each.')
  throw new CairnError('conflict', lines.map((line) => sanitizeForTerminal(line)).join('\n'))
}

/**
 * Without current data, as after a damaged store, nothing tells which namespace a view was for.
 * Returns a warning for each view that the backup's namespaces do not account for.
 */
export function warnOfUnknownViews(
  settings: Settings,
  { backup, current }: Summaries,
): readonly string[] {
  if (current.count > 0) return []
  const namespaces = [PUBLIC_INFO, ...backup.namespaces.values()]
  const index = new NamespaceIndex(namespaces, settings.dns.namespaceAliases)
  return listViewKeys(settings)
    .filter((key) => index.find(key).length === 0)
    .map(
      ({ text }) =>
        `warning: unless "${text}" in ${VIEWS_SETTING} is a namespace's ID, that view hides ` +
        'nothing, because the backup has no such name or alias: replace the key with the ID',
    )
}

function listViewKeys(settings: Settings): readonly NamespaceKey[] {
  return listNamespaceKeys(settings).filter(({ setting }) => setting === VIEWS_SETTING)
}
