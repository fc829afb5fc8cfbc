import { batch, computed, signal } from '@preact/signals'
import { namespaceId } from '../foundation/router.ts'
import type { Me } from '../../api/administration.ts'
import { callRoute, isSignedOut, ApiRequestError } from './client.ts'
import type { Params } from './routes.ts'
import { isRenewalDue, saveSession, sessionSecret } from './session.ts'

/** The current user, their permissions and server information. Undefined until loaded. */
export const me = signal<Me | undefined>(undefined)
export const meError = signal<ApiRequestError | undefined>(undefined)

/** True while an anonymous user has the sign-in dialog open, and may still cancel it. */
export const wantsSignIn = signal(false)

/** The server version at the time this page was loaded. */
const version = signal<string | undefined>(undefined)

/** True if the server's version has changed since this page was loaded. */
export const isUpdated = computed(() => {
  const now = me.value?.version ?? undefined
  return now !== undefined && now !== version.value
})

let requestCount = 0
/**
 * The sequence number of the last `GET me` request whose response was applied. Responses to earlier
 * requests are ignored.
 */
let lastApplied = 0

export async function loadMe(): Promise<void> {
  const sequence = ++requestCount
  try {
    const response = await callRoute('GET /me')
    // Accept this response even if a newer request is pending, or a slow server would never get one
    // applied.
    if (sequence <= lastApplied) return
    // The page and its open dialogs stay as they are while the user signs in again.
    if (hasLostAccess(me.peek(), response)) isSignedOut.value = true
    else applyMe(response, sequence)
  } catch (error) {
    if (sequence < lastApplied) return
    meError.value = error instanceof ApiRequestError ? error : new ApiRequestError(0, String(error))
  }
}

function needsSignIn({ isOpen, name, namespaces }: Me): boolean {
  return !isOpen && name === null && namespaces.length === 0
}

function hasLostAccess(before: Me | undefined, after: Me): boolean {
  if (before === undefined || needsSignIn(before)) return false
  return needsSignIn(after) || (before.name !== null && after.name === null && !after.isOpen)
}

function applyMe(response: Me, sequence: number): void {
  lastApplied = sequence
  meError.value = undefined
  version.value ??= response.version ?? undefined
  // Every page depends on `me`, so update it only on a real change to avoid re-rendering.
  if (JSON.stringify(response) !== JSON.stringify(me.value)) me.value = response
}

export function signIn(username: string, password: string): Promise<void> {
  return startSession({ username, password, session: 'console' })
}

export async function startSession(form: Params<'POST /login'>): Promise<void> {
  const { session, ...answer } = await callRoute('POST /login', form)
  batch(() => {
    saveSession(session)
    applyMe(answer, ++requestCount)
    closeSignInDialog()
  })
}

/** Closes the sign-in dialog if another tab has signed in meanwhile. */
export async function adoptSession(): Promise<void> {
  const isAsking = isSignedOut.peek() || wantsSignIn.peek()
  if (!isAsking || sessionSecret.peek() === undefined) return
  const response = await callRoute('GET /me').catch(() => undefined)
  if (response === undefined || response.name === null) return
  batch(() => {
    applyMe(response, ++requestCount)
    closeSignInDialog()
  })
}

function closeSignInDialog(): void {
  isSignedOut.value = false
  wantsSignIn.value = false
}

const RENEW_RETRY_MS = 1_000
let nextRenewalAt = 0

/** Restarts the session's idle timeout. Only user input may call this, never background polling. */
export async function renewSession(): Promise<void> {
  if (!isRenewalDue() || isSignedOut.peek() || Date.now() < nextRenewalAt) return
  nextRenewalAt = Infinity
  const secret = sessionSecret.peek()
  try {
    const response = await callRoute('PUT /login')
    if (secret === sessionSecret.peek()) saveSession(response)
  } catch (error) {
    // After other errors, later input tries again.
    const hasEnded = error instanceof ApiRequestError && error.status === 401
    if (hasEnded && secret === sessionSecret.peek()) saveSession({ expiresInMs: 0 })
  } finally {
    nextRenewalAt = Date.now() + RENEW_RETRY_MS
  }
}

export async function endSession(): Promise<void> {
  try {
    await callRoute('DELETE /login')
  } finally {
    // Sign out in the browser even if the server failed to record it.
    me.value = undefined
    closeSignInDialog()
    saveSession(undefined)
    lastApplied = requestCount
    await loadMe()
  }
}

/** True if nothing is visible without signing in. */
export const mustSignIn = computed(() => {
  const { value } = me
  if (value === undefined) return meError.value?.status === 401
  return needsSignIn(value)
})

/**
 * The current user's name: '' for anonymous access, or undefined while the user is not loaded or
 * must sign in.
 */
export const viewer = computed(() =>
  mustSignIn.value || me.value === undefined ? undefined : (me.value.name ?? ''),
)

/** True if this server is a member of a multi-member cluster. */
export const isClustered = computed(() => (me.value?.members ?? 1) > 1)

/** The selected namespace, with the current user's permissions in it. */
export const namespace = computed(() =>
  me.value?.namespaces.find(({ id }) => id === namespaceId.value),
)

/** Returns a namespace's display name, followed by its ID if another namespace has that name. */
export function namespaceLabel(id: string): string {
  const all = me.value?.namespaces ?? []
  const name = all.find((entry) => entry.id === id)?.name || id
  const isShared = all.some((other) => other.id !== id && (other.name || other.id) === name)
  return isShared ? `${name} (${id})` : name
}

export const namespaceName = computed(() => namespaceLabel(namespaceId.value))

/** The other namespaces whose configs the current user may read. */
export const otherNamespaces = computed(() =>
  (me.value?.namespaces ?? []).filter((entry) => entry !== namespace.value && entry.mayReadConfigs),
)

export const mayWriteServices = computed(() => namespace.value?.mayWriteServices ?? false)
export const mayWriteConfigs = computed(() => namespace.value?.mayWriteConfigs ?? false)
