/**
 * Keeps the second half of a double click from doing anything.
 *
 * The first click often changes what lies under the pointer. A dialog opens there, a second
 * question replaces the first, a preview turns into its confirmation, or a menu closes and uncovers
 * a row's button. The second click would then act on something that the user has not read.
 *
 * At such a moment, an invisible square covers the place of the last click for as long as a double
 * click can take. A user who moves the pointer elsewhere, or uses the keyboard, never waits. The
 * browser's own click count would not do, because it restarts when the pointer slips a few pixels.
 */
import { signal } from '@preact/signals'

interface Point {
  readonly left: number
  readonly top: number
}

/** The longest interval between the two clicks of a double click. */
const DOUBLE_CLICK_MS = 500

/** The place of the latest click. It is undefined if that click came from the keyboard. */
let lastClick: Point | undefined
let timer: ReturnType<typeof setTimeout> | undefined
const shielded = signal<Point | undefined>(undefined)

/** Starts to remember where the user clicks. */
export function installClickShield(): void {
  addEventListener('click', rememberClick, { capture: true })
}

function rememberClick({ detail, clientX, clientY }: MouseEvent): void {
  lastClick = detail === 0 ? undefined : { left: clientX, top: clientY }
}

/** Briefly blocks further clicks at the place of the latest click. */
export function shieldLastClick(): void {
  clearTimeout(timer)
  shielded.value = lastClick
  timer = setTimeout(() => (shielded.value = undefined), DOUBLE_CLICK_MS)
}

/**
 * The square that takes the blocked clicks. The page has one, and so has each dialog, because
 * nothing outside a modal dialog can cover it.
 */
export function ClickShield() {
  const point = shielded.value
  if (point === undefined) return null
  // By default, pressing a mouse button would move the focus and select text.
  return (
    <div
      class="click-shield"
      style={{ left: `${point.left}px`, top: `${point.top}px` }}
      onMouseDown={(event) => event.preventDefault()}
    />
  )
}
