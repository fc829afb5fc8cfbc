import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { FormField } from '../../components/form-dialog.tsx'
import { adminTexts } from './admin-texts.ts'

interface CheckboxProps {
  readonly label: string
  readonly checked: boolean
  readonly onChange: (isChecked: boolean) => void
}

export function CheckboxField({ label, checked, onChange }: CheckboxProps) {
  return (
    <label class="checkbox-field">
      <input
        type="checkbox"
        checked={checked}
        onChange={({ currentTarget }) => onChange(currentTarget.checked)}
      />
      {label}
    </label>
  )
}

interface SelectProps {
  readonly label: string
  /** The text of each option, by value. */
  readonly options: Readonly<Record<string, string>>
  readonly value: string
  readonly onSelect: (value: string) => void
}

export function SelectField({ label, options, value, onSelect }: SelectProps) {
  return (
    <label class="asked">
      {label}
      <select value={value} onChange={({ currentTarget }) => onSelect(currentTarget.value)}>
        {Object.entries(options).map(([option, text]) => (
          <option key={option} value={option}>
            {text}
          </option>
        ))}
      </select>
    </label>
  )
}

/** The form field `protectThreshold`. */
export function ThresholdField({ value }: { value: number }) {
  const texts = adminTexts()
  return (
    <>
      <FormField
        label={texts.thresholdField}
        name="protectThreshold"
        type="number"
        min={0}
        max={1}
        step="any"
        required
        defaultValue={String(value)}
      />
      <p class="field-hint">{texts.thresholdDetail}</p>
    </>
  )
}

/** Folds away the fields that most sites leave at their defaults. The form still submits them. */
export function MoreOptions(props: { startsOpen: boolean; children: ComponentChildren }) {
  // Data that arrives while the dialog is open must not fold a field away.
  const [isOpen, setOpen] = useState(props.startsOpen)
  return (
    <details
      class="field-group"
      open={isOpen}
      onToggle={({ currentTarget }) => setOpen(currentTarget.open)}
      // The browser cannot point out an invalid field that is hidden.
      onInvalidCapture={({ currentTarget }) => (currentTarget.open = true)}
    >
      <summary>{adminTexts().moreOptions}</summary>
      {props.children}
    </details>
  )
}
