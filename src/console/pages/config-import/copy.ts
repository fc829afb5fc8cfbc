import { signal } from '@preact/signals'
import type { ConfigResponse } from '../../../api/configs.ts'
import { callRoute, isStaleWrite } from '../../api/client.ts'
import { describeFailures } from '../../components/bulk-failures.ts'
import { userErrorMessage } from '../../components/error-toast.ts'
import { toast, toastFailure } from '../../foundation/toast.tsx'
import {
  configLabel,
  fetchConfig,
  postConfig,
  type ConfigIdParams,
} from '../config-list/publish.ts'
import { revertConfig, type WrittenConfig } from '../config-list/revert.ts'
import { copiedDetails, type CopyOperation, type ImportSource } from './plan.ts'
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

/** Processes items in concurrent batches and reports progress, until the user stops it. */
async function runInBatches<Item>(
  items: readonly Item[],
  run: (item: Item) => Promise<void>,
): Promise<void> {
  copyProgress.value = { done: 0, all: items.length, isStopped: false }
  try {
    for (let at = 0; at < items.length && !copyProgress.value.isStopped; at += CONCURRENCY) {
      await Promise.all(items.slice(at, at + CONCURRENCY).map(run))
      copyProgress.value = { ...copyProgress.value, done: Math.min(at + CONCURRENCY, items.length) }
    }
  } finally {
    copyProgress.value = undefined
  }
}

interface CopyRecord {
  readonly configId: ConfigIdParams
  readonly before: ConfigResponse
  readonly after: WrittenConfig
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
      failed.set(step.key, isStaleWrite(error) ? texts.hasChanged : userErrorMessage(error))
    }
  }
  await runInBatches(steps, copyOne)
  const report = failed.size === 0 ? toast : toastFailure
  report(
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
  { offer, compared }: CopyOperation,
  message: string,
): Promise<CopyRecord> {
  const before = await fetchConfig(configId)
  const { about, published, revision = '' } = offer === undefined ? {} : await read(offer)
  if (!published || revision !== compared.source) throw new Error(importTexts().hasChanged)
  const { content, type, md5 } = published
  const after = { content, type, about: copiedDetails(about ?? {}, before.about) }
  // An archive has no data keys, so the same ciphertext keeps the key that it has.
  const ownKey = before.published?.md5 === md5 ? before.published.encryptedDataKey : ''
  await postConfig(configId, {
    ...after,
    encryptedDataKey: published.encryptedDataKey || ownKey,
    // The page has asked, and `expected` ensures that the target is still the one it asked about.
    allowsPlainText: true,
    message,
    expected: { revision: compared.target },
    expectedMd5: before.published?.md5 ?? '',
  })
  return { configId, before, after }
}

/**
 * Reverts each copy, also after one has failed, and reports which were not reverted. Undo is then
 * offered again for the rest, except for the configs that somebody has changed since.
 */
async function undo(copied: readonly CopyRecord[]): Promise<void> {
  const texts = importTexts()
  const remaining = new Set(copied)
  const failed = new Map<string, string>()
  let undone = 0
  await runInBatches(copied, async (record) => {
    const { configId, before, after } = record
    try {
      await revertConfig(configId, before, after, texts.undoNote)
      undone++
      remaining.delete(record)
    } catch (error) {
      if (isStaleWrite(error)) remaining.delete(record)
      const reason = isStaleWrite(error) ? texts.changedSinceCopy : userErrorMessage(error)
      failed.set(configLabel(configId.groupName, configId.dataId), reason)
    }
  })
  if (undone === copied.length) return toast(texts.isUndone)
  toastFailure(
    [texts.partlyUndone(texts.count(undone, copied.length)), ...describeFailures(failed)].join(
      ' · ',
    ),
    remaining.size === 0 ? undefined : () => void undo([...remaining]),
  )
}
