/** Warns of hidden names and missing targets. A server of 0.9.0 does not find them itself. */
import type { DnsExplainResponse } from '../../remote/old-servers/responses.ts'
import { parseZoneName } from '../../../core/dns/stored/names.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import { callRoute } from '../../remote/api-client.ts'
import { confirm, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { readAnswerSource } from '../../remote/old-servers/fallbacks.ts'
import { describeHiddenDomain, describeRisk } from '../risks.ts'
import { isOn } from '../flags.ts'
import type { WriteArgs } from './report.ts'
import type { RecordChangeResponse } from '../../../api/records.ts'

/** A dead upstream server must not hold up the record that works around it. */
const TIMEOUT_MS = 2_000

/** The number of new zones that are looked up upstream. */
const CHECKED_ZONES_MAX = 20

interface UpstreamAnswer {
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
  warn(context, describeUnknownTarget(target))
}

export function describeUnknownTarget(target: string): string {
  const why = formatCommand('why', [target.endsWith('.') ? target : `${target}.`])
  return `${target} does not exist, so the alias does not resolve; see ${why}`
}

/** Warns of the upstream records that a change hides. Returns true if there are any. */
export async function warnOfHiddenTypes(
  context: ClientCommandContext,
  { changes }: RecordChangeResponse,
): Promise<boolean> {
  const name = changes[0]?.name
  const first = name === undefined ? undefined : await askUpstream(context.url, name, 'A')
  if (name === undefined || first?.state !== 'exists') return false
  const others = await Promise.all(
    ['AAAA', 'MX', 'TXT'].map((it) => askUpstream(context.url, name, it)),
  )
  const found = new Set([first, ...others].flatMap(({ types }) => types))
  const own = new Set(changes.map(({ type }) => type))
  const types = [...found.difference(own)].filter((type) => type !== 'CNAME')
  if (types.length > 0 && !own.has('CNAME'))
    warn(context, describeRisk({ kind: 'hides_answer', name: name.slice(0, -1), types }))
  return found.size > 0
}

async function askUpstream(url: string, name: string, type: string): Promise<UpstreamAnswer> {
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

/** Asks about each new zone that would stop names that an upstream server or a zone file has. */
export async function confirmNewZones(
  { mayAsk, flags }: WriteArgs,
  context: ClientCommandContext,
  { changes, risks, uncheckedZones = [] }: RecordChangeResponse,
  typedName?: string,
): Promise<void> {
  const added = changes.filter(({ type, from }) => type === 'zone' && from === '')
  for (const { name } of added.slice(0, CHECKED_ZONES_MAX)) {
    const zone = typedName ?? name
    const isUnchecked = uncheckedZones.includes(name.slice(0, -1))
    if (isUnchecked) warn(context, describeHiddenDomain(zone, 'may resolve'))
    const hides =
      risks?.some((risk) => risk.kind === 'hides_domain' && `${risk.name}.` === name) ??
      (!isOn(flags, 'skip-upstream') && (await warnOfHiddenDomain(context, zone)))
    if ((hides || isUnchecked) && !isOn(flags, 'dry-run'))
      await confirm({ mayAsk }, context, `Add the zone ${zone}?`)
  }
}

async function warnOfHiddenDomain(context: ClientCommandContext, zone: string): Promise<boolean> {
  const first = await askUpstream(context.url, zone, 'A')
  const isInOtherFile = first.file !== undefined && first.file !== parseZoneName(zone)
  const { state } = first.state === 'denied' ? await askUpstream(context.url, zone, 'SOA') : first
  if (state === 'denied' && !isInOtherFile) return false
  const fact = state === 'unknown' ? 'may resolve' : 'resolves'
  warn(context, describeHiddenDomain(zone, fact, isInOtherFile ? first.file : undefined))
  return true
}
