// The provider sends the browser back to the console's page, which passes the response on to the
// server. Meanwhile the ticket stays in session storage, which no other origin can read or write.
import { signal } from '@preact/signals'
import { callRoute } from './client.ts'
import { loadMe, mustSignIn, startSession, wantsSignIn } from './me.ts'

const STORAGE_KEY = 'cairn.sso'
/** The query that makes the console begin a single sign-on. */
export const SSO_QUERY = '?sso'

/** Why the single sign-on has failed, if it has. */
export const ssoError = signal<string | undefined>(undefined)

/** Begins or finishes a single sign-on if the page's URL calls for that, or else loads the user. */
export async function loadSession(): Promise<void> {
  const { search } = location
  try {
    if (search === SSO_QUERY) await begin()
    else if (new URLSearchParams(search).has('state')) await finish(search)
    else await loadMe()
  } catch (error) {
    ssoError.value = error instanceof Error ? error.message : String(error)
    await loadMe()
    // With anonymous access, only the dialog can show the reason.
    if (!mustSignIn.peek()) wantsSignIn.value = true
  }
}

async function begin(): Promise<void> {
  const { origin, pathname, hash } = location
  const returnTo = origin + pathname
  history.replaceState(null, '', returnTo + hash)
  const { url, ticket } = await callRoute('POST /login/sso', { returnTo })
  sessionStorage.setItem(STORAGE_KEY, JSON.stringify({ ticket, hash }))
  location.replace(url)
}

async function finish(query: string): Promise<void> {
  const saved: { ticket: string; hash: string } | null = JSON.parse(
    sessionStorage.getItem(STORAGE_KEY) ?? 'null',
  )
  sessionStorage.removeItem(STORAGE_KEY)
  history.replaceState(null, '', location.origin + location.pathname + (saved?.hash ?? ''))
  dispatchEvent(new HashChangeEvent('hashchange'))
  // This tab has begun no sign-in, so the response is somebody else's.
  if (saved === null) await loadMe()
  else await startSession({ ticket: saved.ticket, query })
}
