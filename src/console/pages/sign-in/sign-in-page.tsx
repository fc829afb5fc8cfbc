import { useEffect, useRef } from 'preact/hooks'
import { endSession, me, wantsSignIn } from '../../api/me.ts'
import { Button } from '../../components/button.tsx'
import { toastOnError } from '../../components/error-toast.ts'
import { shellTexts } from '../../foundation/texts.ts'
import { toggleTheme } from '../../foundation/theme.ts'
import { CairnLogo } from '../../components/icon.tsx'
import { Modal } from '../../components/modal.tsx'
import { language, setLanguage } from '../../i18n.ts'
import { SignInIllustration } from './illustration.tsx'
import { SignInForm } from './sign-in-form.tsx'
import { signInTexts } from './texts.ts'

/** The full-page sign-in screen. */
export function SignInPage() {
  const texts = signInTexts()
  const frame = shellTexts()
  useEffect(() => {
    document.title = `${texts.signIn} · Cairn`
  })
  return (
    <div class="door">
      <main>
        <p class="brand">
          <CairnLogo size={26} />
          Cairn
        </p>
        <SignInForm>
          <div>
            <h1>{texts.signIn}</h1>
            <p class="quiet">
              {texts.toServer} <b>{location.hostname}</b>
            </p>
          </div>
        </SignInForm>
        <div class="door-end">
          <button
            type="button"
            class="copy"
            onClick={() => setLanguage(language.value === 'en' ? 'zh' : 'en')}
          >
            {frame.otherLanguage}
          </button>
          <button type="button" class="copy" onClick={toggleTheme}>
            {frame.theme}
          </button>
        </div>
      </main>
      <aside aria-hidden="true">
        <SignInIllustration />
      </aside>
    </div>
  )
}

/** A sign-in dialog for an anonymous user who can also go on without signing in. */
export function SignInDialog() {
  const dialog = useRef<HTMLDialogElement>(null)
  return (
    <Modal
      dialogRef={dialog}
      class="sign-in"
      labelledBy="sign-in"
      onClose={() => (wantsSignIn.value = false)}
    >
      <SignInForm>
        <h2 id="sign-in">{signInTexts().signIn}</h2>
      </SignInForm>
      <div class="actions">
        <Button
          variant="small plain"
          text={shellTexts().cancel}
          onClick={() => dialog.current?.close()}
        />
      </div>
    </Modal>
  )
}

/** A sign-in dialog for an expired session, which preserves the page behind it. */
export function ReauthDialog() {
  const texts = signInTexts()
  const dialog = useRef<HTMLDialogElement>(null)
  useEffect(() => dialog.current?.showModal(), [])
  const hadSession = (me.value?.name ?? null) !== null
  return (
    <dialog
      ref={dialog}
      class="sign-in"
      aria-labelledby="session-expired"
      onCancel={(event) => event.preventDefault()}
      // Browsers close a dialog on the second Escape regardless.
      onClose={() => dialog.current?.showModal()}
    >
      <SignInForm>
        <div>
          <h2 id="session-expired">{hadSession ? texts.sessionExpired : texts.authEnabled}</h2>
          <p class="quiet">{texts.sessionExpiredNote}</p>
        </div>
      </SignInForm>
      <div class="actions">
        <Button
          variant="small plain"
          text={texts.leave}
          onClick={() => toastOnError(endSession())}
        />
      </div>
    </dialog>
  )
}
