import { shieldLastClick } from './click-shield.tsx'

interface Props {
  readonly text: string
  /** CSS classes in addition to `button`, such as `small plain`. */
  readonly variant?: string
  /** The accessible name, for when the text alone is not descriptive. */
  readonly label?: string
  /** If set, disables the button and is shown as its tooltip. */
  readonly disabledReason?: string | undefined
  /**
   * For a button that acts at once, and whose place another then takes: its opposite, or the same
   * button of the next row. A double click must not reach that one.
   */
  readonly ignoresSecondClick?: boolean
  readonly onClick: () => unknown
}

export function Button({
  text,
  variant = '',
  label,
  disabledReason,
  ignoresSecondClick,
  onClick,
}: Props) {
  return (
    <button
      type="button"
      class={`button ${variant}`}
      aria-label={label}
      aria-disabled={disabledReason === undefined ? undefined : true}
      title={disabledReason}
      onClick={() => {
        if (disabledReason !== undefined) return
        if (ignoresSecondClick) shieldLastClick()
        onClick()
      }}
    >
      {text}
    </button>
  )
}
