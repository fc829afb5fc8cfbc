import { signal } from '@preact/signals'
import { useEffect, useRef } from 'preact/hooks'
import { Button } from '../components/button.tsx'
import { shellTexts } from './texts.ts'

interface ConfirmOptions {
  readonly title: string
  readonly text: string
  /** The label of the confirm button. */
  readonly confirmText: string
}

interface PendingConfirm extends ConfirmOptions {
  readonly answer: (isYes: boolean) => void
}

const pending = signal<PendingConfirm | undefined>(undefined)

/** Asks the user to confirm an action that cannot be undone. Resolves to true if confirmed. */
export function confirmDialog(options: ConfirmOptions): Promise<boolean> {
  return new Promise((resolve) => {
    const controller = new AbortController()
    const answer = (isYes: boolean): void => {
      controller.abort()
      pending.value = undefined
      resolve(isYes)
    }
    // Navigating away counts as cancelling.
    addEventListener('hashchange', () => answer(false), { signal: controller.signal })
    pending.value = { ...options, answer }
  })
}

export function ConfirmDialogHost() {
  const dialog = useRef<HTMLDialogElement>(null)
  const { value } = pending
  useEffect(() => {
    if (value !== undefined) dialog.current?.showModal()
  }, [value])
  if (value === undefined) return null
  return (
    <dialog ref={dialog} aria-labelledby="question" onClose={() => value.answer(false)}>
      <h2 id="question">{value.title}</h2>
      <p>{value.text}</p>
      <div class="actions">
        <Button text={shellTexts().cancel} onClick={() => value.answer(false)} />
        <Button variant="danger" text={value.confirmText} onClick={() => value.answer(true)} />
      </div>
    </dialog>
  )
}
