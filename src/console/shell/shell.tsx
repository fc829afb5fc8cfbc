import { useEffect } from 'preact/hooks'
import { isAccessRevoked, liveness } from '../api/live.ts'
import { isUpdated, me, meError, namespace, loadMe, viewer, wantsSignIn } from '../api/me.ts'
import { PAGES, startRoute, visiblePages, type ConsolePage } from '../pages.tsx'
import { cliCommand } from '../components/cli-command.ts'
import { CairnLogo, Icon } from '../components/icon.tsx'
import { NeededPermission, QueryError } from '../components/query-result.tsx'
import { number } from '../i18n.ts'
import { currentRoute, linkTo, namespaceId } from '../foundation/router.ts'
import { focusPage } from './focus.ts'
import { isShortcutHelpOpen, ShortcutHelp } from './shortcut-help.tsx'
import { ClickShield } from '../components/click-shield.tsx'
import { ConfirmDialogHost } from '../components/confirm-dialog.tsx'
import { shellTexts } from '../foundation/texts.ts'
import { BulkJobProgress } from '../components/bulk-job.tsx'
import { Toaster } from '../foundation/toast.tsx'
import { SlowWriteNote } from './slow-write-note.tsx'
import { TopBar } from './top-bar.tsx'
import { UpdateBanner } from '../components/update-banner.tsx'
import { fillText } from '../components/fill-text.ts'

/** Maps routes of the Nacos console, which users may have bookmarked, to Cairn's pages. */
const NACOS_PAGES: Readonly<Record<string, string>> = {
  clusterManagement: 'cluster',
  configurationManagement: 'configs',
  historyRollback: 'configs',
  listeningToQuery: 'configs',
  login: 'overview',
  namespace: 'namespaces',
  permissionsManagement: 'people',
  rolesManagement: 'people',
  serviceManagement: 'services',
  subscriberList: 'services',
  userManagement: 'people',
  welcome: 'overview',
}

const mainPages = () => visiblePages().filter(({ isSetting }) => isSetting !== true)
const phonePages = () => mainPages().filter(({ isSidebarOnly }) => isSidebarOnly !== true)
const settingsPages = () => visiblePages().filter(({ isSetting }) => isSetting === true)

/** The console layout: navigation, top bar and the page for the current route. */
export function Shell() {
  const texts = shellTexts()
  const [at, ...path] = currentRoute.value.path
  const requested = at === undefined ? 'overview' : (NACOS_PAGES[at] ?? at)
  const segment = requested === 'overview' ? startRoute() : requested
  const page = PAGES.find((entry) => entry.at === segment)
  const name = page?.name()
  const isStale = liveness.value.state === 'lost'
  // Move the focus to the page after navigating from the menu or the search.
  useEffect(() => {
    if (document.activeElement?.closest('.nav, .pill-nav, .top .find')) focusPage()
  }, [currentRoute.value.path.join('/')])
  useEffect(() => {
    if (at === 'login' && viewer.value === '') wantsSignIn.value = true
  }, [at])
  useEffect(() => {
    document.title = [...path.toReversed().slice(0, 1), name, 'Cairn'].filter(Boolean).join(' · ')
  })
  return (
    <>
      <a class="skip" href="#main" onClick={focusMain}>
        {texts.skip}
      </a>
      <div class="frame">
        <Sidebar activePage={page} />
        <div>
          <TopBar />
          <main id="main" class={isStale ? 'old' : undefined} tabIndex={-1}>
            <Warnings />
            {page?.isSetting === true && <SettingsTabs activePage={page} />}
            {page === undefined ? (
              <PageNotFound />
            ) : (
              // Remount per namespace, because selections and inputs belong to one namespace.
              <NeededPermission.Provider key={namespaceId.value} value={page.needs}>
                <page.component path={path} />
              </NeededPermission.Provider>
            )}
          </main>
        </div>
        <nav class="pill-nav" aria-label={texts.pages}>
          {phonePages().map((entry) => (
            <PageLink key={entry.at} page={entry} isActive={entry === page} size={20} />
          ))}
          <SettingsLink isActive={page?.isSetting === true} />
        </nav>
      </div>
      <Toaster />
      <SlowWriteNote />
      <BulkJobProgress />
      <ConfirmDialogHost />
      <ClickShield />
      <ShortcutHelp />
    </>
  )
}

/**
 * Handles a click on the "Skip to the content" link by focusing the main content. The link cannot
 * jump to `#main`, because the console keeps its route in the URL hash.
 */
function focusMain(event: Event): void {
  event.preventDefault()
  focusPage()
}

function Sidebar({ activePage }: { activePage: ConsolePage | undefined }) {
  const texts = shellTexts()
  const { value } = me
  return (
    <aside class="side" aria-label="Cairn">
      <a class="brand" href={linkTo([])}>
        <CairnLogo />
        Cairn
      </a>
      <nav class="nav" aria-label={texts.pages}>
        {mainPages().map((page) => (
          <PageLink key={page.at} page={page} isActive={page === activePage} />
        ))}
      </nav>
      <nav class="nav" aria-label={texts.settings}>
        <p class="nav-title">{texts.settings}</p>
        {settingsPages().map((page) => (
          <PageLink key={page.at} page={page} isActive={page === activePage} />
        ))}
      </nav>
      {value !== undefined && (
        <p class="side-end">
          {texts.member(value.server, value.members)}
          <br />
          Cairn {value.version}
          <br />
          <button type="button" class="link" onClick={() => (isShortcutHelpOpen.value = true)}>
            {texts.shortcuts}
          </button>
        </p>
      )}
    </aside>
  )
}

function PageLink({
  page,
  isActive,
  size,
}: {
  page: ConsolePage
  isActive: boolean
  size?: number
}) {
  const space = namespace.value
  const count = size === undefined && space !== undefined ? page.count?.(space) : undefined
  return (
    <a href={linkTo([page.at])} aria-current={isActive ? 'page' : undefined}>
      <Icon name={page.icon} size={size ?? 16} />
      <span>{page.name()}</span>
      {count !== undefined && <span class="count">{number(count)}</span>}
    </a>
  )
}

/**
 * The Settings link in the bottom bar on phones. It opens the first settings page, where tabs lead
 * to the others.
 */
function SettingsLink({ isActive }: { isActive: boolean }) {
  const [first] = settingsPages()
  if (first === undefined) return null
  return (
    <a href={linkTo([first.at])} aria-current={isActive ? 'page' : undefined}>
      <Icon name="layers" size={20} />
      <span>{shellTexts().settings}</span>
    </a>
  )
}

function SettingsTabs({ activePage }: { activePage: ConsolePage }) {
  return (
    <nav class="tabs only-narrow" aria-label={shellTexts().settings}>
      {settingsPages().map((entry) => (
        <a
          key={entry.at}
          href={linkTo([entry.at])}
          aria-current={entry === activePage ? 'page' : undefined}
        >
          {entry.name()}
        </a>
      ))}
    </nav>
  )
}

/** The banners shown above every page. */
function Warnings() {
  const texts = shellTexts()
  const { value } = me
  if (value === undefined) {
    const { value: refusal } = meError
    return refusal === undefined ? null : (
      <QueryError refusal={refusal} refetch={() => void loadMe()} />
    )
  }
  return (
    <>
      {!value.canSave && (
        <p class="note bad above" role="alert">
          <Icon name="bad" />
          <span>
            <b>{texts.cannotSave}</b> {texts.stillWorks}
          </span>
        </p>
      )}
      {isAccessRevoked.value && (
        <p class="note warn above" role="alert">
          <Icon name="warn" />
          <span>{texts.accessRevoked(namespaceId.value)}</span>
        </p>
      )}
      {isUpdated.value && <UpdateBanner />}
      {value.isOpen && (
        <p class="note warn above">
          <Icon name="warn" />
          <span>
            {texts.authDisabled}{' '}
            {fillText(texts.enableAuthIn, {
              page: (
                <a class="link" href={linkTo(['people'])}>
                  {texts.accessControl}
                </a>
              ),
            })}
            <span class="narrow">
              {fillText(texts.orRun, { command: <code>{cliCommand('cairn auth enable')}</code> })}
            </span>
          </span>
        </p>
      )}
    </>
  )
}

function PageNotFound() {
  const texts = shellTexts()
  return (
    <p class="note">
      {texts.noPage} <a href={linkTo([])}>{texts.toOverview}</a>
    </p>
  )
}
