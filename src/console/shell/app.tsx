import { isSignedOut } from '../api/client.ts'
import { me, meError, mustSignIn, wantsSignIn } from '../api/me.ts'
import { SignInPage, SignInDialog, ReauthDialog } from '../pages/sign-in/sign-in-page.tsx'
import { Shell } from './shell.tsx'

/** The root component, which shows the console or the sign-in page. */
export function ConsoleApp() {
  if (mustSignIn.value) return <SignInPage />
  // Wait for the user's permissions, so that pages do not send requests that would be denied.
  if (me.value === undefined && meError.value === undefined) return null
  return (
    <>
      <Shell />
      {isSignedOut.value ? <ReauthDialog /> : wantsSignIn.value && <SignInDialog />}
    </>
  )
}
