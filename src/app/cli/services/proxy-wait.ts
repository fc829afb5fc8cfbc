/**
 * The last part of `--wait`. A proxy keeps its own list of instances, and needs some seconds to
 * follow DNS. Cairn cannot see when it has, but knows a proxy by its SRV lookups.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { callRoute, type Form } from '../../remote/api-client.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'
import type { ClientCommandContext } from '../command-types.ts'

/** The time within which HAProxy, nginx and `cairn service watch` follow a change in DNS. */
export const PROXY_DELAY_MS = 5_000
const CONCURRENCY = 8

/**
 * Returns true unless the server says that none of the services has a proxy. An error means that
 * nobody knows, and waiting in vain is better than stopping an instance that is in use.
 */
export async function mayHaveProxies(url: string, services: readonly Form[]): Promise<boolean> {
  let isFound = false
  await forEachConcurrent(services, CONCURRENCY, async (service) => {
    if (isFound) return
    const response = await callRoute(url, 'GET /service/proxies', service).catch(() => undefined)
    if (response?.mayHaveProxies !== false) isFound = true
  })
  return isFound
}

/** Call this once DNS caches have expired, because a proxy may read through a cache. */
export async function waitForProxies(
  { url, writeStderr }: Pick<ClientCommandContext, 'url' | 'writeStderr'>,
  services: readonly Form[],
): Promise<void> {
  // Asking a silent member takes seconds, which count as waiting.
  const doneAt = performance.now() + PROXY_DELAY_MS
  if (!(await mayHaveProxies(url, services))) return
  writeStderr(`waiting ${PROXY_DELAY_MS / 1_000} s for proxies\n`)
  await sleep(Math.max(0, doneAt - performance.now()))
}
