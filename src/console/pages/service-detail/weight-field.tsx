import { useState } from 'preact/hooks'
import { readOnlyReason } from '../../components/error-toast.ts'
import { serviceTexts } from './texts.tsx'

const WEIGHT_MAX = 10_000
/**
 * Matches a decimal number such as `0.5`. Commas are rejected, because `10,000` means ten thousand
 * in some locales and ten in others.
 */
const DECIMAL = /^(?:\d+\.?\d*|\.\d+)$/
const PERCENT = /\s*[%％]$/

interface Props {
  /** The address of the instance. */
  readonly address: string
  readonly weight: number
  /** The text that the user has entered, if it is no valid weight. */
  readonly invalidText: string | undefined
  readonly mayWrite: boolean
  /** Converts a desired share of DNS answers (0 to 1) into the weight that the instance needs. */
  readonly weightFor: (share: number) => number
  /** Receives the parsed weight on each input, or the text if it is no valid weight. */
  readonly onWeightChange: (weight: number | string) => void
  readonly onSave: () => void
}

/**
 * An input for an instance's weight, typed as a number or as a percentage of DNS answers. It shows
 * valid text as typed until the user leaves the field or saves. Invalid text stays until the user
 * corrects or discards it.
 */
export function WeightField(props: Props) {
  const { address, weight, invalidText, mayWrite, weightFor, onWeightChange, onSave } = props
  const [typed, setTyped] = useState<string>()
  // A user who has just emptied the field is about to type, and needs no error yet.
  const isInvalid = invalidText !== undefined && typed?.trim() !== ''
  const texts = serviceTexts()
  return (
    <>
      <input
        class="weigh"
        inputMode="decimal"
        autocomplete="off"
        value={typed ?? invalidText ?? String(weight)}
        readOnly={!mayWrite}
        title={readOnlyReason(mayWrite)}
        aria-label={texts.weightOf(address)}
        aria-invalid={isInvalid}
        onInput={({ currentTarget: { value } }) => {
          setTyped(value)
          onWeightChange(parseWeight(value, weightFor) ?? value)
        }}
        onBlur={() => setTyped(undefined)}
        onKeyDown={({ key, isComposing }) => {
          if (key !== 'Enter' || isComposing || isInvalid) return
          setTyped(undefined)
          onSave()
        }}
      />
      {isInvalid && (
        <span class="weigh-why" role="alert">
          {texts.invalidWeight(WEIGHT_MAX)}
        </span>
      )}
    </>
  )
}

/** Parses a weight, or a share such as 10%. Returns undefined if invalid. */
function parseWeight(typed: string, weightFor: Props['weightFor']): number | undefined {
  const text = typed.trim()
  const digits = text.replace(PERCENT, '')
  const number = DECIMAL.test(digits) ? Number(digits) : Number.NaN
  const weight = digits === text ? number : weightFor(number / 100)
  return weight >= 0 && weight <= WEIGHT_MAX ? weight : undefined
}
