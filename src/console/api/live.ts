import { computed, effect, signal } from '@preact/signals'
import { namespaceId } from '../foundation/router.ts'
import { ApiRequestError, authorizedUrl, callRoute, isSignedOut } from './client.ts'
import { loadMe, me, meError, namespace, viewer } from './me.ts'
import { ReconnectingEventStream, type LiveEvent } from './event-stream.ts'

/**
 * The state of the console's live updates from the server. `paused` means that the user paused
 * them. `lost` means that the event stream is disconnected, and `since` is the time of the
 * disconnection. `denied` means that the server works, but the user may read nothing in the
 * selected namespace.
 */
export type Liveness =
  | { readonly state: 'live' | 'paused' | 'starting' | 'denied' }
  | { readonly state: 'lost'; readonly since: Date }

export const liveness = signal<Liveness>({ state: 'starting' })
export const isPaused = signal(false)
/**
 * The time at which the event stream disconnected, or undefined while it is connected. It is set
 * immediately, whereas `liveness` becomes `lost` only after a few seconds.
 */
export const disconnectedSince = signal<Date | undefined>(undefined)

/** Identifies who looks at which namespace. */
const view = computed(() => JSON.stringify([viewer.value, namespaceId.value]))

/**
 * Changes with the view, and with the user's permissions in it. No event tells users that their
 * roles have changed, so pages reload their data whenever this value does.
 */
const access = computed(() => {
  const { isAdmin, mayReadRecords } = me.value ?? {}
  // An administrator's permissions stay the same when a namespace appears or disappears.
  const { mayReadConfigs, mayWriteConfigs, mayWriteServices } =
    (isAdmin ? undefined : namespace.value) ?? {}
  const permissions = [isAdmin, mayReadRecords, mayReadConfigs, mayWriteConfigs, mayWriteServices]
  return view.value + JSON.stringify(permissions)
})

/** The value of `access` for which the server has denied the event stream. */
const deniedAccess = signal<string | undefined>(undefined)
/** The value of `view` when the event stream was last connected. */
const lastLiveView = signal<string | undefined>(undefined)

/** True if the user has lost all access to the selected namespace while looking at it. */
export const isAccessRevoked = computed(
  () => deniedAccess.value === access.value && lastLiveView.value === view.value,
)

type Listener = (event: LiveEvent) => void
const listeners = new Set<Listener>()

/** Subscribes to live events. Returns a function that unsubscribes. */
export function onLiveEvent(listener: Listener): () => void {
  listeners.add(listener)
  return () => {
    listeners.delete(listener)
  }
}

const isHidden = signal(document.hidden)
document.addEventListener('visibilitychange', () => {
  isHidden.value = document.hidden
})

/**
 * Starts live updates. Hidden windows disconnect, because browsers allow only six connections per
 * server.
 */
export function startLiveUpdates(): void {
  let isFirst = true
  effect(() => {
    const url = authorizedUrl('GET /events', { namespaceId: namespaceId.value })
    if (isPaused.value) liveness.value = { state: 'paused' }
    if (isPaused.value || isHidden.value) {
      // A window opened in the background loads its data before it connects.
      isFirst = false
      return undefined
    }
    // Reconnect after a new sign-in, because permissions may differ.
    if (isSignedOut.value || viewer.value === undefined) {
      // The initial requests failed, so pages must reload once connected.
      if (meError.value !== undefined) isFirst = false
      return undefined
    }
    // Events were missed while disconnected, and the stream may not be able to open.
    if (!isFirst) emit('back')
    isFirst = false
    // The server logs each denial, so try again only when the permissions have changed.
    if (deniedAccess.value === access.value) {
      disconnectedSince.value = undefined
      liveness.value = { state: 'denied' }
      return undefined
    }
    if (liveness.peek().state === 'denied') liveness.value = { state: 'starting' }
    const stream = new ReconnectingEventStream(url, STREAM_LISTENER, disconnectedSince.peek())
    return () => stream.close()
  })
}

const STREAM_LISTENER = {
  onEvent: emit,
  onRefused: (): void => void explainRefusal(),
  onDisconnect(since: Date): void {
    disconnectedSince.value = since
  },
  onLost(since: Date): void {
    if (liveness.peek().state !== 'lost') liveness.value = { state: 'lost', since }
  },
  onLive(): void {
    disconnectedSince.value = undefined
    liveness.value = { state: 'live' }
    lastLiveView.value = view.peek()
  },
}

/**
 * Finds out why the server has refused the event stream, because browsers hide the status of that
 * response. `loadMe` notices an ended session. The list of changes needs the same permission as the
 * stream, so its status tells a denial from an outage or an overload.
 */
async function explainRefusal(): Promise<void> {
  await loadMe()
  if (isSignedOut.peek() || meError.peek() !== undefined || namespace.peek() !== undefined) return
  const refusedAccess = access.peek()
  try {
    await callRoute('GET /changes', { namespaceId: namespaceId.peek(), limit: 1 })
  } catch (error) {
    if (error instanceof ApiRequestError && error.status === 403) deniedAccess.value = refusedAccess
  }
}

function emit(event: LiveEvent): void {
  for (const listener of listeners) listener(event)
}
