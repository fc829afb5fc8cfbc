import type { ComponentChildren } from 'preact'
import { useId, useRef } from 'preact/hooks'
import { Icon } from './icon.tsx'

const GAP_PX = 4
/** The longest interval between the two clicks of a double click. */
const DOUBLE_CLICK_MS = 500

interface Props {
  readonly label: string
  /** A letter displayed on the button instead of the three dots. */
  readonly letter?: string
  readonly children: ComponentChildren
}

/** A three-dot button that opens a popover menu of actions. */
export function Menu({ label, letter, children }: Props) {
  const id = useId()
  const button = useRef<HTMLButtonElement>(null)
  const list = useRef<HTMLDivElement>(null)
  const position = (): void => {
    const anchor = button.current?.getBoundingClientRect()
    const { style } = list.current ?? {}
    if (anchor === undefined || style === undefined) return
    // The menu has no size before it opens, so it opens towards the larger space.
    const { clientHeight } = document.documentElement
    const isAbove = anchor.top > clientHeight - anchor.bottom
    style.top = isAbove ? 'auto' : `${anchor.bottom + GAP_PX}px`
    style.bottom = isAbove ? `${clientHeight - anchor.top + GAP_PX}px` : 'auto'
    style.right = `${document.documentElement.clientWidth - anchor.right}px`
  }
  return (
    <>
      <button
        ref={button}
        type="button"
        class={letter === undefined ? 'icon' : 'who'}
        aria-label={label}
        popovertarget={id}
      >
        {letter ?? <Icon name="dots" />}
      </button>
      <div
        ref={list}
        id={id}
        class="menu"
        popover="auto"
        onBeforeToggle={position}
        onClick={({ currentTarget, detail }) => {
          // Keyboard activation (`detail` 0) cannot hit an element under the menu.
          if (detail > 0) blockClickThrough(currentTarget)
          currentTarget.hidePopover()
        }}
      >
        {children}
      </div>
    </>
  )
}

/**
 * Briefly blocks clicks in the area of a just-closed menu, so that a double click does not hit the
 * element below.
 */
function blockClickThrough(menu: HTMLElement): void {
  const { left, right, top, bottom } = menu.getBoundingClientRect()
  const controller = new AbortController()
  const stop = (event: MouseEvent): void => {
    const { clientX: x, clientY: y, detail } = event
    const isUnder = x >= left && x <= right && y >= top && y <= bottom
    if (detail === 0 || menu.matches(':popover-open')) return
    // After a click elsewhere, no further click belongs to the same double click.
    if (!isUnder) return controller.abort()
    event.preventDefault()
    event.stopPropagation()
  }
  // Block `mousedown` too, which opens selects and focuses inputs before `click` fires.
  for (const type of ['mousedown', 'click'] as const) {
    addEventListener(type, stop, { capture: true, signal: controller.signal })
  }
  setTimeout(() => controller.abort(), DOUBLE_CLICK_MS)
}
