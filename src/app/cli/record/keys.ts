/** The subcommands of `cairn zone key`. Each returns the exit code. */
import type { ZoneKeyJson } from '../../../api/records.ts'
import { parseZoneName } from '../../../core/dns/stored/names.ts'
import { parseKeyName } from '../../../core/dns/stored/zone-keys.ts'
import { callRoute } from '../../remote/api-client.ts'
import { ChangeReport, confirm, notFoundError, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { isOn } from '../flags.ts'
import { formatObject, formatRows } from '../format-output.ts'
import { reportMissedMembers } from './report.ts'
import type { ZoneArgs } from './usage.ts'
import { readText } from '../read-text.ts'
import { readBindKeys } from '../../../core/dns/transfer/tsig-secret.ts'
import { invalid } from '../../../kernel/errors.ts'
import { tryParse } from '../../../kernel/try-parse.ts'
import type { ParamsOf } from '../../../api/sent-params.ts'

const FILE_MIB_MAX = 4

export async function fetchKeys(url: string): Promise<readonly ZoneKeyJson[]> {
  return (await callRoute(url, 'GET /zone/keys')).keys
}

export async function listKeys(args: ZoneArgs, context: ClientCommandContext): Promise<number> {
  const [zone] = args.positionals.map(parseZoneName)
  const all = await fetchKeys(context.url)
  const keys = all.filter(({ zones }) => zone === undefined || zones.includes(zone))
  const rows = keys.map((key) => {
    if (args.output !== 'table') return { ...key }
    const [names, types] = [key.names.join() || 'all', key.types.join() || 'all']
    return { key: key.name, zones: key.zones.join(), names, types, transfer: key.mayTransfer }
  })
  context.write(formatRows(rows, args.output))
  if (rows.length === 0 && args.output === 'table') context.writeStderr('no keys found\n')
  for (const { name } of keys.filter(({ isHidden }) => isHidden)) {
    warn(context, `the key ${name} does not work, because dns.tsig_keys has the same name`)
  }
  return 0
}

export async function addKey(args: ZoneArgs, context: ClientCommandContext): Promise<number> {
  const { positionals, flags, output } = args
  const [zones = '', name = ''] = positionals
  const form = { ...readLimits(args, context), zones, name }
  const file = flags.get('file')
  if (file !== undefined)
    return putKey(
      args,
      context,
      { ...form, secret: readSecret(file, name) },
      `added the key ${name}`,
    )
  const key = await callRoute(context.url, 'POST /zone/key', form)
  context.write(output === 'table' ? key.file : formatObject(key, output))
  return reportMissedMembers(context, key.missedMembers)
}

export function setKey(args: ZoneArgs, context: ClientCommandContext): Promise<number> {
  const [name = ''] = args.positionals
  return putKey(args, context, { ...readLimits(args, context), name }, `changed the key ${name}`)
}

async function putKey(
  args: ZoneArgs,
  context: ClientCommandContext,
  form: ParamsOf<'PUT /zone/key'>,
  change: string,
): Promise<number> {
  const { changed, missedMembers } = await callRoute(context.url, 'PUT /zone/key', form)
  new ChangeReport(args, context).add(changed ? change : undefined).finish({ missedMembers })
  return reportMissedMembers(context, missedMembers)
}

function readLimits(
  { flags }: ZoneArgs,
  context: ClientCommandContext,
): Omit<ParamsOf<'POST /zone/key'>, 'name'> {
  const [zones = '', names = '', types = ''] = [
    flags.get('zones'),
    flags.get('names'),
    flags.get('types'),
  ]
  if (/\bANY\b/i.test(types)) warn(context, 'the type ANY permits no record; use --types all')
  // A repeated flag keeps only its last value.
  if (names !== '')
    context.writeStderr(`note: the key may change only ${names}; commas separate patterns\n`)
  const transfer = flags.has('transfer') ? isOn(flags, 'transfer') : undefined
  return { zones, names, types, transfer, wait: isOn(flags, 'wait') }
}

/** Returns the algorithm and secret of one key in a key file or a named.conf. */
function readSecret(path: string, name: string): string {
  const text = readText(path === '-' ? '/dev/stdin' : path, FILE_MIB_MAX, true)
  if (typeof text !== 'string') throw invalid(`${text.where}: ${text.what}`)
  const keys = readBindKeys(text)
  const key = keys.find((each) => tryParse(() => parseKeyName(each.name)) === parseKeyName(name))
  if (key !== undefined) return key.secret
  const others = keys.map((each) => each.name).join(', ')
  throw invalid(`${path} has no key ${name}${others && `, but ${others}`}`)
}

export async function deleteKey(args: ZoneArgs, context: ClientCommandContext): Promise<number> {
  const name = parseKeyName(args.positionals[0] ?? '')
  const key = (await fetchKeys(context.url)).find((each) => each.name === name)
  if (key === undefined) throw notFoundError('zone key', name)
  await confirm(args, context, `Delete the key ${name}? Its clients can then update nothing.`)
  const form = { name, wait: isOn(args.flags, 'wait') }
  const response = await callRoute(context.url, 'DELETE /zone/key', form)
  const { missedMembers } = response
  new ChangeReport(args, context).add(`deleted the key ${name}`).finish({ missedMembers })
  return reportMissedMembers(context, missedMembers)
}
