import type { AttributeChange } from '../config-list/attributes.ts'
import { configTexts } from './texts.ts'

/** A schema can have 32 KB, of which the start must do. */
const VALUE_LENGTH_MAX = 400

/** Words a change of a config's format or of a detail, such as `Format: text → yaml`. */
export function describeAttributeChange({ name, before, after }: AttributeChange): string {
  const texts = configTexts()
  const show = (value: string): string =>
    value.length > VALUE_LENGTH_MAX ? `${value.slice(0, VALUE_LENGTH_MAX)}…` : value || texts.notSet
  return `${texts[name]}: ${show(before)} → ${show(after)}`
}

/** Lists the changes of format and details above the diff of a config's text. */
export function AttributeDiff({ changes }: { changes: readonly AttributeChange[] }) {
  if (changes.length === 0) return null
  return (
    <ul class="attribute-diff">
      {changes.map((change) => (
        <li key={change.name}>{describeAttributeChange(change)}</li>
      ))}
    </ul>
  )
}
