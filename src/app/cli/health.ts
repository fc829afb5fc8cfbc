import { Resolver } from 'node:dns/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { CairnError, errorMessage } from '../../kernel/errors.ts'
import { localServerUrl } from './local-server-url.ts'
import { fetchWithKey } from '../remote/api-client.ts'
import type { ClientCommandContext } from './command-types.ts'
import type { Settings } from '../settings/settings.ts'
import { routeUrl } from '../remote/server-url.ts'
import { foreignResponseError } from '../remote/foreign-response.ts'

/** Timeout of one health probe. Shorter than the usual timeout of a container health check. */
const PROBE_TIMEOUT_MS = 3_000
/**
 * The time for which `--wait` requires the server to be ready, so that a server that crashes soon
 * after starting does not pass.
 */
const READY_MS = 4_000
const PROBE_INTERVAL_MS = 1_000
/** The time for finding a member of a list that responds. */
const LIST_TIMEOUT_MS = 8_000

type HealthContext = Pick<ClientCommandContext, 'url' | 'servers' | 'write' | 'writeStderr'>

interface ProbeResult {
  readonly isReady: boolean
  /** The message to print: the response body or a connection error. */
  readonly message: string
  /** The time for which the server says that it has been ready, if it says so. */
  readonly readyMs?: number | undefined
}

/**
 * Runs `cairn health`. Returns 0 if the server is ready. Otherwise prints the reason to standard
 * error and returns 1.
 */
export async function runHealth(context: HealthContext): Promise<number> {
  const { write, writeStderr } = context
  const { isReady, message } = await probeReadiness(context)
  if (isReady) write(message)
  else writeStderr(message)
  return isReady ? 0 : 1
}

/**
 * Runs `cairn health --wait`, which polls until the server has been ready for several seconds and
 * DNS responds.
 */
export async function awaitHealth(
  seconds: number,
  settings: Settings,
  context: HealthContext,
): Promise<number> {
  const { write, writeStderr } = context
  const deadline = performance.now() + seconds * 1_000
  let readySince = Number.POSITIVE_INFINITY
  for (;;) {
    const { isReady, message, readyMs } = await probeReadiness(context)
    const { url } = context
    const isLocal = new URL(url).origin === new URL(localServerUrl(settings)).origin
    const problem = isReady ? await probeDns(isLocal ? url : undefined, settings) : message
    const now = performance.now()
    if (problem !== undefined) readySince = Number.POSITIVE_INFINITY
    else readySince = readyMs === undefined ? Math.min(readySince, now) : now - readyMs
    if (now - readySince >= READY_MS) {
      write(message)
      return 0
    }
    // A server that is ready at the deadline gets the time to prove that it stays so.
    const graceMs = problem === undefined ? READY_MS + PROBE_INTERVAL_MS : 0
    if (now > deadline + graceMs) {
      writeStderr(problem ?? 'cairn: the server does not stay ready\n')
      return 1
    }
    await sleep(PROBE_INTERVAL_MS)
  }
}

/** Probes the server, or the best member of a list. */
async function probeReadiness({ url, servers }: HealthContext): Promise<ProbeResult> {
  const options = { isIdempotent: true, signal: AbortSignal.timeout(LIST_TIMEOUT_MS) }
  try {
    return await (servers?.run(fetchReadiness, options) ?? fetchReadiness(url))
  } catch (error) {
    return { isReady: false, message: `cairn: ${errorMessage(error)}\n` }
  }
}

async function fetchReadiness(url: string): Promise<ProbeResult> {
  const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS)
  try {
    const response = await fetchWithKey(routeUrl(url, '/readyz?verbose'), { signal })
    const text = await response.text()
    if (!/(?:^|\n)(?:ok|not ready)$/.test(text)) throw foreignResponseError(response.status, url)
    const header = response.headers['cairn-ready-ms']
    const readyMs = header === undefined ? undefined : Number(header)
    return { isReady: response.ok, message: `${text}\n`, readyMs }
  } catch (error) {
    if (error instanceof CairnError) throw error
    throw new CairnError('unavailable', `cannot connect to ${new URL(url).origin}`)
  }
}

/**
 * Sends an SOA query to the local server at `url` and returns an error message if it fails. Skips
 * the check if `url` is undefined, which stands for a remote server.
 */
async function probeDns(url: string | undefined, { dns }: Settings): Promise<string | undefined> {
  if (url === undefined) return undefined
  const server = `${new URL(url).hostname}:${dns.port}`
  const [zone = ''] = dns.zone
  const resolver = new Resolver({ timeout: PROBE_TIMEOUT_MS, tries: 1 })
  resolver.setServers([server])
  try {
    await resolver.resolveSoa(zone)
    return undefined
  } catch (error) {
    return `cairn: DNS query for ${zone} to ${server} failed: ${errorMessage(error)}\n`
  }
}
