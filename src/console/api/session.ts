import { computed, signal } from '@preact/signals'
import type { SessionResponse } from '../../api/sign-in.ts'
import { writeLocalStorage, readLocalStorage } from '../foundation/local-storage.ts'

// Browsers send a cookie to every port of a host, so the console's cookie is valid only together
// with a secret. The secret is kept in local storage, which no other origin can read.

interface StoredSession {
  readonly secret: string
  /** The time at which to renew the session, in ms since the epoch by the browser's clock. */
  readonly renewAt: number
  readonly expiresAt: number
}

/**
 * The local storage key of the session. It includes the URL path, because a proxy may serve several
 * servers under different paths of one origin.
 */
const STORAGE_KEY = `session:${new URL('.', location.href).pathname}`
const RENEW_INTERVAL_MS = 60_000

const session = signal(load())
// All tabs share the cookie, so they follow each other's logins and renewals.
addEventListener('storage', () => {
  session.value = load()
})

export const sessionSecret = computed(() => session.value?.secret)

/** Stores the result of a login or renewal. Undefined forgets the session. */
export function saveSession(response: SessionResponse | undefined): void {
  const secret = response?.secret ?? sessionSecret.peek()
  if (response === undefined || secret === undefined) session.value = undefined
  else {
    const now = Date.now()
    const renewAt = now + Math.min(RENEW_INTERVAL_MS, response.expiresInMs / 4)
    session.value = { secret, renewAt, expiresAt: now + response.expiresInMs }
  }
  writeLocalStorage(STORAGE_KEY, session.value && JSON.stringify(session.value))
}

export function isSessionExpired(): boolean {
  return Date.now() >= (session.peek()?.expiresAt ?? Infinity)
}

export function isRenewalDue(): boolean {
  return Date.now() >= (session.peek()?.renewAt ?? Infinity) && !isSessionExpired()
}

function load(): StoredSession | undefined {
  try {
    const stored: StoredSession | null = JSON.parse(readLocalStorage(STORAGE_KEY) ?? 'null')
    return stored ?? undefined
  } catch {
    return undefined
  }
}
