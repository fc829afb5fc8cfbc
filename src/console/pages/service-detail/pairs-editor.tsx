import { useId } from 'preact/hooks'
import { Icon } from '../../components/icon.tsx'
import { metadataTexts } from './texts.tsx'

export type Pair = readonly [key: string, value: string]

/** The accessible names and placeholders of the two columns. Rows are numbered from 1. */
interface PairLabels {
  readonly key: (row: number) => string
  readonly value: (row: number) => string
  readonly remove: (row: number) => string
  readonly keyHint: string
  readonly valueHint: string
}

interface Props {
  readonly rows: readonly Pair[]
  readonly onChange: (rows: readonly Pair[]) => void
  readonly labels: PairLabels
  /** Suggestions for the keys. */
  readonly keys?: readonly string[]
  /** Whether a value may contain line breaks. */
  readonly isMultiline?: boolean
  /** Set if a key without a value means nothing, so that such a row must block the form. */
  readonly needsValues?: boolean
}

/** Edits a list of key-value pairs. An empty last row takes a new pair. */
export function PairsEditor(props: Props) {
  const { rows, onChange, labels, keys = [], isMultiline = false, needsValues = false } = props
  const id = useId()
  const shown = [...rows, ['', ''] as const]
  const set = (at: number, pair: Pair): void => onChange(rows.toSpliced(at, 1, pair))
  return (
    <div class="pairs asked">
      {shown.map(([key, value], i) => {
        const field = {
          class: 'mono',
          'aria-label': labels.value(i + 1),
          placeholder: labels.valueHint,
          spellcheck: false,
          autocomplete: 'off',
          required: needsValues && key !== '',
          value,
          onInput: ({ currentTarget }: { currentTarget: { value: string } }) =>
            set(i, [key, currentTarget.value]),
        }
        return (
          <div key={i}>
            <input
              class="mono"
              aria-label={labels.key(i + 1)}
              placeholder={labels.keyHint}
              spellcheck={false}
              autocomplete="off"
              list={keys.length > 0 ? id : undefined}
              required={value !== ''}
              value={key}
              onInput={({ currentTarget }) => set(i, [currentTarget.value, value])}
            />
            {isMultiline ? <textarea rows={1} {...field} /> : <input {...field} />}
            {i < rows.length && (
              <button
                type="button"
                class="icon"
                aria-label={labels.remove(i + 1)}
                title={labels.remove(i + 1)}
                onClick={() => onChange(rows.toSpliced(i, 1))}
              >
                <Icon name="close" />
              </button>
            )}
          </div>
        )
      })}
      <datalist id={id}>
        {keys.map((key) => (
          <option key={key} value={key} />
        ))}
      </datalist>
      {hasDuplicateKeys(rows) && (
        <p class="note bad" role="alert">
          {metadataTexts().duplicateKey}
        </p>
      )}
    </div>
  )
}

/** Returns the rows that have a key, with the keys trimmed. */
export function filledPairs(rows: readonly Pair[]): readonly Pair[] {
  return rows.map(([key, value]): Pair => [key.trim(), value]).filter(([key]) => key !== '')
}

export function hasDuplicateKeys(rows: readonly Pair[]): boolean {
  const pairs = filledPairs(rows)
  return new Map(pairs).size < pairs.length
}
