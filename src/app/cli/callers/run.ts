import type { CallersResponse } from '../../../api/callers.ts'
import type { ServiceClientsResponse } from '../../../api/services.ts'
import { CairnError, hasCode } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import { MissingRouteError } from '../../remote/foreign-response.ts'
import { ChangeReport, confirm, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { isOn } from '../flags.ts'
import { formatObject, formatRows, type OutputRow } from '../format-output.ts'
import { serviceParams } from '../services/instance-params.ts'
import { requestExplanation } from '../services/lookups.ts'
import { describeScope, findService, resolveService } from '../services/resolve-service.ts'
import { describeLastLookup, listBlindSpots, listUnknowns } from '../observation.ts'
import type { CallersArgs } from './usage.ts'
import type { ServiceParams } from '../../../api/sent-params.ts'

interface Callers extends CallersResponse {
  /** Absent for a record and an extra name. */
  readonly subscribers?: ServiceClientsResponse
}

/** Runs `cairn callers`, and returns the exit code. */
export async function runCallers(
  args: CallersArgs,
  context: ClientCommandContext,
): Promise<number> {
  if (isOn(args.flags, 'reset')) return reset(args, context)
  if (args.flags.has('from')) return listLookups(args, context)
  const callers = await fetchCallers(args, context)
  const { names, clients, clientCount, subscribers, observation } = callers
  if (args.output === 'table') {
    const summary = {
      name: names[0]?.name,
      'last lookup': names.map(({ name, lastAskedAt }) => {
        return (names.length > 1 ? `${name}: ` : '') + describeLastLookup(lastAskedAt, observation)
      }),
      'DNS clients': describeCount(clientCount, callers),
      subscribers: subscribers?.clients.length,
    }
    const table = formatRows(toRows(callers), 'table')
    context.write(formatObject(summary, 'table') + (table && `\n${table}`))
  } else context.write(formatObject(callers, args.output))
  warnOfUnknowns(context, callers, clients?.length ?? clientCount, clientCount)
  warn(context, ...listBlindSpots(callers))
  if (subscribers?.isWhole === false) warn(context, 'the list of subscribers is incomplete')
  if (clients === null && clientCount > 0) {
    context.writeStderr(
      'To see the addresses of DNS clients, run sudo cairn callers on a server.\n',
    )
  }
  return 0
}

function describeCount(count: number, { observation }: Pick<Callers, 'observation'>): string {
  const { clientsSince } = observation
  if (clientsSince === null) return 'unknown, because dns.callers is none'
  return `${count} (recorded since ${clientsSince})`
}

function warnOfUnknowns(
  context: ClientCommandContext,
  { observation, isWhole }: Pick<Callers, 'observation' | 'isWhole'>,
  shown: number,
  count: number,
): void {
  warn(context, ...listUnknowns(observation))
  if (shown < count) warn(context, `showing the latest ${shown} of ${count}`)
  if (isWhole) return
  warn(
    context,
    'the list is incomplete: some clients did not fit. To make room: cairn callers --reset',
  )
}

function toRows({ clients, subscribers }: Callers): readonly OutputRow[] {
  const asking = (clients ?? []).map(({ ip, hostName, services, names, lastAskedAt }) => ({
    client: ip,
    host: hostName ?? '',
    runs: services.map(({ name }) => name),
    via: names,
    last: lastAskedAt,
  }))
  const subscribing = (subscribers?.clients ?? []).map(({ ip, app }) => {
    return { client: ip, host: '', runs: app, via: 'Nacos', last: 'subscribed' }
  })
  return [...subscribing, ...asking]
}

/** Takes NAME as a service, then as a record, and then as a DNS name of a service. */
async function fetchCallers(
  { positionals: [name = ''], flags }: CallersArgs,
  context: ClientCommandContext,
): Promise<Callers> {
  const { url } = context
  const typed = { name, flags }
  const exists = (params: ServiceParams): Promise<unknown> =>
    findService(url, { ...params, limit: 0 }).catch(ignoreMissing)
  if (await exists(serviceParams(typed))) return fetchForService(url, serviceParams(typed))
  const scope = describeScope(typed)
  const triesRecords = scope === '' && (await callRoute(url, 'GET /me')).mayReadRecords
  if (triesRecords) {
    const record = await callRoute(url, 'GET /record/callers', { name }).catch(ignoreMissing)
    if (record !== undefined) return record
  }
  const resolved = await resolveService(typed, context)
  const params = serviceParams(resolved)
  // The server tells a missing service from a missing permission.
  const callers = await fetchForService(url, params).catch(ignoreMissing)
  if (callers === undefined) {
    const kinds = triesRecords ? 'service or record' : 'service'
    const denial = scope === '' && !triesRecords ? ', and you may not read records' : ''
    const advice = name.includes('.') ? '' : '; for an extra name, give its full DNS name'
    throw new CairnError('not_found', `no ${kinds} is named ${name}${scope}${denial}${advice}`)
  }
  if (callers.names.length === 1) return callers
  const { route } = await requestExplanation(url, { name, type: 'SRV', forward: false })
  if (route?.name === undefined) return callers
  return callRoute(url, 'GET /service/callers', { ...params, name: route.name })
}

async function fetchForService(url: string, params: ServiceParams): Promise<Callers> {
  const callers = await callRoute(url, 'GET /service/callers', params)
  return { ...callers, subscribers: await callRoute(url, 'GET /service/clients', params) }
}

/** The name of a service need not be a valid name of a record, nor the reverse. */
function ignoreMissing(error: unknown): undefined {
  if (error instanceof MissingRouteError || !hasCode(error, 'not_found', 'invalid_argument'))
    throw error
  return undefined
}

async function listLookups(args: CallersArgs, context: ClientCommandContext): Promise<number> {
  const ip = args.flags.get('from') ?? ''
  const lookups = await callRoute(context.url, 'GET /host/lookups', { ip })
  const { count, names } = lookups
  if (args.output === 'table') {
    const rows = names.map(({ name, service, lastAskedAt }) => {
      return { name, service: service?.name ?? '', last: lastAskedAt }
    })
    const table = formatRows(rows, 'table')
    const summary = { client: ip, names: describeCount(count, lookups) }
    context.write(formatObject(summary, 'table') + (table && `\n${table}`))
  } else context.write(formatObject(lookups, args.output))
  warnOfUnknowns(context, lookups, names.length, count)
  return 0
}

async function reset(args: CallersArgs, context: ClientCommandContext): Promise<number> {
  await confirm(args, context, 'Erase the addresses of all DNS clients, for all names?')
  const { missedMembers } = await callRoute(context.url, 'DELETE /callers')
  const code = new ChangeReport(args, context).add('erased the addresses of DNS clients').finish()
  if (missedMembers.length === 0) return code
  const advice = 'Repeat it when every member is reachable.'
  context.writeStderr(`cairn: the reset missed ${missedMembers.join(', ')}. ${advice}\n`)
  return EXIT.FAILED
}
