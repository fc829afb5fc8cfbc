import { signal } from '@preact/signals'
import { shellTexts } from '../foundation/texts.ts'
import { userErrorMessage } from './error-toast.ts'

interface Job {
  readonly text: string
  readonly done: number
  readonly of: number
  readonly cancel: () => void
}

/** Jobs shorter than this show no progress bar. */
const PROGRESS_DELAY_MS = 1_000
/**
 * The number of concurrent requests per bulk job. Browsers allow only six connections per server,
 * and the rest of the console needs some of them.
 */
const CONCURRENCY = 3

const running = signal<Job | undefined>(undefined)

/** The items that a bulk job completed, and the message of its first error. */
export interface BulkResult<Item> {
  readonly done: readonly Item[]
  readonly error: string | undefined
}

/**
 * Runs an operation on many items. The job continues after navigation and can be cancelled from its
 * progress bar. A modal dialog covers that bar, so a dialog has a button of its own that aborts
 * `stop`. Either way, the requests that have been sent still finish.
 */
export async function runBulkJob<Item>(
  text: string,
  items: readonly Item[],
  work: (item: Item) => Promise<unknown>,
  stop?: AbortSignal,
): Promise<BulkResult<Item>> {
  const queue = [...items]
  stop?.addEventListener('abort', () => queue.splice(0))
  const done: Item[] = []
  let firstError: string | undefined
  const started = performance.now()
  const reportProgress = (): void => {
    if (performance.now() - started < PROGRESS_DELAY_MS) return
    running.value = { text, done: done.length, of: items.length, cancel: () => queue.splice(0) }
  }
  const worker = async (): Promise<void> => {
    for (let item = queue.shift(); item !== undefined; item = queue.shift()) {
      try {
        await work(item)
        done.push(item)
      } catch (error) {
        firstError ??= userErrorMessage(error)
      }
      reportProgress()
    }
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, worker))
  running.value = undefined
  return { done, error: firstError }
}

export function BulkJobProgress() {
  const { value } = running
  if (value === undefined) return null
  const { text, done, of, cancel } = value
  return (
    <div class="toast">
      <span>{text}</span>
      <progress value={done} max={of} aria-label={text} />
      <button type="button" onClick={cancel}>
        {shellTexts().cancel}
      </button>
    </div>
  )
}
