import type { ComponentChildren } from 'preact'
import type { Me } from '../../api/administration.ts'
import { namespaceLabel } from '../api/me.ts'

interface Props<Value> {
  /** The control's accessible name. */
  readonly label: string
  readonly variant?: string
  readonly all: readonly Value[]
  readonly value: string
  readonly onSelect: (option: Value) => void
}

/** A row of toggle buttons of which one is selected. */
export function SegmentedControl<Value extends string>(
  props: Props<Value> & { textOf?: (option: Value) => ComponentChildren },
) {
  const { label, variant = '', all, value, onSelect, textOf = String } = props
  return (
    <div class={`choice ${variant}`} role="group" aria-label={label}>
      {all.map((option) => (
        <button
          key={option}
          type="button"
          aria-pressed={option === value}
          onClick={() => onSelect(option)}
        >
          {textOf(option)}
        </button>
      ))}
    </div>
  )
}

/** A dropdown. `none` is the label of an optional first entry with an empty value. */
export function Select(props: Props<string> & { none?: string; disabled?: boolean }) {
  const { label, variant = '', all, value, onSelect, none, disabled } = props
  return (
    <select
      class={`button ${variant}`}
      aria-label={label}
      value={value}
      disabled={disabled}
      onChange={({ currentTarget }) => onSelect(currentTarget.value)}
    >
      {none !== undefined && <option value="">{none}</option>}
      {[...new Set(all)].filter(Boolean).map((option) => (
        // Without `value`, the browser would collapse the spaces of the text.
        <option key={option} value={option}>
          {option}
        </option>
      ))}
    </select>
  )
}

/** Returns the `option` elements for a namespace dropdown. */
export function namespaceOptions(namespaces: Me['namespaces']) {
  return namespaces.map(({ id }) => (
    <option key={id} value={id}>
      {namespaceLabel(id)}
    </option>
  ))
}
