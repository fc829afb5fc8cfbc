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

export async function fetchKeys(url: string): Promise<readonly ZoneKeyJson[]> {
  const { keys } = await callRoute(url, 'GET /zone/keys')
  return keys.map((key) => ({
    name: key.name,
    zones: key.zones,
    names: key.names,
    types: key.types,
    mayTransfer: key.mayTransfer,
    isHidden: key.isHidden,
  }))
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
  const limits = { names: flags.get('names') ?? '', types: flags.get('types') ?? '' }
  const switches = { transfer: String(isOn(flags, 'transfer')), wait: String(isOn(flags, 'wait')) }
  const form = { zones, name, ...limits, ...switches }
  const key = await callRoute(context.url, 'POST /zone/key', form)
  context.write(output === 'table' ? key.file : formatObject(key, output))
  return reportMissedMembers(context, key.missedMembers)
}

export async function deleteKey(args: ZoneArgs, context: ClientCommandContext): Promise<number> {
  const name = parseKeyName(args.positionals[0] ?? '')
  const key = (await fetchKeys(context.url)).find((each) => each.name === name)
  if (key === undefined) throw notFoundError('zone key', name)
  await confirm(args, context, `Delete the key ${name}? Its clients can then update nothing.`)
  const form = { name, wait: String(isOn(args.flags, 'wait')) }
  const response = await callRoute(context.url, 'DELETE /zone/key', form)
  const { missedMembers } = response
  new ChangeReport(args, context).add(`deleted the key ${name}`).finish({ missedMembers })
  return reportMissedMembers(context, missedMembers)
}
