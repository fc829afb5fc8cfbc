import type { ComponentChildren, RefObject } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { ClickShield, shieldLastClick } from './click-shield.tsx'

interface Props {
  /** The ID of the dialog's heading. */
  readonly labelledBy: string
  readonly name?: string
  readonly class?: string
  /** Receives the element, so that the parent can close it. */
  readonly dialogRef?: RefObject<HTMLDialogElement | null>
  /** Called when the user presses Escape. Preventing its default keeps the dialog open. */
  readonly onCancel?: (event: Event) => void
  /** While set, Escape does not close the dialog. */
  readonly isLocked?: boolean
  readonly onClose: () => void
  readonly children: ComponentChildren
}

/**
 * A modal dialog that opens when it is mounted. A click confirms only what the user has read, so a
 * double click neither reaches a dialog that has just opened, nor goes on after one of its actions.
 */
export function Modal(props: Props) {
  const { labelledBy, name, dialogRef, isLocked, onCancel, onClose, children } = props
  const ownRef = useRef<HTMLDialogElement>(null)
  const dialog = dialogRef ?? ownRef
  useEffect(() => {
    shieldLastClick()
    dialog.current?.showModal()
  }, [])
  return (
    <dialog
      ref={dialog}
      class={props.class}
      data-name={name}
      aria-labelledby={labelledBy}
      onCancel={isLocked ? (event) => event.preventDefault() : onCancel}
      // Browsers close a dialog on the second Escape in a row, even if the first was prevented.
      onClose={isLocked ? () => dialog.current?.showModal() : onClose}
      onClickCapture={({ target }) => {
        if (target instanceof Element && target.closest('.actions button')) shieldLastClick()
      }}
    >
      {children}
      <ClickShield />
    </dialog>
  )
}
