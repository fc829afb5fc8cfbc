import { useEffect, useState } from 'preact/hooks'
import type { ConfigResponse, ConfigText, ConfigVersion } from '../../../api/configs.ts'
import { writeLocalStorage, readLocalStorage } from '../../foundation/local-storage.ts'
import { PUBLIC_NAMESPACE_ID } from '../../foundation/namespace-id.ts'
import type { ConfigIdParams } from '../config-list/publish.ts'
import { splitTextLines } from './line-diff.ts'
import { mergeThreeWay, mergedTextOf, type MergeSection } from './merge.ts'

/** The published release on which a draft is based. */
export interface DraftBase {
  readonly number: number | null
  /** The MD5 of the content, or '' if the config did not exist. */
  readonly md5: string
  readonly content: string
  readonly type: string
  /** The config's encrypted data key. Absent in drafts saved by older Cairn versions. */
  readonly encryptedDataKey?: string | undefined
}

/** An unpublished edit of a config, stored in the browser until it is published or discarded. */
export interface ConfigDraft {
  readonly base: DraftBase
  readonly content: string
  readonly type: string
  /** The change message to publish with the draft. */
  readonly message: string
  /** The description, application and tags of a config that does not exist yet. */
  readonly about?: NonNullable<ConfigResponse['about']> | undefined
  /** The description, application and tags that a rollback restores. */
  readonly restored?: ConfigVersion['about']
  /**
   * The Nacos `encryptedDataKey` that belongs to the draft's content. If absent, the key of the
   * release in `base` applies. The two can differ if the draft was copied from an old version or a
   * beta release.
   */
  readonly encryptedDataKey?: string | undefined
}

export function baseOf(published: ConfigText | null, type: string): DraftBase {
  if (published === null) return { number: null, md5: '', content: '', type, encryptedDataKey: '' }
  const { number, md5, content, type: now, encryptedDataKey } = published
  return { number, md5, content, type: now, encryptedDataKey }
}

/** The result of reconciling a draft with a release published in the meantime. */
export type ReconcileResult =
  | { readonly kind: 'current' }
  /** The draft equals the current release. */
  | { readonly kind: 'published' }
  | { readonly kind: 'merged' | 'deleted'; readonly draft: ConfigDraft }
  | { readonly kind: 'conflict'; readonly parts: readonly MergeSection[] }

export function reconcileDraft(draft: ConfigDraft, now: DraftBase): ReconcileResult {
  const { base, content, type } = draft
  if (base.md5 === now.md5) return { kind: 'current' }
  const next = rebase(draft, now)
  if (now.md5 === '') return { kind: 'deleted', draft: { ...next, type } }
  const isSameKey = hasSameKey(draft, now)
  if (content === now.content && next.type === now.type && isSameKey) return { kind: 'published' }
  if (content === base.content && hasSameKey(draft, base)) {
    return { kind: 'merged', draft: { ...next, ...contentOf(now) } }
  }
  // Content encrypted with different keys cannot be merged line by line.
  const parts = isSameKey
    ? mergeThreeWay(base.content, content, now.content)
    : [{ mine: splitTextLines(content), theirs: splitTextLines(now.content) }]
  const merged = mergedTextOf(parts)
  if (merged === undefined) return { kind: 'conflict', parts }
  return { kind: 'merged', draft: { ...next, content: merged } }
}

/**
 * Returns the draft rebased onto the current release `now`, with its content unchanged. Its config
 * type becomes that of the release, unless the user has changed the type.
 */
export function rebase(draft: ConfigDraft, now: DraftBase): ConfigDraft {
  const { base, type, encryptedDataKey = base.encryptedDataKey } = draft
  return { ...draft, encryptedDataKey, base: now, type: type === base.type ? now.type : type }
}

/** Returns a release's content together with the key needed to decrypt it. */
export function contentOf({
  content,
  encryptedDataKey,
}: DraftBase): Pick<ConfigDraft, 'content' | 'encryptedDataKey'> {
  return { content, encryptedDataKey }
}

/** Returns true if the draft and the release use the same encryption key. */
export function hasSameKey({ base, encryptedDataKey }: ConfigDraft, other: DraftBase): boolean {
  const key = encryptedDataKey ?? base.encryptedDataKey
  return key === undefined || key === other.encryptedDataKey
}

/** Applies an edit to a draft. A data key belongs to one ciphertext, so new content has none. */
export function editDraft(draft: ConfigDraft, change: Partial<ConfigDraft>): ConfigDraft {
  const next = { ...draft, ...change }
  if (next.content === draft.content || 'encryptedDataKey' in change) return next
  return { ...next, encryptedDataKey: dataKeyOf({ ...next, encryptedDataKey: undefined }) }
}

/** Returns the data key to publish with a draft. */
export function dataKeyOf({ base, content, encryptedDataKey }: ConfigDraft): string {
  return encryptedDataKey ?? (content === base.content ? (base.encryptedDataKey ?? '') : '')
}

export interface DraftState {
  readonly draft: ConfigDraft | undefined
  readonly setDraft: (next: ConfigDraft | undefined) => void
  /** False if browser storage is full, so the draft is lost when the window closes. */
  readonly isSaved: boolean
}

/**
 * Returns the key of a draft in browser storage. The key leaves the namespace `public` empty,
 * because browsers hold the drafts of earlier releases under such keys.
 */
function storageKeyOf({ namespaceId, groupName, dataId }: ConfigIdParams): string {
  const namespace = namespaceId === PUBLIC_NAMESPACE_ID ? '' : namespaceId
  return `draft.${namespace}/${groupName}/${dataId}`
}

/** Stores the draft of one config in browser storage, shared by all windows. */
export function useDraft(configId: ConfigIdParams): DraftState {
  const name = storageKeyOf(configId)
  const [state, setState] = useState(() => ({ draft: loadDraft(name), isSaved: true }))
  useEffect(() => {
    const onStorage = ({ key }: StorageEvent): void => {
      if (key?.endsWith(name) === true) setState({ draft: loadDraft(name), isSaved: true })
    }
    addEventListener('storage', onStorage)
    return () => removeEventListener('storage', onStorage)
  }, [name])
  const put = (next: ConfigDraft | undefined): void => {
    const text = next && JSON.stringify(next)
    writeLocalStorage(name, text)
    setState({ draft: next, isSaved: readLocalStorage(name) === text })
  }
  return { ...state, setDraft: put }
}

function loadDraft(name: string): ConfigDraft | undefined {
  const text = readLocalStorage(name)
  if (text === undefined) return undefined
  const draft: ConfigDraft = JSON.parse(text)
  return draft
}
