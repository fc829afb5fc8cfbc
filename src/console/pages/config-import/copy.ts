import { signal } from '@preact/signals'
import type { ConfigResponse } from '../../../api/configs.ts'
import { callRoute } from '../../api/client.ts'
import { toastOnError, userErrorMessage } from '../../components/error-toast.ts'
import { toast } from '../../foundation/toast.tsx'
import { postConfig, type ConfigIdParams } from '../config-list/publish.ts'
import { revertConfig } from '../config-list/revert.ts'
import type { CopyOperation, ImportSource } from './plan.ts'
import { importTexts } from './texts.ts'

/** The number of configs written concurrently. */
const CONCURRENCY = 8

interface CopyProgress {
  readonly done: number
  readonly all: number
  readonly isStopped: boolean
}

/** The progress of the running copy, which continues when the user leaves the page. */
export const copyProgress = signal<CopyProgress | undefined>(undefined)

export function stopCopying(): void {
  if (copyProgress.value !== undefined)
    copyProgress.value = { ...copyProgress.value, isStopped: true }
}

/** Returns a function that reads configs from a namespace. */
export function namespaceReader(namespaceId: string): ImportSource['read'] {
  return ({ group, name }) =>
    callRoute('GET /config', { namespaceId, groupName: group, dataId: name })
}

/**
 * Processes items in concurrent batches and reports progress. Returns false if the user stopped it.
 */
async function runInBatches<Item>(
  items: readonly Item[],
  run: (item: Item) => Promise<void>,
): Promise<boolean> {
  copyProgress.value = { done: 0, all: items.length, isStopped: false }
  try {
    for (let at = 0; at < items.length && !copyProgress.value.isStopped; at += CONCURRENCY) {
      await Promise.all(items.slice(at, at + CONCURRENCY).map(run))
      copyProgress.value = { ...copyProgress.value, done: Math.min(at + CONCURRENCY, items.length) }
    }
    return !copyProgress.value.isStopped
  } finally {
    copyProgress.value = undefined
  }
}

interface CopyRecord {
  readonly configId: ConfigIdParams
  readonly before: ConfigResponse
  readonly md5: string
}

/**
 * Copies configs into a namespace. Returns error messages by config key; successful copies are not
 * rolled back. `doneText` builds the toast from a count such as `3 configs`.
 */
export async function copyConfigs(
  namespaceId: string,
  source: Pick<ImportSource, 'read'>,
  steps: readonly CopyOperation[],
  message: string,
  doneText: (configs: string) => string,
): Promise<ReadonlyMap<string, string>> {
  const texts = importTexts()
  const copied: CopyRecord[] = []
  const failed = new Map<string, string>()
  const copyOne = async (step: CopyOperation): Promise<void> => {
    const configId = { namespaceId, groupName: step.group, dataId: step.name }
    try {
      copied.push(await copy(configId, source, step, message))
    } catch (error) {
      failed.set(step.key, userErrorMessage(error))
    }
  }
  await runInBatches(steps, copyOne)
  toast(
    doneText(texts.count(copied.length, steps.length)),
    copied.length === 0 ? undefined : () => void undo(copied),
  )
  return failed
}

/**
 * Copies one config into the target namespace. Throws if the source config or the target config has
 * changed since the user previewed the copy.
 */
async function copy(
  configId: ConfigIdParams,
  { read }: Pick<ImportSource, 'read'>,
  { offer, local }: CopyOperation,
  message: string,
): Promise<CopyRecord> {
  const texts = importTexts()
  const before = await callRoute('GET /config', { ...configId })
  const { about, published } = offer === undefined ? {} : await read(offer)
  const expected = local?.md5 ?? ''
  const isStale = !published || published.md5 !== offer?.md5
  if (isStale || (before.published?.md5 ?? '') !== expected) throw new Error(texts.hasChanged)
  const { content, type, encryptedDataKey, md5 } = published
  const metadata = before.about ?? about ?? undefined
  await postConfig(configId, {
    content,
    type,
    encryptedDataKey,
    about: metadata,
    message,
    expectedMd5: expected,
  })
  return { configId, before, md5 }
}

async function undo(copied: readonly CopyRecord[]): Promise<void> {
  const texts = importTexts()
  const undoing = async (): Promise<void> => {
    const isComplete = await runInBatches(copied, ({ configId, before, md5 }) =>
      revertConfig(configId, before, md5, texts.undoNote),
    )
    if (isComplete) toast(texts.isUndone)
  }
  await toastOnError(undoing())
}
