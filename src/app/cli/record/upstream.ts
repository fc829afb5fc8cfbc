/** Asks what a name resolves to, before a record or a zone hides it, or an alias points to it. */
import type { DnsExplainResponse } from '../../remote/old-servers/responses.ts'
import { parseZoneName } from '../../../core/dns/stored/names.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import { callRoute } from '../../remote/api-client.ts'
import { confirm, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { readAnswerSource } from '../../remote/old-servers/fallbacks.ts'

/** A dead upstream server must not hold up the record that works around it. */
const TIMEOUT_MS = 2_000

export interface UpstreamAnswer {
  /** `denied` also covers a name that is not forwarded. */
  readonly state: 'exists' | 'denied' | 'unknown'
  /** The types of the name's own records in the answer. */
  readonly types: readonly string[]
  /** The zone of a zone file that has the name, or names below it. */
  readonly file?: string | undefined
}

/** Returns undefined if the server cannot tell in time. */
function explain(url: string, name: string, type: string): Promise<DnsExplainResponse | undefined> {
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  return callRoute(url, 'GET /dns/explain', { name, type }, signal).catch(() => undefined)
}

/** Warns of an alias whose target does not exist, which is usually a typing error. */
export async function warnOfUnknownTarget(
  context: ClientCommandContext,
  target: string,
): Promise<void> {
  // Without the final dot, a single label would mean a service.
  const name = target.endsWith('.') ? target : `${target}.`
  if ((await explain(context.url, name, 'A'))?.rcode !== 'NXDOMAIN') return
  warn(
    context,
    `${target} does not exist, so the alias does not resolve; see ${formatCommand('why', [name])}`,
  )
}

export async function askUpstream(
  url: string,
  name: string,
  type: string,
): Promise<UpstreamAnswer> {
  const response = await explain(url, name, type)
  if (response === undefined) return { state: 'unknown', types: [] }
  const { rcode, answer, place, forwarded, name: asked } = response
  if (place.kind === 'elsewhere' && rcode === 'SERVFAIL' && forwarded)
    return { state: 'unknown', types: [] }
  if (rcode !== 'NOERROR') return { state: 'denied', types: [] }
  const source = readAnswerSource(response)
  const file = source?.kind === 'file' ? source.zone : undefined
  if (forwarded === undefined) return { state: 'denied', types: [], file }
  const own = answer.filter((record) => record.name === asked)
  return { state: 'exists', types: own.map((record) => record.type) }
}

/** Warns and asks if a new zone would stop names that an upstream server or a zone file has. */
export async function confirmNewZone(
  args: { readonly mayAsk: boolean },
  context: ClientCommandContext,
  zone: string,
): Promise<void> {
  const first = await askUpstream(context.url, zone, 'A')
  const isInOtherFile = first.file !== undefined && first.file !== parseZoneName(zone)
  const { state } = first.state === 'denied' ? await askUpstream(context.url, zone, 'SOA') : first
  if (state === 'denied' && !isInOtherFile) return
  const fact = state === 'unknown' ? 'may resolve' : 'resolves'
  const source = isInOtherFile ? `the zone file of ${first.file}` : 'an upstream server'
  const effect = 'With the zone, its names that have no stored record stop resolving'
  warn(context, `${zone} ${fact} through ${source}. ${effect}`)
  await confirm(args, context, `Add the zone ${zone}?`)
}
