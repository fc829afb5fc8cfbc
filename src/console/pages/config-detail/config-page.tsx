import { useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { mayWriteConfigs, viewer } from '../../api/me.ts'
import { deferredGoTo, goTo, linkTo, namespaceId } from '../../foundation/router.ts'
import { shieldLastClick } from '../../components/click-shield.tsx'
import { readOnlyReason, toastOnError } from '../../components/error-toast.ts'
import { isTyping } from '../../foundation/is-typing.ts'
import { toast } from '../../foundation/toast.tsx'
import { Button } from '../../components/button.tsx'
import { PageHeader, Breadcrumbs } from '../../components/page-header.tsx'
import { Icon } from '../../components/icon.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { number } from '../../i18n.ts'
import { grayReleasesOf, type GrayRelease } from '../config-list/gray-releases.ts'
import type { ConfigIdParams } from '../config-list/publish.ts'
import { AboutTab } from './about-tab.tsx'
import { ConfigClientsTab } from './clients-tab.tsx'
import { ConflictResolver } from './conflict.tsx'
import { EditTab } from './edit-tab.tsx'
import { HistoryTab } from './history-tab.tsx'
import { ReviewTab } from './review-tab.tsx'
import { configTexts, TABS, type Tab } from './texts.ts'
import { GrayBanners } from './gray-banners.tsx'
import { PublishDuringGrayDialog, publishLabel, StartGrayDialog } from './gray-dialogs.tsx'
import { grayTexts } from './gray-texts.ts'
import { confirmContent } from './use-syntax-check.ts'
import { isEditorFocusRequested } from './focus-request.ts'
import { ChangeMessageField } from './change-message.tsx'
import { versionNumberOf, formatPublishTime } from './version-labels.ts'
import { confirmCollisions, publishDraft } from './publish-draft.ts'
import { useConfigEditor, type ConfigEditor } from './use-config-editor.ts'

const TAB_COMPONENTS = {
  '': EditTab,
  review: ReviewTab,
  clients: ConfigClientsTab,
  history: HistoryTab,
  about: AboutTab,
} as const

/** The page of one config. `path` holds its group, its data ID and the tab. */
export function ConfigPage({ path }: { path: readonly string[] }) {
  const [groupName = '', dataId = '', tabName = ''] = path
  const nsId = namespaceId.value
  const configId = useMemo(
    () => ({ namespaceId: nsId, groupName, dataId }),
    [nsId, groupName, dataId],
  )
  const tab = TABS.find((name) => name === tabName) ?? ''
  // Another user can sign in over an expired session, and must not get the page's draft.
  const key = JSON.stringify([configId, viewer.value])
  return <ConfigView key={key} configId={configId} tab={tab} />
}

function ConfigView({ configId, tab }: { configId: ConfigIdParams; tab: Tab }) {
  const { query, editor } = useConfigEditor(configId)
  const texts = configTexts()
  const { groupName, dataId } = configId
  const Body = TAB_COMPONENTS[tab]
  const isEditing = tab === '' || tab === 'review'
  return (
    <>
      <PageHeader
        title={dataId}
        note={editor && summaryOf(editor)}
        trail={<Breadcrumbs page="configs" text={texts.configs} group={groupName} />}
      >
        {editor !== undefined && <Actions editor={editor} tab={tab} />}
      </PageHeader>
      <Tabs configId={configId} tab={tab} editor={editor} />
      <QueryResult query={query}>
        {() =>
          editor !== undefined && (
            <>
              {!mayWriteConfigs.value && <p class="note above">{readOnlyReason(false)}</p>}
              <GrayBanners editor={editor} />
              <RemoteChangeBanner editor={editor} />
              {isEditing && editor.conflict !== undefined ? (
                <ConflictResolver
                  key={editor.now.revision}
                  editor={editor}
                  parts={editor.conflict}
                />
              ) : (
                <Body editor={editor} />
              )}
            </>
          )
        }
      </QueryResult>
    </>
  )
}

function summaryOf({ config, versions, clients }: ConfigEditor): string {
  const texts = configTexts()
  const { published } = config
  if (published === null && grayReleasesOf(config).length > 0) return grayTexts().onlyGray
  if (published === null) return versions.length === 0 ? texts.isNew : texts.isDeleted
  const version = texts.version(versionNumberOf(published.md5, versions, published))
  const count = clients.value?.clients.length
  return [
    texts.published(version, published.by, formatPublishTime(published.at)),
    count === undefined ? '' : texts.listeners(count),
  ].join(' ')
}

/** A banner that reports another user's change to the config being edited. */
function RemoteChangeBanner({ editor: { remoteChange } }: { editor: ConfigEditor }) {
  const texts = configTexts()
  if (remoteChange === undefined) return null
  const author = remoteChange.by ?? texts.anotherUser
  return (
    <p class="note warn above" role="status">
      <Icon name="warn" />
      {remoteChange.kind === 'deleted'
        ? texts.wasDeleted
        : texts.merged(author, texts.version(remoteChange.number).toLowerCase())}
    </p>
  )
}

function Tabs({
  configId,
  tab,
  editor,
}: {
  configId: ConfigIdParams
  tab: Tab
  editor: ConfigEditor | undefined
}) {
  const texts = configTexts()
  const counts: Partial<Record<Tab, string>> =
    editor === undefined
      ? {}
      : {
          ...(editor.changes > 0 ? { review: texts.changes(editor.changes) } : {}),
          ...(editor.clients.value && { clients: number(editor.clients.value.clients.length) }),
          history: number(editor.versions.length),
        }
  return (
    <nav class="tabs" aria-label={configId.dataId}>
      {TABS.map((name) => (
        <a
          key={name}
          href={linkTo(['configs', configId.groupName, configId.dataId, name].filter(Boolean))}
          aria-current={name === tab ? 'page' : undefined}
        >
          {texts.tabs[name]}
          {counts[name] !== undefined && <small>{counts[name]}</small>}
        </a>
      ))}
    </nav>
  )
}

function Actions({ editor, tab }: { editor: ConfigEditor; tab: Tab }) {
  const texts = configTexts()
  const { configId, draft, setDraft, write, conflict, changes } = editor
  const { phase, start, publish, close } = usePublishing(editor)
  const isReview = tab === 'review'
  const mayWrite = mayWriteConfigs.value
  const isReady = mayWrite && changes > 0 && conflict === undefined && phase === undefined
  const isEmpty = draft?.content.trim() === ''
  const advance = async (): Promise<void> => {
    if (!isReady || (isReview && isEmpty)) return
    if (isReview) await start('formal')
    else goTo(['configs', configId.groupName, configId.dataId, 'review'])
  }
  useShortcuts(advance, configId)
  // Close a dialog when the user leaves the tab with the browser's Back button.
  useLayoutEffect(close, [tab])
  if (tab !== '' && tab !== 'review') return null
  const discard = (): void => {
    setDraft(undefined)
    toast(texts.discarded, () => setDraft(draft))
  }
  const reason =
    conflict === undefined
      ? disabledReason(mayWrite, changes, isReview && isEmpty)
      : texts.resolveConflicts
  return (
    <div class="actions">
      {isReview && draft !== undefined && (
        <ChangeMessageField value={draft.message} write={(message) => write({ message })} />
      )}
      {draft !== undefined && <Button variant="plain" text={texts.discard} onClick={discard} />}
      {mayWrite && changes > 0 && conflict === undefined && isReview && !isEmpty && (
        <Button text={grayTexts().button} onClick={() => isReady && start('gray')} />
      )}
      <button
        key={tab}
        type="button"
        class="button main"
        aria-disabled={!isReady || (isReview && isEmpty)}
        title={reason}
        onClick={() => {
          // The second click of a double click on "Review" must not publish.
          shieldLastClick()
          void advance()
        }}
      >
        {phase === 'publishing'
          ? texts.publishing
          : isReview
            ? publishLabel(editor, [])
            : texts.review(changes)}
      </button>
      {phase === 'startingGray' && <StartGrayDialog editor={editor} onClose={close} />}
      {phase === 'confirmingGray' && (
        <PublishDuringGrayDialog editor={editor} publish={publish} onClose={close} />
      )}
    </div>
  )
}

interface Publishing {
  readonly phase: 'checking' | 'startingGray' | 'confirmingGray' | 'publishing' | undefined
  /** Checks the draft's syntax, then publishes it or opens the dialog that does. */
  readonly start: (kind: 'formal' | 'gray') => Promise<void>
  /** Publishes the draft as the formal release and stops the given gray releases. */
  readonly publish: (stop: readonly GrayRelease[]) => Promise<void>
  readonly close: () => void
}

function usePublishing(editor: ConfigEditor): Publishing {
  const { configId, config, draft, clients } = editor
  const [phase, setPhase] = useState<Publishing['phase']>()
  const close = (): void => setPhase(undefined)
  const publish: Publishing['publish'] = async (stop) => {
    const navigate = deferredGoTo()
    if (!(await publishDraft(editor, stop))) return
    const tab = clients.value?.clients.length ? 'clients' : 'history'
    navigate(['configs', configId.groupName, configId.dataId, tab])
  }
  const run: Publishing['start'] = async (kind) => {
    setPhase('checking')
    if (draft === undefined || !(await confirmCollisions(draft))) return close()
    if (!(await confirmContent(configId.dataId, draft))) return close()
    if (kind === 'gray') return setPhase('startingGray')
    if (grayReleasesOf(config).length > 0) return setPhase('confirmingGray')
    setPhase('publishing')
    await publish([])
    return close()
  }
  const start: Publishing['start'] = async (kind) => {
    if (!(await toastOnError(run(kind)))) close()
  }
  return { phase, start, publish, close }
}

function disabledReason(mayWrite: boolean, changes: number, isEmpty: boolean): string | undefined {
  const texts = configTexts()
  if (!mayWrite) return readOnlyReason(mayWrite)
  if (changes === 0) return texts.nothingToReview
  return isEmpty ? texts.isEmpty : undefined
}

/**
 * Installs the keyboard shortcuts of the config page. Ctrl+Enter calls `advance`, which opens the
 * Review tab or, on that tab, publishes. The `e` key opens the editor.
 */
function useShortcuts(advance: () => Promise<void>, configId: ConfigIdParams): void {
  // Rebind before the next keystroke, so that a just-typed change message is included.
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      // Ignore keys while a modal is open. Checking focus is not enough, since clicking its text
      // clears focus.
      if (document.querySelector('dialog:modal') !== null) return
      const { key, ctrlKey, metaKey, altKey, defaultPrevented, repeat, target } = event
      const isControl = ctrlKey || metaKey
      if (key === 'Enter' && isControl && !defaultPrevented && !repeat) void advance()
      if (key !== 'e' || isControl || altKey || isTyping(target)) return
      event.preventDefault()
      isEditorFocusRequested.value = true
      goTo(['configs', configId.groupName, configId.dataId])
    }
    addEventListener('keydown', onKeyDown)
    return () => removeEventListener('keydown', onKeyDown)
  })
}
