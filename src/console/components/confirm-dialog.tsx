import { signal } from '@preact/signals'
import { Button } from './button.tsx'
import { Modal } from './modal.tsx'
import { PreviewFailure } from './preview-notes.tsx'
import { WarningList } from './warning-list.tsx'
import { shellTexts } from '../foundation/texts.ts'

interface Question {
  readonly title: string
  readonly text: string
  readonly warnings?: readonly string[]
  /** A page with more on the warnings. Following the link cancels the question. */
  readonly link?: readonly [text: string, href: string] | undefined
}

export interface ConfirmOptions extends Question {
  /** The label of the confirm button. */
  readonly confirmText: string
}

interface ChoiceOptions extends Question {
  /** The labels of the buttons that follow Cancel. */
  readonly choices: readonly string[]
  /** Set to show that the server is still at work. */
  readonly isWaiting?: boolean
  /** Set if the preview of the change has failed. The user can then also choose `RETRY`. */
  readonly previewFailure?: { readonly error: unknown }
}

/** The choice to request a failed preview again. */
export const RETRY = 'retry'

interface PendingChoice extends ChoiceOptions {
  readonly answer: (choice?: string) => void
}

/** Waits shorter than this show no dialog, which would only flash. */
const WAIT_DELAY_MS = 300

const pending = signal<PendingChoice | undefined>(undefined)

/** Returns true while a question, or a wait that the user can cancel, is open. */
export function isAsking(): boolean {
  return pending.value !== undefined
}

/** Asks the user to confirm an action that cannot be undone. Resolves to true if confirmed. */
export async function confirmDialog({
  confirmText,
  ...question
}: ConfirmOptions): Promise<boolean> {
  return (await choiceDialog({ ...question, choices: [confirmText] })) !== undefined
}

/** Asks the user to choose an action. Resolves to its label, or to undefined if cancelled. */
export function choiceDialog(options: ChoiceOptions): Promise<string | undefined> {
  return new Promise((resolve) => {
    const controller = new AbortController()
    const answer = (choice?: string): void => {
      controller.abort()
      pending.value = undefined
      resolve(choice)
    }
    // Navigating away counts as cancelling.
    addEventListener('hashchange', () => answer(), { signal: controller.signal })
    pending.value = { ...options, answer }
  })
}

/**
 * Shows a dialog until `work` has succeeded or failed, and then resolves to true. Resolves to false
 * as soon as the user cancels or navigates away, even before the dialog has appeared.
 */
export function waitDialog(
  question: Question,
  work: Promise<unknown>,
  delayMs: number = WAIT_DELAY_MS,
): Promise<boolean> {
  return new Promise((resolve) => {
    let shown: PendingChoice | undefined
    const timer = setTimeout(() => {
      void choiceDialog({ ...question, choices: [], isWaiting: true }).then(() => resolve(false))
      shown = pending.value
    }, delayMs)
    const controller = new AbortController()
    const end = (hasWorkEnded: boolean): void => {
      controller.abort()
      clearTimeout(timer)
      resolve(hasWorkEnded)
      if (pending.value === shown) shown?.answer()
    }
    addEventListener('hashchange', () => end(false), { signal: controller.signal })
    const onWorkEnded = (): void => end(true)
    work.then(onWorkEnded, onWorkEnded)
  })
}

export function ConfirmDialogHost() {
  const { value } = pending
  if (value === undefined) return null
  return (
    // Each question gets a new dialog, so that it begins with the focus on Cancel.
    <Modal key={value} labelledBy="question" onClose={() => value.answer()}>
      <h2 id="question">{value.title}</h2>
      <p>{value.text}</p>
      {value.isWaiting && <progress aria-labelledby="question" />}
      {value.previewFailure && (
        <PreviewFailure {...value.previewFailure} retry={() => value.answer(RETRY)} />
      )}
      <WarningList warnings={value.warnings} />
      {value.link && (
        <p>
          <a class="link" href={value.link[1]} onClick={() => value.answer()}>
            {value.link[0]}
          </a>
        </p>
      )}
      <div class="actions">
        <Button text={shellTexts().cancel} onClick={() => value.answer()} />
        {value.choices.map((choice) => (
          <Button
            key={choice}
            variant="danger"
            text={choice}
            onClick={() => value.answer(choice)}
          />
        ))}
      </div>
    </Modal>
  )
}
