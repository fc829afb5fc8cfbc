/** Tells the requests that change something from the others, and notices those that are slow. */
import { signal } from '@preact/signals'
import { splitRoute, type AnyRoute } from './routes.ts'

/** The routes that change no stored data, although their method is not GET. */
const READING_ROUTES: ReadonlySet<AnyRoute> = new Set<AnyRoute>([
  'POST /config/check',
  'POST /configs/export',
  'POST /configs/unpack',
  'POST /host/impact',
  'POST /import/check',
  'POST /instances/free',
  'POST /namespace/impact',
  'POST /service/check/test',
  'POST /service/impact',
  'POST /webhooks/test',
  'POST /login',
  'POST /login/sso',
  'PUT /login',
  'DELETE /login',
])

/** Most writes end well within this time, and a note about them would only flash. */
const SLOW_MS = 1_500

/** The number of writes that have been waiting for their response for more than `SLOW_MS`. */
export const slowWriteCount = signal(0)

export function isWrite(route: AnyRoute, params: object = {}): boolean {
  const isPreview = 'dryRun' in params && params.dryRun === true
  return !isPreview && splitRoute(route).method !== 'GET' && !READING_ROUTES.has(route)
}

/** Awaits a write, and counts it in `slowWriteCount` while it is slow. */
export async function watchWrite<Result>(write: Promise<Result>): Promise<Result> {
  let isSlow = false
  const timer = setTimeout(() => {
    isSlow = true
    slowWriteCount.value++
  }, SLOW_MS)
  return write.finally(() => {
    clearTimeout(timer)
    if (isSlow) slowWriteCount.value--
  })
}
