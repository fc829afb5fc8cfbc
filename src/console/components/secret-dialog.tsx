import type { ComponentChildren } from 'preact'
import { useRef } from 'preact/hooks'
import { shellTexts } from '../foundation/texts.ts'
import { Button } from './button.tsx'
import { Modal } from './modal.tsx'

interface Props {
  readonly title: string
  readonly onClose: () => void
  readonly children: ComponentChildren
}

/** Shows a new secret. Only the button closes the dialog, because the secret is shown once. */
export function SecretDialog({ title, onClose, children }: Props) {
  const texts = shellTexts()
  const dialog = useRef<HTMLDialogElement>(null)
  return (
    <Modal
      dialogRef={dialog}
      labelledBy="made-key"
      onCancel={(event) => event.preventDefault()}
      onClose={onClose}
    >
      <h2 id="made-key">{title}</h2>
      <p class="quiet">{texts.copyNow}</p>
      <div class="secret">{children}</div>
      <div class="actions">
        <Button variant="main" text={texts.done} onClick={() => dialog.current?.close()} />
      </div>
    </Modal>
  )
}
