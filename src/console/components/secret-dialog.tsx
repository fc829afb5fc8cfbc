import type { ComponentChildren } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { shellTexts } from '../foundation/texts.ts'
import { Button } from './button.tsx'

interface Props {
  readonly title: string
  readonly onClose: () => void
  readonly children: ComponentChildren
}

/** Shows a new secret. Only the button closes the dialog, because the secret is shown once. */
export function SecretDialog({ title, onClose, children }: Props) {
  const texts = shellTexts()
  const dialog = useRef<HTMLDialogElement>(null)
  useEffect(() => dialog.current?.showModal(), [])
  return (
    <dialog
      ref={dialog}
      aria-labelledby="made-key"
      onCancel={(event) => event.preventDefault()}
      onClose={onClose}
    >
      <h2 id="made-key">{title}</h2>
      <p class="quiet">{texts.copyNow}</p>
      <div class="secret">{children}</div>
      <div class="actions">
        <Button variant="main" text={texts.done} onClick={() => dialog.current?.close()} />
      </div>
    </dialog>
  )
}
