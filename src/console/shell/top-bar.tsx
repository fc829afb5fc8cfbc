import { useState } from 'preact/hooks'
import { isSignedOut } from '../api/client.ts'
import { isPaused, liveness } from '../api/live.ts'
import { isBehind } from '../api/staleness.ts'
import { settleDrafts } from '../pages/config-detail/draft-storage.ts'
import { me, endSession, wantsSignIn } from '../api/me.ts'
import { ChangePasswordDialog } from '../pages/sign-in/change-password-dialog.tsx'
import { signInTexts } from '../pages/sign-in/texts.ts'
import { Button } from '../components/button.tsx'
import { namespaceOptions } from '../components/select.tsx'
import { Icon } from '../components/icon.tsx'
import { Menu } from '../components/menu.tsx'
import { shortTime } from '../components/time.tsx'
import { language, setLanguage } from '../i18n.ts'
import { currentRoute, goTo, namespaceId } from '../foundation/router.ts'
import { toastOnError } from '../components/error-toast.ts'
import { SearchBox } from './search.tsx'
import { isPhone } from '../foundation/is-mobile.ts'
import { shellTexts } from '../foundation/texts.ts'
import { toggleTheme } from '../foundation/theme.ts'

/**
 * The top bar of every page, with the namespace selector, search box, live-update indicator and
 * account menu.
 */
export function TopBar() {
  const texts = shellTexts()
  const name = me.value?.name ?? ''
  return (
    <header class="top">
      <NamespaceSwitcher />
      <SearchBox />
      <div class="top-end">
        <LiveIndicator />
        <LanguageToggle />
        <button type="button" class="icon turn" aria-label={texts.theme} onClick={toggleTheme}>
          <Icon name="theme" />
        </button>
        <SignInButton />
        {name === '' ? <AppearanceMenu /> : <AccountMenu name={name} />}
      </div>
    </header>
  )
}

/** Lets an anonymous user sign in while authentication covers only a part of the server. */
function SignInButton() {
  const { value } = me
  if (value === undefined || value.name !== null || value.isOpen || isSignedOut.value) return null
  return (
    <Button
      variant="small"
      text={signInTexts().signIn}
      onClick={() => (wantsSignIn.value = true)}
    />
  )
}

function LanguageToggle() {
  return (
    <button
      type="button"
      class="button small plain"
      lang={language.value === 'en' ? 'zh-CN' : 'en'}
      onClick={() => setLanguage(language.value === 'en' ? 'zh' : 'en')}
    >
      {shellTexts().otherLanguage}
    </button>
  )
}

/** The language and theme menu on phones when no user is signed in. */
function AppearanceMenu() {
  if (!isPhone.value) return null
  return (
    <Menu label={shellTexts().appearance}>
      <AppearanceButtons />
    </Menu>
  )
}

function AppearanceButtons() {
  return (
    <>
      <LanguageToggle />
      <Button variant="small plain" text={shellTexts().theme} onClick={toggleTheme} />
    </>
  )
}

/** The account menu. On phones it also holds the language and theme buttons. */
function AccountMenu({ name }: { name: string }) {
  const texts = signInTexts()
  const [isChanging, setChanging] = useState(false)
  return (
    <>
      <Menu label={shellTexts().account(name)} letter={name.slice(0, 1).toUpperCase()}>
        <p>{name}</p>
        {me.value?.sso !== true && (
          <Button variant="small plain" text={texts.change} onClick={() => setChanging(true)} />
        )}
        {isPhone.value && <AppearanceButtons />}
        <Button
          variant="small plain"
          text={texts.signOut}
          onClick={async () => (await settleDrafts(name)) && toastOnError(endSession())}
        />
      </Menu>
      {isChanging && <ChangePasswordDialog name={name} onClose={() => setChanging(false)} />}
    </>
  )
}

/**
 * The namespace selector. Switching drops the page's filters, which belong to the previous
 * namespace.
 */
function NamespaceSwitcher() {
  const texts = shellTexts()
  const namespaces = me.value?.namespaces ?? []
  const currentId = namespaceId.value
  const isKnown = namespaces.some(({ id }) => id === currentId)
  const { path } = currentRoute.value
  return (
    <label class="place">
      <span>{texts.namespace}</span>
      <select
        aria-label={texts.namespace}
        value={currentId}
        onChange={({ currentTarget }) => goTo(path.slice(0, 1), { namespace: currentTarget.value })}
      >
        {!isKnown && <option value={currentId}>{currentId}</option>}
        {namespaceOptions(namespaces)}
      </select>
      <Icon name="down" />
    </label>
  )
}

function togglePause(): void {
  isPaused.value = !isPaused.value
}

function LiveIndicator() {
  const texts = shellTexts()
  const now = liveness.value
  const state = now.state === 'live' && isBehind.value ? 'behind' : now.state
  const text =
    now.state === 'lost'
      ? texts.disconnectedSince(shortTime(now.since.toISOString(), true))
      : texts[state === 'behind' ? state : now.state]
  return (
    <button
      type="button"
      class={`live ${state}`}
      aria-pressed={now.state === 'live'}
      onClick={togglePause}
    >
      <i />
      <span>{text}</span>
    </button>
  )
}
