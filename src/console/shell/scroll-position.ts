/** How long a restored position waits for the page to load enough content, in ms. */
const RESTORE_MS = 5_000
/** The number of history entries whose position is remembered. Browsers keep about 50. */
const POSITIONS_MAX = 100
/** A route with this many equal segments shows the same object, for example in another tab. */
const OBJECT_SEGMENTS = 3
const USER_INPUT = ['wheel', 'keydown', 'pointerdown']

/**
 * Restores the scroll position on Back and Forward, and starts a new page at the top. The browser
 * cannot do this itself, because the page is still empty when it tries.
 */
export function installScrollRestoration(): void {
  const positions = new Map<number, number>()
  let entry = entryId()
  let restoring: AbortController | undefined
  history.scrollRestoration = 'manual'
  // By the time of `hashchange`, the previous page may be gone already.
  addEventListener('scroll', () => positions.set(entry, scrollY), { passive: true })
  addEventListener('hashchange', ({ oldURL, newURL }) => {
    restoring?.abort()
    const [oldest] = positions.keys()
    if (positions.size > POSITIONS_MAX && oldest !== undefined) positions.delete(oldest)
    entry = entryId()
    const position = positions.get(entry)
    if (position !== undefined) restoring = restore(position)
    else if (objectOf(oldURL) !== objectOf(newURL)) scrollTo(0, 0)
  })
}

/** Returns the ID of the current history entry. Assigns one if the entry is new. */
function entryId(): number {
  const state: unknown = history.state
  if (typeof state === 'number') return state
  const id = performance.timeOrigin + performance.now()
  history.replaceState(id, '')
  return id
}

function objectOf(url: string): string {
  const [path = ''] = new URL(url).hash.replace(/^#\/?/, '').split('?')
  return path.split('/').slice(0, OBJECT_SEGMENTS).join('/')
}

/** Scrolls to `position` whenever the page's height changes, until the user takes over. */
function restore(position: number): AbortController {
  const controller = new AbortController()
  const { signal } = controller
  const observer = new ResizeObserver(() => scrollTo(0, position))
  observer.observe(document.body)
  signal.addEventListener('abort', () => observer.disconnect())
  for (const type of USER_INPUT) {
    addEventListener(type, () => controller.abort(), { signal, capture: true, passive: true })
  }
  setTimeout(() => controller.abort(), RESTORE_MS)
  return controller
}
