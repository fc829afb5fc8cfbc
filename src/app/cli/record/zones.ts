import type { ZoneJson, RecordChangeResponse } from '../../../api/records.ts'
import { parseZoneName } from '../../../core/dns/stored/names.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import { countOf, notFoundError, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { RiskError } from '../exit-codes.ts'
import { booleanFlag, isOn } from '../flags.ts'
import { formatObject, formatRows, sanitizeForTerminal } from '../format-output.ts'
import { setKey, addKey, deleteKey, fetchKeys, listKeys } from './keys.ts'
import { reportOutcome, sendChange, isInteractive, type Confirm } from './report.ts'
import { confirmNewZones } from './upstream.ts'
import type { ZoneArgs } from './usage.ts'
import type { SecondarySerial } from '../../../core/dns/transfer/secondary-serial.ts'
import { unchecked } from '../../../kernel/encode-params.ts'

const SECONDARY_STATES: Readonly<Record<SecondarySerial['state'], string>> = {
  current: 'is current',
  behind: 'is behind',
  ahead: 'is ahead',
  signing: 'signs the zone',
  refused: 'refuses the query, or lacks the zone',
  absent: 'lacks the zone',
  failing: 'has no usable copy',
  silent: 'does not respond',
  unknown: 'has not been asked yet',
}

/** Runs `cairn zone`, and returns the exit code. */
export function runZone(args: ZoneArgs, context: ClientCommandContext): Promise<number> {
  const keyVerbs = {
    'key list': listKeys,
    'key add': addKey,
    'key set': setKey,
    'key delete': deleteKey,
  }
  return { list, show, add: put, set: put, delete: remove, ...keyVerbs }[args.verb](args, context)
}

async function fetchZones(url: string): Promise<readonly ZoneJson[]> {
  return (await callRoute(url, 'GET /zones')).zones
}

async function list({ output }: ZoneArgs, context: ClientCommandContext): Promise<number> {
  const rows = (await fetchZones(context.url)).map(({ zone, source, state, records, serial }) => {
    return {
      zone,
      source,
      state,
      records,
      serial,
    }
  })
  context.write(formatRows(rows, output))
  if (rows.length === 0 && output === 'table') context.writeStderr('no zones found\n')
  return 0
}

async function show(args: ZoneArgs, { url, write }: ClientCommandContext): Promise<number> {
  const name = parseZoneName(args.positionals[0] ?? '')
  const all = (await fetchZones(url)).filter(({ zone }) => zone === name)
  const found = all.find(({ source }) => source === 'stored') ?? all[0]
  if (found === undefined) throw notFoundError('zone', name)
  const { zone, source, state, records, serial, soa, nameServers } = found
  const secondaries = found.secondaries?.map((each) => {
    const last = each.serial === undefined ? '' : `, serial ${each.serial}`
    return `${each.secondary} ${SECONDARY_STATES[each.state]}${last}`
  })
  const table = {
    zone,
    source,
    state,
    records,
    serial,
    SOA: soa,
    NS: nameServers,
    ...(secondaries && { secondaries }),
  }
  write(formatObject(args.output === 'table' ? table : found, args.output))
  return 0
}

async function put(args: ZoneArgs, context: ClientCommandContext): Promise<number> {
  const {
    positionals: [name = ''],
    flags,
    verb,
  } = args
  const serial = unchecked(flags.get('serial'))
  const form = { name, ns: flags.get('ns'), soa: flags.get('soa'), serial }
  const request = [verb === 'add' ? 'POST /zone' : 'PUT /zone', form] as const
  const onPreview = (preview: RecordChangeResponse, confirm: Confirm): Promise<void> =>
    confirmNewZones(args, context, preview, confirm, name)
  return reportOutcome(
    args,
    context,
    await sendChange(args, context, request, verb === 'add' ? { onPreview } : {}),
  )
}

/**
 * Deletes a zone. The server refuses a zone that has records until it is told what to do with them.
 * On a terminal, the command then asks whether to delete them.
 */
async function remove(args: ZoneArgs, context: ClientCommandContext): Promise<number> {
  const [name = ''] = args.positionals
  const apex = parseZoneName(name)
  const keys = (await fetchKeys(context.url)).flatMap((key) =>
    key.zones.includes(apex) ? key.name : [],
  )
  if (keys.length > 0) warn(context, `these keys lose the zone for good: ${keys.join(', ')}`)
  const ask = async (
    { counts: { removed } }: RecordChangeResponse,
    confirm: Confirm,
  ): Promise<void> => {
    const question = `Delete the zone ${name} with ${countOf(removed, 'record set')}?`
    const effect = removed > 0 ? ' Those names will stop resolving.' : ''
    if (removed + keys.length > 0) await confirm(question + effect)
  }
  const onPreview = isInteractive(args, context) && ask
  const send = (keepsRecords: boolean | undefined): Promise<RecordChangeResponse> => {
    const form = { name, keepRecords: keepsRecords }
    return sendChange(args, context, ['DELETE /zone', form], { onPreview })
  }
  const choice = isOn(args.flags, 'delete-records')
    ? false
    : booleanFlag(args.flags, 'keep-records')
  const outcome = await send(choice).catch((error: unknown) => {
    if (!(error instanceof CairnError) || error.reason !== 'zone_has_records') throw error
    if (onPreview !== false) return send(false)
    const advice = 'To keep them, add --keep-records. To delete them, add --delete-records.'
    throw new RiskError(`${sanitizeForTerminal(error.message)}\nNothing was changed. ${advice}`)
  })
  return reportOutcome(args, context, outcome)
}
