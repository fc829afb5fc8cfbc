import { ApiRequestError, callRoute, isStaleWrite } from '../../api/client.ts'
import { confirmDialog } from '../../components/confirm-dialog.tsx'
import { toastOnError } from '../../components/error-toast.ts'
import { toast } from '../../foundation/toast.tsx'
import {
  grayReleasesOf,
  stopGrayReleases,
  type GrayRelease,
  type SavedGrayRelease,
} from '../config-list/gray-releases.ts'
import {
  fetchConfig,
  postConfig,
  type ConfigIdParams,
  type ConfigPublishForm,
} from '../config-list/publish.ts'
import { restartGrayReleases, revertConfig, type WrittenConfig } from '../config-list/revert.ts'
import { describeAttributeChange } from './attribute-diff.tsx'
import {
  baseOf,
  collisionsOf,
  dataKeyOf,
  draftDetailsOf,
  keptDetailsOf,
  reconcileDraft,
  type ConfigDraft,
} from './draft.ts'
import { grayTexts } from './gray-texts.ts'
import { configTexts } from './texts.ts'
import type { ConfigEditor } from './use-config-editor.ts'
import { lacksEncryption } from './use-syntax-check.ts'

/** Asks before a draft replaces a format or a detail that somebody else has set meanwhile. */
export async function confirmCollisions(draft: ConfigDraft): Promise<boolean> {
  const warnings = collisionsOf(draft).map(describeAttributeChange)
  if (warnings.length === 0) return true
  const { collisionTitle: title, collisionText: text, publishAnyway: confirmText } = configTexts()
  return confirmDialog({ title, text, warnings, confirmText })
}

/** Returns the request that publishes a draft, provided that the config is still its base. */
export async function formOf(
  configId: ConfigIdParams,
  draft: ConfigDraft,
): Promise<ConfigPublishForm & WrittenConfig> {
  const { base, content, type, message } = draft
  // The page's copy of the history may not have the deletion yet.
  const history = base.about ? undefined : await callRoute('GET /config/versions', { ...configId })
  return {
    content,
    type,
    message,
    encryptedDataKey: dataKeyOf(draft),
    allowsPlainText: lacksEncryption(configId.dataId, draft),
    about: draftDetailsOf(draft, keptDetailsOf(base, history?.versions ?? [])),
    expected: { revision: base.revision },
    expectedMd5: base.md5,
  }
}

/**
 * Publishes the draft, then stops the gray releases in `stop`. Returns false if another user has
 * changed the config in the meantime; the page then reconciles the draft with that change. Rejects
 * on other errors. The draft is kept unless it was published.
 */
export async function publishDraft(
  editor: ConfigEditor,
  stop: readonly GrayRelease[],
): Promise<boolean> {
  const { configId, draft, setDraft } = editor
  if (draft === undefined) return false
  const form = await formOf(configId, draft)
  try {
    await postConfig(configId, form)
  } catch (error) {
    if (isStaleWrite(error)) return publishAfterChange(editor, draft, stop)
    if (!hasNoReply(error)) throw error
    await checkArrival(editor, draft)
  }
  // If stopping fails, the message reports that gray releases remain.
  const stopped = await stopGrayReleases(configId, stop).catch(() => [])
  await announcePublish(editor, form, stopped)
  setDraft(undefined)
  return true
}

/**
 * Handles a publication that was refused because the config has changed. If only details that the
 * draft leaves alone have changed, the user has nothing to review, and the draft is sent again.
 */
async function publishAfterChange(
  editor: ConfigEditor,
  draft: ConfigDraft,
  stop: readonly GrayRelease[],
): Promise<boolean> {
  const config = await fetchConfig(editor.configId)
  const result = reconcileDraft(draft, baseOf(config, draft.base.type))
  if (result.kind === 'described' && result.draft.collisions === undefined)
    return publishDraft({ ...editor, config, draft: result.draft }, stop)
  editor.setConfig(config)
  const texts = configTexts()
  // A browser repeats a request by itself if the connection closes before the reply.
  const isPublished = result.kind === 'published'
  toast(
    isPublished
      ? texts.isPublished(texts.version(config.published?.number ?? null))
      : texts.outdated,
  )
  return false
}

/** Returns true if the connection broke, or a proxy replied in the place of the server. */
function hasNoReply(error: unknown): boolean {
  return error instanceof ApiRequestError && [0, 502, 504].includes(error.status)
}

/** Finds out whether a publication that got no reply has arrived. Throws unless it has. */
async function checkArrival(
  { configId, setDraft }: ConfigEditor,
  draft: ConfigDraft,
): Promise<void> {
  const config = await fetchConfig(configId).catch(() => undefined)
  const result = config && reconcileDraft(draft, baseOf(config, draft.base.type))
  if (result?.kind === 'published') return
  // The server may still be at work, so the page reports the version if it appears later.
  setDraft({ ...draft, isUnconfirmed: true })
  throw new Error(configTexts().noReply)
}

/**
 * Reloads the config after a publication, and shows the outcome. The undo restores the config as
 * `editor` holds it and restarts the `stopped` gray releases.
 */
export async function announcePublish(
  { configId, config, setConfig }: ConfigEditor,
  written: WrittenConfig,
  stopped: readonly SavedGrayRelease[],
): Promise<void> {
  const texts = configTexts()
  const fresh = await fetchConfig(configId).catch(() => undefined)
  if (fresh !== undefined) setConfig(fresh)
  const published = fresh?.published
  // The number of the resulting version is unknown if another user has published since.
  if (!fresh || !published || published.content !== written.content)
    return toast(texts.wasPublished)
  const version = texts.version(published.number)
  const undo = async (): Promise<void> => {
    await revertConfig(configId, config, written, texts.undoOf(version))
    await restartGrayReleases(configId, config, stopped)
    setConfig(await fetchConfig(configId))
    toast(texts.isUndone(version))
  }
  const hasGray = grayReleasesOf(fresh).length > 0
  const text = hasGray ? grayTexts().publishedToSome(version) : texts.isPublished(version)
  toast(text, () => void toastOnError(undo()))
}
