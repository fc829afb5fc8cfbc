import { effect, signal } from '@preact/signals'
import { namespaceId } from '../foundation/router.ts'
import { authorizedUrl, isSignedOut } from './client.ts'
import { loadMe, meError, viewer } from './me.ts'
import { ReconnectingEventStream, type LiveEvent } from './event-stream.ts'

/**
 * The state of the console's live updates from the server. `paused` means that the user paused
 * them. `lost` means that the event stream is disconnected, and `since` is the time of the
 * disconnection.
 */
export type Liveness =
  | { readonly state: 'live' | 'paused' | 'starting' }
  | { readonly state: 'lost'; readonly since: Date }

export const liveness = signal<Liveness>({ state: 'starting' })
export const isPaused = signal(false)
/**
 * The time at which the event stream disconnected, or undefined while it is connected. It is set
 * immediately, whereas `liveness` becomes `lost` only after a few seconds.
 */
export const disconnectedSince = signal<Date | undefined>(undefined)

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
    const stream = new ReconnectingEventStream(url, STREAM_LISTENER, disconnectedSince.peek())
    return () => stream.close()
  })
}

const STREAM_LISTENER = {
  onEvent: emit,
  onRefused: (): void => void loadMe(),
  onDisconnect(since: Date): void {
    disconnectedSince.value = since
  },
  onLost(since: Date): void {
    if (liveness.peek().state !== 'lost') liveness.value = { state: 'lost', since }
  },
  onLive(): void {
    disconnectedSince.value = undefined
    liveness.value = { state: 'live' }
  },
}

function emit(event: LiveEvent): void {
  for (const listener of listeners) listener(event)
}
