/**
 * The last part of `--wait`. A proxy keeps its own list of instances, and needs some seconds to
 * follow DNS. Cairn cannot see when it has, but knows a proxy by its SRV lookups.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ProxiesResponse } from '../../../api/callers.ts'
import { PROXY_DELAY_MS } from '../../../core/routing/answer-policy.ts'
import { callRoute, type Form } from '../../remote/api-client.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'
import type { ClientCommandContext } from '../command-types.ts'

const CONCURRENCY = 8

/**
 * Asks whether any of the services may have a proxy. An error counts as a yes, because waiting in
 * vain is better than stopping an instance that is in use.
 */
export async function askForProxies(
  url: string,
  services: readonly Form[],
): Promise<ProxiesResponse> {
  let mayHaveProxies = false
  const silent = new Set<string>()
  await forEachConcurrent(services, CONCURRENCY, async (service) => {
    if (mayHaveProxies) return
    const response = await callRoute(url, 'GET /service/proxies', service).catch(() => undefined)
    if (response?.mayHaveProxies !== false) mayHaveProxies = true
    for (const name of response?.silentMembers ?? []) silent.add(name)
  })
  return { mayHaveProxies, silentMembers: [...silent] }
}

/** Call this once DNS caches have expired, because a proxy may read through a cache. */
export async function waitForProxies(
  { url, writeStderr }: Pick<ClientCommandContext, 'url' | 'writeStderr'>,
  services: readonly Form[],
): Promise<void> {
  // Asking a silent member takes seconds, which count as waiting.
  const doneAt = performance.now() + PROXY_DELAY_MS
  if (!(await askForProxies(url, services)).mayHaveProxies) return
  writeStderr(`waiting ${PROXY_DELAY_MS / 1_000} s for proxies\n`)
  await sleep(Math.max(0, doneAt - performance.now()))
}
