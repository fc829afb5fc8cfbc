import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type {
  ConfigAbout,
  ConfigResponse,
  ConfigClientsResponse,
  ConfigVersion,
} from '../../../api/configs.ts'
import { useQuery, type QueryState } from '../../api/use-query.ts'
import { toast } from '../../foundation/toast.tsx'
import type { ConfigIdParams } from '../config-list/publish.ts'
import { typeFromFileName } from './syntax-highlight.ts'
import {
  baseOf,
  draftAttributeChanges,
  draftDetailsOf,
  editDraft,
  hasSameKey,
  keptDetailsOf,
  reconcileDraft,
  type DraftBase,
  type ConfigDraft,
  type ReconcileResult,
} from './draft.ts'
import { useDraft, type DraftState } from './draft-storage.ts'
import { diffLineHunks, splitTextLines } from './line-diff.ts'
import type { MergeSection } from './merge.ts'
import { configTexts } from './texts.ts'
import { useConfigClients } from './use-clients.ts'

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
  /** The details that the config has once the draft is published. */
  readonly details: ConfigAbout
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
  const ownContent = useRef<string>(undefined)
  const now = useMemo(() => config && baseOf(config, typeFromFileName(dataId)), [config])
  const reconciled = useMemo(() => draft && now && reconcileDraft(draft, now), [draft, now])
  const remoteChange = useRemoteChange(reconciled, config, draftState, ownContent)
  const changes = useMemo(() => countChanges(draft), [draft])
  if (config === undefined || now === undefined) return { query, editor: undefined }
  const write = (change: Partial<ConfigDraft>): void => {
    const { content, type } = now
    const next = editDraft({ base: now, content, type, message: '', ...draft }, change)
    setDraft(isEmptyDraft(next) ? undefined : next)
  }
  const versions = history.value?.versions ?? []
  const kept = keptDetailsOf(now, versions)
  const details = draft === undefined ? kept : draftDetailsOf(draft, kept)
  const conflict = reconciled?.kind === 'conflict' ? reconciled.parts : undefined
  const state = { configId, config, now, details, changes, versions, clients, conflict }
  const setConfig = (next: ConfigResponse): void => {
    query.setValue(next)
    history.refetch()
    clients.refetch()
  }
  return { query, editor: { ...state, ...draftState, remoteChange, ownContent, write, setConfig } }
}

/** Stores a reconciled draft, and returns the change of another user that the page reports. */
function useRemoteChange(
  reconciled: ReconcileResult | undefined,
  config: ConfigResponse | undefined,
  { draft, setDraft }: DraftState,
  ownContent: ConfigEditor['ownContent'],
): RemoteChange | undefined {
  const [remoteChange, setRemoteChange] = useState<RemoteChange>()
  useEffect(() => {
    const { by = null, number = null, content } = config?.published ?? {}
    if (reconciled?.kind === 'published') {
      const texts = configTexts()
      if (draft?.isUnconfirmed) toast(texts.isPublished(texts.version(number)))
      setDraft(undefined)
    }
    if (reconciled === undefined || !('draft' in reconciled)) return
    setDraft(reconciled.draft)
    if (reconciled.kind === 'described') return
    const isOwn = content !== undefined && content === ownContent.current
    setRemoteChange(isOwn ? undefined : { kind: reconciled.kind, by, number })
  }, [reconciled])
  const hasDraft = draft !== undefined
  useEffect(() => {
    if (!hasDraft) setRemoteChange(undefined)
  }, [hasDraft])
  return draft && remoteChange
}

function isEmptyDraft(draft: ConfigDraft): boolean {
  const { base, content, message } = draft
  const hasSameText = content === base.content && hasSameKey(draft, base)
  return hasSameText && message === '' && draftAttributeChanges(draft).length === 0
}

function countChanges(draft: ConfigDraft | undefined): number {
  if (draft === undefined) return 0
  const { base, content } = draft
  const changes = diffLineHunks(splitTextLines(base.content), splitTextLines(content)).length
  return changes || Number(!hasSameKey(draft, base) || draftAttributeChanges(draft).length > 0)
}
