import { signal } from '@preact/signals'
import { currentRoute } from './router.ts'
import { shellTexts } from './texts.ts'

interface Toast {
  /** The route of the page to which the toast belongs. */
  readonly at: readonly string[]
  readonly text: string
  readonly undo: (() => void) | undefined
  readonly isFailure: boolean
}

/** How long a toast and its Undo button stay visible. */
const VISIBLE_MS = 8_000

const current = signal<Toast | undefined>(undefined)
let timer: ReturnType<typeof setTimeout> | undefined

/** Shows a message at the bottom of the page, with an optional Undo button. */
export function toast(text: string, undo?: () => void): void {
  show({ text, undo, isFailure: false })
}

/** Shows that an action has failed. `undo` reverts the part of it that has succeeded. */
export function toastFailure(text: string, undo?: () => void): void {
  show({ text, undo, isFailure: true })
}

function show(message: Omit<Toast, 'at'>): void {
  clearTimeout(timer)
  current.value = { ...message, at: currentRoute.value.path }
  timer = setTimeout(dismiss, VISIBLE_MS)
}

/** Hides the toast, unless it is hovered or focused. */
function dismiss(): void {
  const isInUse = document.querySelector('.toast:is(:hover, :focus-within)') !== null
  if (isInUse) timer = setTimeout(dismiss, VISIBLE_MS)
  else current.value = undefined
}

/** The number of route segments that identify a page. Further segments select a tab. */
const PAGE_SEGMENTS = 3

/**
 * Returns true if a toast created at `toastPath` should stay visible at `path`: on any tab of the
 * same page, or on a parent page such as the service list.
 */
function belongsToRoute(toastPath: readonly string[], path: readonly string[]): boolean {
  return path.slice(0, PAGE_SEGMENTS).every((part, i) => part === toastPath[i])
}

export function Toaster() {
  const { value } = current
  const undo = (): void => {
    current.value = undefined
    value?.undo?.()
  }
  return (
    <div role="status">
      {value !== undefined && belongsToRoute(value.at, currentRoute.value.path) && (
        <div class={value.isFailure ? 'toast failed' : 'toast'}>
          <span>{value.text}</span>
          {value.undo !== undefined && (
            <button type="button" data-key="u" aria-keyshortcuts="u" onClick={undo}>
              {shellTexts().undo} <kbd aria-hidden="true">u</kbd>
            </button>
          )}
        </div>
      )}
    </div>
  )
}

export function copyToClipboard(text: string): void {
  // The Clipboard API is available only over HTTPS and on localhost.
  const { clipboard } = navigator as { readonly clipboard?: Clipboard }
  if (clipboard === undefined) copySelected(text)
  else void clipboard.writeText(text)
  toast(shellTexts().copied)
}

/**
 * Copies text to the clipboard with the legacy `execCommand`. Unlike the Clipboard API, it also
 * works over plain HTTP.
 */
function copySelected(text: string): void {
  const focused = document.activeElement
  const field = document.createElement('textarea')
  field.value = text
  field.className = 'hidden'
  document.body.append(field)
  field.select()
  document.execCommand('copy')
  field.remove()
  if (focused instanceof HTMLElement) focused.focus()
}
