import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { ConfigResponse, ConfigClientsResponse, ConfigVersion } from '../../../api/configs.ts'
import { useQuery, type QueryState } from '../../api/use-query.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { toast } from '../../foundation/toast.tsx'
import { fetchConfig, postConfig, type ConfigIdParams } from '../config-list/publish.ts'
import {
  grayReleasesOf,
  stopGrayReleases,
  type GrayRelease,
  type SavedGrayRelease,
} from '../config-list/gray-releases.ts'
import { restartGrayReleases, revertConfig } from '../config-list/revert.ts'
import { typeFromFileName } from './syntax-highlight.ts'
import {
  dataKeyOf,
  editDraft,
  baseOf,
  hasSameKey,
  reconcileDraft,
  useDraft,
  type DraftBase,
  type ConfigDraft,
  type DraftState,
} from './draft.ts'
import { diffLineHunks, splitTextLines } from './line-diff.ts'
import type { MergeSection } from './merge.ts'
import { grayTexts } from './gray-texts.ts'
import { configTexts } from './texts.ts'
import { useConfigClients } from './use-clients.ts'

const VERSIONS_MAX = 1_000
const NO_ATTRIBUTES = { app: '', labels: [], description: '', use: '', effect: '', schema: '' }

/** Another user's publish or deletion that happened while this user was editing. */
interface RemoteChange {
  readonly kind: 'merged' | 'deleted'
  readonly by: string | null
  readonly number: number | null
}

/** The state and actions shared by the tabs of a config page. */
export interface ConfigEditor extends DraftState {
  readonly configId: ConfigIdParams
  readonly config: ConfigResponse
  readonly now: DraftBase
  /**
   * The number of separate changed line ranges (diff hunks) in the draft. It is 1 if only the
   * config type, encryption key or attributes changed.
   */
  readonly changes: number
  readonly versions: readonly ConfigVersion[]
  readonly clients: QueryState<ConfigClientsResponse>
  /** The merge sections, if the draft conflicts with another user's release. */
  readonly conflict: readonly MergeSection[] | undefined
  readonly remoteChange: RemoteChange | undefined
  /** The content that this page last promoted, which is not another user's change. */
  readonly ownContent: { current: string | undefined }
  readonly write: (change: Partial<ConfigDraft>) => void
  /** Replaces the loaded config with a newer response. */
  readonly setConfig: (config: ConfigResponse) => void
}

export interface ConfigEditorResult {
  readonly query: QueryState<ConfigResponse>
  readonly editor: ConfigEditor | undefined
}

export function useConfigEditor(configId: ConfigIdParams): ConfigEditorResult {
  const { groupName, dataId } = configId
  const isRelevant = ({ subject, group, name }: { subject: string; group: string; name: string }) =>
    subject === 'config' && (name === '' || (group === groupName && name === dataId))
  const query = useQuery('GET /config', { ...configId }, isRelevant)
  const config = query.value
  const history = useQuery('GET /config/versions', { ...configId, limit: VERSIONS_MAX }, isRelevant)
  const versionNow = config?.published?.number
  // Slow queries are refetched less often, so the history may lag behind the config.
  useEffect(() => {
    const loaded = history.value?.versions
    if (loaded?.every(({ number }) => number !== versionNow) === true) history.refetch()
  }, [versionNow])
  const clients = useConfigClients(configId, isRelevant)
  const draftState = useDraft(configId)
  const { draft, setDraft } = draftState
  const [remoteChange, setRemoteChange] = useState<RemoteChange>()
  const ownContent = useRef<string>(undefined)
  const now = useMemo(() => baseOf(config?.published ?? null, typeFromFileName(dataId)), [config])
  const reconciled = useMemo(
    () => (config === undefined || draft === undefined ? undefined : reconcileDraft(draft, now)),
    [config, draft, now],
  )
  useEffect(() => {
    if (reconciled?.kind === 'published') setDraft(undefined)
    if (reconciled?.kind !== 'merged' && reconciled?.kind !== 'deleted') return
    setDraft(reconciled.draft)
    const { by = null, number = null } = config?.published ?? {}
    setRemoteChange(
      now.content === ownContent.current ? undefined : { kind: reconciled.kind, by, number },
    )
  }, [reconciled])
  const hasDraft = draft !== undefined
  useEffect(() => {
    if (!hasDraft) setRemoteChange(undefined)
  }, [hasDraft])
  const changes = useMemo(() => countChanges(draft), [draft])
  if (config === undefined) return { query, editor: undefined }
  const write = (change: Partial<ConfigDraft>): void => {
    const { content, type } = now
    const next = editDraft({ base: now, content, type, message: '', ...draft }, change)
    const { base } = next
    const isSame =
      next.content === base.content && next.type === base.type && hasSameKey(next, base)
    setDraft(isSame && next.message === '' && next.about === undefined ? undefined : next)
  }
  const versions = history.value?.versions ?? []
  const conflict = reconciled?.kind === 'conflict' ? reconciled.parts : undefined
  const state = { configId, config, now, changes, versions, clients, conflict, write, ownContent }
  const putConfig = (next: ConfigResponse): void => {
    query.setValue(next)
    history.refetch()
    clients.refetch()
  }
  return {
    query,
    editor: { ...state, ...draftState, remoteChange: draft && remoteChange, setConfig: putConfig },
  }
}

function countChanges(draft: ConfigDraft | undefined): number {
  if (draft === undefined) return 0
  const { base, content, type } = draft
  const changes = diffLineHunks(splitTextLines(base.content), splitTextLines(content)).length
  return (
    changes ||
    Number(type !== base.type || !hasSameKey(draft, base) || draft.restored !== undefined)
  )
}

/**
 * Publishes the draft, then stops the gray releases in `stop`. Returns false if another user has
 * published in the meantime; the page then reconciles the draft with that change. Rejects on other
 * errors. The draft is kept unless it was published.
 */
export async function publishDraft(
  editor: ConfigEditor,
  stop: readonly GrayRelease[],
): Promise<boolean> {
  const { configId, draft, setConfig, setDraft } = editor
  if (draft === undefined) return false
  // A publish overwrites the description, which may have changed without a new version.
  const { about } = await fetchConfig(configId)
  try {
    await postConfig(configId, {
      ...draft,
      encryptedDataKey: dataKeyOf(draft),
      about: { ...NO_ATTRIBUTES, ...(about ?? draft.about), ...draft.restored },
      expectedMd5: draft.base.md5,
    })
  } catch (error) {
    const fresh = await fetchConfig(configId).catch(() => undefined)
    if (fresh === undefined || (fresh.published?.md5 ?? '') === draft.base.md5) throw error
    setConfig(fresh)
    return false
  }
  // If stopping fails, the message reports that gray releases remain.
  const stopped = await stopGrayReleases(configId, stop).catch(() => [])
  await announcePublish(editor, draft.content, stopped)
  setDraft(undefined)
  return true
}

/**
 * Reloads the config after `content` was published, and shows the outcome. The undo restores the
 * config as `editor` holds it and restarts the `stopped` gray releases.
 */
export async function announcePublish(
  { configId, config, draft, setConfig }: ConfigEditor,
  content: string | undefined,
  stopped: readonly SavedGrayRelease[],
): Promise<void> {
  const texts = configTexts()
  const fresh = await fetchConfig(configId).catch(() => undefined)
  if (fresh !== undefined) setConfig(fresh)
  const published = fresh?.published
  // Without the resulting version, an undo could revert another user's change.
  if (!fresh || !published || published.content !== content) return toast(texts.wasPublished)
  const version = texts.version(published.number)
  const undo = async (): Promise<void> => {
    await revertConfig(
      configId,
      config,
      published.md5,
      texts.undoOf(version),
      draft?.restored !== undefined,
    )
    await restartGrayReleases(configId, config, stopped)
    setConfig(await fetchConfig(configId))
    toast(texts.isUndone(version))
  }
  const hasGray = grayReleasesOf(fresh).length > 0
  const text = hasGray ? grayTexts().publishedToSome(version) : texts.isPublished(version)
  toast(text, () => void toastOnError(undo()))
}
