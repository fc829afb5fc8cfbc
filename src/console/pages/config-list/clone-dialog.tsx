import type { Me } from '../../../api/administration.ts'
import type { ConfigRow } from '../../../api/configs.ts'
import { me } from '../../api/me.ts'
import { goTo, namespaceId } from '../../foundation/router.ts'
import { FormDialog, FormField, type FormValues } from '../../components/form-dialog.tsx'
import { namespaceOptions } from '../../components/select.tsx'
import { hasRenames, saveCloneRequest, type ConfigName } from './clone-request.ts'
import { NAME_PATTERN } from './new-config.tsx'
import { configRowKey } from './sort-and-filter.ts'
import { configsTexts } from './texts.ts'

/** The number of configs that the dialog offers for renaming. Further configs keep their names. */
const RENAMED_MAX = 100
/** The start of a data ID from which clients choose the decryption algorithm. */
const CIPHER_PREFIX = /^cipher-[^-]*/

/** Returns the namespaces into which the user may clone, with the current namespace last. */
export function cloneTargets(): Me['namespaces'] {
  const current = namespaceId.value
  return (me.value?.namespaces ?? [])
    .filter(({ mayReadConfigs, mayWriteConfigs }) => mayReadConfigs && mayWriteConfigs)
    .toSorted((a, b) => Number(a.id === current) - Number(b.id === current))
}

/** A dialog for the target namespace and the names of the clones. It leads to a preview. */
export function CloneDialog({
  rows,
  onClose,
}: {
  rows: readonly ConfigRow[]
  onClose: () => void
}) {
  const texts = configsTexts()
  const from = namespaceId.value
  const rules = { required: true, pattern: NAME_PATTERN, title: texts.nameRule, spellcheck: false }
  const preview = async (values: FormValues): Promise<void> => {
    const names = readCloneNames(rows, values)
    if (values['to'] === from && !hasRenames(names)) throw new Error(texts.needsRename)
    const chosen = saveCloneRequest({ from, names })
    goTo(['configs', 'compare'], { namespace: values['to'], from, chosen })
  }
  return (
    <FormDialog
      name="clone-configs"
      title={texts.copyMany(rows.length)}
      confirmText={texts.preview}
      save={preview}
      onClose={onClose}
    >
      <label class="asked">
        {texts.namespace}
        <select name="to">{namespaceOptions(cloneTargets())}</select>
      </label>
      <div class="clone-names">
        {rows.slice(0, RENAMED_MAX).map((row) => {
          const key = configRowKey(row)
          return (
            <div key={key} role="group" aria-label={key}>
              <FormField
                label={texts.name}
                name={`name ${key}`}
                {...rules}
                maxLength={256}
                defaultValue={row.name}
              />
              <FormField
                label={texts.group}
                name={`group ${key}`}
                {...rules}
                maxLength={128}
                defaultValue={row.group}
              />
            </div>
          )
        })}
      </div>
      {rows.length > RENAMED_MAX && (
        <p class="note">{texts.keepNames(rows.length - RENAMED_MAX)}</p>
      )}
    </FormDialog>
  )
}

/**
 * Returns the names of the clones by source key. Throws if two clones have the same name, or if an
 * encrypted config would become unreadable.
 */
function readCloneNames(
  rows: readonly ConfigRow[],
  values: FormValues,
): ReadonlyMap<string, ConfigName> {
  const texts = configsTexts()
  const names = new Map<string, ConfigName>()
  const used = new Set<string>()
  for (const row of rows) {
    const key = configRowKey(row)
    const clone = {
      group: values[`group ${key}`] ?? row.group,
      name: values[`name ${key}`] ?? row.name,
    }
    if (used.has(configRowKey(clone))) throw new Error(texts.duplicate(configRowKey(clone)))
    const prefix = row.isEncrypted ? CIPHER_PREFIX.exec(row.name)?.[0] : undefined
    if (prefix !== undefined && CIPHER_PREFIX.exec(clone.name)?.[0] !== prefix)
      throw new Error(texts.keepPrefix(row.name, prefix))
    used.add(configRowKey(clone))
    names.set(key, clone)
  }
  return names
}
