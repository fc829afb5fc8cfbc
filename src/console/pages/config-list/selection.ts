import { signal } from '@preact/signals'
import { namespaceId } from '../../foundation/router.ts'

/** The keys (`group/name`) of the selected configs. */
type ConfigSelection = ReadonlySet<string>

const NONE: ConfigSelection = new Set()
const selection = signal({ space: '', names: NONE })

/**
 * Returns the keys of the configs that the user has selected in a namespace. Only one namespace has
 * a selection at a time.
 */
export function selectedConfigsIn(nsId: string): ConfigSelection {
  return selection.value.space === nsId ? selection.value.names : NONE
}

/** Selects or deselects configs in the current namespace. */
export function setConfigsSelected(names: readonly string[], isSelected: boolean): void {
  const nsId = namespaceId.value
  const all = new Set(selectedConfigsIn(nsId))
  for (const name of names) {
    if (isSelected) all.add(name)
    else all.delete(name)
  }
  selection.value = { space: nsId, names: all }
}

export function clearConfigSelection(): void {
  selection.value = { space: '', names: NONE }
}
