import { effect, signal } from '@preact/signals'
import type { UnpackResponse } from '../../../api/configs.ts'
import { upload } from '../../api/client.ts'
import { mayWriteConfigs, viewer } from '../../api/me.ts'
import { namespaceId } from '../../foundation/router.ts'
import { toastOnError, readOnlyReason } from '../../components/error-toast.ts'
import { configRowKey } from '../config-list/sort-and-filter.ts'
import { ImportFlow, ImportHeader } from './import-flow.tsx'
import { inTurn } from './check-writes.ts'
import type { ImportSource } from './plan.ts'
import { importTexts } from './texts.ts'

interface OpenedArchive extends ImportSource {
  /** A sequence number that distinguishes archives with the same file name. */
  readonly number: number
  /** Names of archive entries that are not configs. */
  readonly skipped: readonly string[]
}

/**
 * The ZIP file of configs that the user opened last. It is kept in the browser, because the server
 * does not store uploads.
 */
const archive = signal<OpenedArchive | undefined>(undefined)

// The next user of the browser must not get the archive.
effect(() => {
  void viewer.value
  archive.value = undefined
})

async function openArchive(file: File): Promise<void> {
  const params = { namespaceId: namespaceId.value }
  const { configs, others: skipped } = await inTurn(() =>
    upload('POST /configs/unpack', params, file),
  )
  const byKey = new Map(configs.map((config) => [configRowKey(config), config]))
  archive.value = {
    number: (archive.value?.number ?? 0) + 1,
    name: file.name,
    offers: configs.map(toOffer),
    isArchive: true,
    isCut: false,
    skipped,
    read: async (offer) => {
      const config = byKey.get(configRowKey(offer))
      return {
        about: config?.about ?? null,
        published: config ? { ...config, encryptedDataKey: '', number: null } : null,
      }
    },
  }
}

function toOffer(config: UnpackResponse['configs'][number]): ImportSource['offers'][number] {
  return { ...config, ...config.about }
}

/** Imports configs from an archive exported by the console, `cairn config export` or Nacos. */
export function FromArchive() {
  const texts = importTexts()
  const { value } = archive
  if (value === undefined) {
    return (
      <>
        <ImportHeader title={texts.import} />
        <section class="panel empty-page">
          {texts.fileHint}
          <FileField />
        </section>
      </>
    )
  }
  const { skipped } = value
  return (
    <>
      <ImportFlow key={`${value.number} ${namespaceId.value}`} title={texts.import} source={value}>
        <FileField />
      </ImportFlow>
      {skipped.length > 0 && (
        <details class="panel left-out">
          <summary>{texts.skipped(skipped.length)}</summary>
          <p class="quiet">{texts.skippedReason}</p>
          <ul class="mono">
            {skipped.map((name) => (
              <li key={name}>{name}</li>
            ))}
          </ul>
        </details>
      )}
    </>
  )
}

function FileField() {
  const mayWrite = mayWriteConfigs.value
  return (
    <label class="button" title={readOnlyReason(mayWrite)}>
      {importTexts().file}
      <input
        class="hidden"
        type="file"
        accept=".zip"
        disabled={!mayWrite}
        onChange={({ currentTarget }) => {
          const file = currentTarget.files?.[0]
          if (file !== undefined) void toastOnError(openArchive(file))
          // Reset the input, so that the same file can be selected again after it changes.
          currentTarget.value = ''
        }}
      />
    </label>
  )
}
