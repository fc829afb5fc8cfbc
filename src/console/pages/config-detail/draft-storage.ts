/**
 * Keeps drafts in the browser's local storage, which all windows share.
 *
 * A draft belongs to the user who wrote it, and its key names that user, so that the next user of
 * the browser does not get it. A draft without an owner was written without signing in, or by an
 * earlier release. The first user who opens its config and may write it takes it over.
 */
import { useEffect, useState } from 'preact/hooks'
import { mayWriteConfigs, viewer } from '../../api/me.ts'
import { choiceDialog } from '../../components/confirm-dialog.tsx'
import {
  listLocalStorage,
  readLocalStorage,
  writeLocalStorage,
} from '../../foundation/local-storage.ts'
import { PUBLIC_NAMESPACE_ID } from '../../foundation/namespace-id.ts'
import { defineTexts, plural } from '../../i18n.ts'
import type { ConfigIdParams } from '../config-list/publish.ts'
import type { ConfigDraft } from './draft.ts'

const signOutTexts = defineTexts(
  {
    title: (count: number) => `Keep ${plural(count, 'draft', 'drafts')} in this browser?`,
    text:
      'The console shows your drafts only to you. They are stored unencrypted, so delete them ' +
      'if other people use this browser.',
    keep: 'Keep and sign out',
    remove: 'Delete and sign out',
  },
  {
    title: (count) => `在此浏览器中保留 ${count} 份草稿？`,
    text: '控制台只向你显示你的草稿。草稿未加密存储，如果其他人也使用此浏览器，请删除草稿。',
    keep: '保留并退出',
    remove: '删除并退出',
  },
)

export interface DraftState {
  readonly draft: ConfigDraft | undefined
  readonly setDraft: (next: ConfigDraft | undefined) => void
  /** False if browser storage is full, so the draft is lost when the window closes. */
  readonly isSaved: boolean
}

/** Returns the start of the keys of a user's drafts. `user` is '' for drafts without an owner. */
function prefixOf(user: string): string {
  return user === '' ? 'draft.' : `draft-of.${encodeURIComponent(user)}/`
}

/**
 * Returns the key of a draft. The key leaves the namespace `public` empty, because browsers hold
 * the drafts of earlier releases under such keys.
 */
function storageKeyOf(user: string, { namespaceId, groupName, dataId }: ConfigIdParams): string {
  const namespace = namespaceId === PUBLIC_NAMESPACE_ID ? '' : namespaceId
  return `${prefixOf(user)}${namespace}/${groupName}/${dataId}`
}

/** Stores the current user's draft of one config. Mount it again when the user changes. */
export function useDraft(configId: ConfigIdParams): DraftState {
  const user = viewer.value ?? ''
  const key = storageKeyOf(user, configId)
  const [state, setState] = useState(() => ({ draft: loadDraft(user, configId), isSaved: true }))
  useEffect(() => {
    const onStorage = (event: StorageEvent): void => {
      if (event.key?.endsWith(key) === true)
        setState({ draft: loadDraft(user, configId), isSaved: true })
    }
    addEventListener('storage', onStorage)
    return () => removeEventListener('storage', onStorage)
  }, [key])
  const put = (next: ConfigDraft | undefined): void => {
    const text = next && JSON.stringify(next)
    writeLocalStorage(key, text)
    setState({ draft: next, isSaved: readLocalStorage(key) === text })
  }
  return { ...state, setDraft: put }
}

function loadDraft(user: string, configId: ConfigIdParams): ConfigDraft | undefined {
  const key = storageKeyOf(user, configId)
  const own = user === '' ? undefined : readLocalStorage(key)
  const text = own ?? takeOverDraft(storageKeyOf('', configId), key)
  if (text === undefined) return undefined
  const draft: ConfigDraft = JSON.parse(text)
  return draft
}

/** Moves a draft without an owner to the user's key, and returns its text. */
function takeOverDraft(ownerlessKey: string, key: string): string | undefined {
  const text = mayWriteConfigs.peek() ? readLocalStorage(ownerlessKey) : undefined
  if (text === undefined || key === ownerlessKey) return text
  writeLocalStorage(key, text)
  if (readLocalStorage(key) === text) writeLocalStorage(ownerlessKey, undefined)
  return text
}

/** Asks a user who signs out whether to delete their drafts. Returns false if the user cancels. */
export async function settleDrafts(user: string): Promise<boolean> {
  const prefix = prefixOf(user)
  const keys = listLocalStorage().filter((key) => key.startsWith(prefix))
  if (keys.length === 0) return true
  const { title, text, keep, remove } = signOutTexts()
  const choice = await choiceDialog({
    title: title(keys.length),
    text,
    warnings: keys.map((key) => key.slice(prefix.length).replace(/^\//, '')),
    choices: [keep, remove],
  })
  if (choice === remove) for (const key of keys) writeLocalStorage(key, undefined)
  return choice !== undefined
}
