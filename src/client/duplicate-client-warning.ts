import type { ClientSettings } from './options.ts'

/**
 * The number of open clients in this process for each combination of servers, namespace and user.
 */
const OPEN_CLIENTS = new Map<string, number>()

/**
 * Counts a new client and logs a warning when a second one has the same settings, because creating
 * a client per lookup can overload a registry. Returns the function to call when the client closes.
 */
export function trackClient({
  servers,
  endpoint,
  namespace,
  login,
  log,
}: ClientSettings): () => void {
  const key = JSON.stringify([servers, endpoint, namespace, login?.username])
  const count = (OPEN_CLIENTS.get(key) ?? 0) + 1
  OPEN_CLIENTS.set(key, count)
  if (count === 2) {
    log('nacos: this process has two clients with the same settings; share one client instead')
  }
  return () => {
    const remaining = (OPEN_CLIENTS.get(key) ?? 1) - 1
    if (remaining > 0) OPEN_CLIENTS.set(key, remaining)
    else OPEN_CLIENTS.delete(key)
  }
}
