import type { ComponentChildren } from 'preact'
import { useId, useRef } from 'preact/hooks'
import { shieldLastClick } from './click-shield.tsx'
import { Icon } from './icon.tsx'

const GAP_PX = 4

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
        onClick={({ currentTarget }) => {
          // A double click must not reach the element under the menu.
          shieldLastClick()
          currentTarget.hidePopover()
        }}
      >
        {children}
      </div>
    </>
  )
}
