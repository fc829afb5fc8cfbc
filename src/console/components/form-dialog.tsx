import type { ComponentChildren, JSX } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { CancelledError, userErrorMessage } from './error-toast.ts'
import { shellTexts } from '../foundation/texts.ts'
import { toastFailure } from '../foundation/toast.tsx'
import { Button } from './button.tsx'
import { isAsking } from './confirm-dialog.tsx'
import { Modal } from './modal.tsx'
import { PreviewNotes } from './preview-notes.tsx'
import { ANSWER_TIMEOUT_MS, type FormPreview } from './preview.ts'
import { riskTexts } from './risk-texts.ts'

/** The values of a submitted form, by field name. */
export type FormValues = Readonly<Record<string, string>>

/** The result of a `save` that has only shown something, such as a preview. */
export const KEEP_OPEN = Symbol('keep open')

interface Props {
  /** A literal that names the dialog's case in `test/e2e/console/dialog-cases.ts`. */
  readonly name: string
  readonly title: string
  /** The label of the submit button. */
  readonly confirmText: string
  readonly isReady?: boolean
  /** Set if saving deletes or overwrites something. */
  readonly isDestructive?: boolean
  /** The result of `useFormPreview`. The form shows it, and cannot be submitted before it has. */
  readonly preview?: FormPreview | undefined
  readonly save: (values: FormValues) => Promise<unknown>
  /** Called after the dialog closes, so that the parent can unmount it. */
  readonly onClose: () => void
  readonly children: ComponentChildren
}

/**
 * A modal form. If saving fails, the dialog stays open and shows the error. It cannot be cancelled
 * while it saves, because closing it would not take back a request that has been sent. If the
 * server does not answer in time, the user may close it, and a later failure appears as a toast.
 */
export function FormDialog(props: Props) {
  const { name, title, isReady = true, isDestructive, preview, save, onClose, children } = props
  const outcome = preview === undefined ? 'answered' : preview.preview?.outcome
  const isUnchecked = outcome === 'failed'
  const maySubmit = isReady && (outcome === 'answered' || isUnchecked)
  const id = useId()
  const dialog = useRef<HTMLDialogElement>(null)
  const [errorText, setErrorText] = useState('')
  const [isBusy, setBusy] = useState(false)
  const [isSaved, setSaved] = useState(false)
  const submit = async (form: HTMLFormElement): Promise<void> => {
    setBusy(true)
    setErrorText('')
    try {
      if ((await save(readFormValues(form))) === KEEP_OPEN) setBusy(false)
      else setSaved(true)
    } catch (error) {
      if (form.isConnected) setErrorText(userErrorMessage(error))
      else if (!(error instanceof CancelledError)) toastFailure(userErrorMessage(error))
      setBusy(false)
    }
  }
  useLayoutEffect(() => {
    if (isSaved) dialog.current?.close()
  }, [isSaved])
  const isSaving = isBusy && !isSaved
  // The time that the user takes to answer a question is not the server's.
  const isOverdue = useOverdue(isSaving && !isAsking())
  const isLocked = isSaving && !isOverdue
  return (
    <Modal dialogRef={dialog} name={name} labelledBy={id} isLocked={isLocked} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault()
          if (!isBusy) void submit(event.currentTarget)
        }}
      >
        <h2 id={id}>{title}</h2>
        {children}
        {preview && <PreviewNotes {...preview} />}
        {errorText !== '' && (
          <p class="note bad save-error" role="alert" ref={scrollIntoView}>
            {errorText}
          </p>
        )}
        {isOverdue && (
          <p class="note warn save-error" role="alert" ref={scrollIntoView}>
            {shellTexts().outcomeUnknown}
          </p>
        )}
        <div class="actions">
          <Button
            text={isOverdue ? shellTexts().closeAnyway : shellTexts().cancel}
            disabledReason={isLocked ? shellTexts().alreadySent : undefined}
            onClick={() => dialog.current?.close()}
          />
          <button
            type="submit"
            class={isDestructive || isUnchecked ? 'button danger' : 'button main'}
            disabled={isBusy || !maySubmit}
          >
            {isUnchecked ? riskTexts().proceedUnchecked : props.confirmText}
          </button>
        </div>
      </form>
    </Modal>
  )
}

/** Returns true once `isWaiting` has been true for as long as a preview may take. */
function useOverdue(isWaiting: boolean): boolean {
  const [isOverdue, setOverdue] = useState(false)
  useLayoutEffect(() => {
    if (!isWaiting) return undefined
    const timer = setTimeout(() => setOverdue(true), ANSWER_TIMEOUT_MS)
    return () => {
      clearTimeout(timer)
      setOverdue(false)
    }
  }, [isWaiting])
  return isWaiting && isOverdue
}

/** The end of a long dialog may be out of view when the user submits with Enter. */
function scrollIntoView(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: 'center' })
}

function readFormValues(form: HTMLFormElement): FormValues {
  const values: Record<string, string> = {}
  for (const [name, value] of new FormData(form)) {
    if (typeof value === 'string') values[name] = value
  }
  return values
}

/** A labelled input in a dialog. */
export function FormField({ label, ...input }: JSX.IntrinsicElements['input'] & { label: string }) {
  return (
    <label class="asked">
      {label}
      <input autocomplete="off" {...input} />
    </label>
  )
}
