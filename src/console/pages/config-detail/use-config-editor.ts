import { useEffect, useMemo, useState } from 'preact/hooks'
import type {
  ConfigResponse,
  ConfigClientsResponse,
  ConfigVersion,
  ConfigVersions,
} from '../../../api/configs.ts'
import { apiGet } from '../../api/client.ts'
import { useQuery, type QueryState } from '../../api/use-query.ts'
import { toastOnError, userErrorMessage } from '../../shell/error-toast.ts'
import { toast } from '../../shell/toast.tsx'
import {
  CONFIG_API,
  endBetaRelease,
  postConfig,
  type ConfigIdParams,
} from '../config-list/publish.ts'
import { revertConfig } from '../config-list/revert.ts'
import { typeFromFileName } from './syntax-highlight.ts'
import {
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
import { configTexts } from './texts.ts'
import { useConfigClients } from './use-clients.ts'
import { versionNumberOf } from './version-labels.ts'

const VERSIONS_MAX = 1_000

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
   * config type or encryption key changed.
   */
  readonly changes: number
  readonly versions: readonly ConfigVersion[]
  readonly clients: QueryState<ConfigClientsResponse>
  /** The merge sections, if the draft conflicts with another user's release. */
  readonly conflict: readonly MergeSection[] | undefined
  readonly remoteChange: RemoteChange | undefined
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
  const query = useQuery<ConfigResponse>(CONFIG_API, { ...configId }, isRelevant)
  const config = query.value
  const history = useQuery<ConfigVersions>(
    `${CONFIG_API}/versions`,
    { ...configId, limit: VERSIONS_MAX },
    isRelevant,
  )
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
    setRemoteChange({ kind: reconciled.kind, by, number })
  }, [reconciled])
  const hasDraft = draft !== undefined
  useEffect(() => {
    if (!hasDraft) setRemoteChange(undefined)
  }, [hasDraft])
  const changes = useMemo(() => countChanges(draft), [draft])
  if (config === undefined) return { query, editor: undefined }
  const write = (change: Partial<ConfigDraft>): void => {
    const { content, type } = now
    const next = { base: now, content, type, message: '', ...draft, ...change }
    const { base } = next
    const isSame =
      next.content === base.content && next.type === base.type && hasSameKey(next, base)
    setDraft(isSame && next.message === '' ? undefined : next)
  }
  const versions = history.value?.versions ?? []
  const conflict = reconciled?.kind === 'conflict' ? reconciled.parts : undefined
  const state = { configId, config, now, changes, versions, clients, conflict, write }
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
  return changes || Number(type !== base.type || !hasSameKey(draft, base))
}

/**
 * Publishes the draft and returns true on success. On failure the draft is kept and reconciled with
 * any concurrent change.
 */
export async function publishDraft(editor: ConfigEditor): Promise<boolean> {
  const { configId, config, draft, setConfig, setDraft } = editor
  if (draft === undefined) return false
  const texts = configTexts()
  const { about, published, trial } = config
  try {
    await postConfig(configId, {
      content: draft.content,
      type: draft.type,
      encryptedDataKey: draft.encryptedDataKey ?? published?.encryptedDataKey ?? '',
      about: about ?? undefined,
      message: draft.message,
      expectedMd5: draft.base.md5,
    })
  } catch (error) {
    const fresh = await apiGet<ConfigResponse>(CONFIG_API, { ...configId }).catch(() => undefined)
    const wasChanged = fresh !== undefined && (fresh.published?.md5 ?? '') !== draft.base.md5
    // The page then reports the concurrent change and its effect on the draft.
    if (wasChanged) setConfig(fresh)
    else toast(userErrorMessage(error))
    return false
  }
  const fresh = await apiGet<ConfigResponse>(CONFIG_API, { ...configId }).catch(() => undefined)
  setDraft(undefined)
  if (fresh === undefined) return true
  // The beta content is now the formal release, so end the beta.
  if (trial !== null && trial.content === draft.content)
    await toastOnError(endBetaRelease(configId))
  setConfig(fresh)
  const version = texts.version(versionNumberOf('', [], fresh.published))
  toast(texts.isPublished(version), () => void undo(editor, fresh))
  return true
}

async function undo(
  { configId, config, setConfig }: ConfigEditor,
  done: ConfigResponse,
): Promise<void> {
  const texts = configTexts()
  const version = texts.version(done.published?.number ?? null)
  const undoing = async (): Promise<void> => {
    await revertConfig(configId, config, done.published?.md5 ?? '', texts.undoOf(version))
    setConfig(await apiGet<ConfigResponse>(CONFIG_API, { ...configId }))
  }
  if (await toastOnError(undoing())) toast(texts.isUndone(version))
}
