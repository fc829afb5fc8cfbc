import { splitHostAndPort, type HostAndPort } from '../../../kernel/address.ts'
import { parseTimeout } from '../config/usage.ts'
import { choiceFlag, switchFlag, valueFlag } from '../define-command.ts'
import { isOn, type FlagSpecs, type FlagValues } from '../flags.ts'

export type WatchFlag = 'to' | 'run' | 'timeout' | 'once' | 'format' | 'dns-server'
type ListFormat = 'nginx' | 'json'

export const WATCH_FLAGS: FlagSpecs<WatchFlag> = {
  to: valueFlag('DIRECTORY', 'keep NAME.conf there; a NAME without a dot means NAME.nacos'),
  run: valueFlag('COMMAND', 'run COMMAND in sh after files have changed'),
  timeout: valueFlag('DURATION', 'time limit of COMMAND; default: 60s'),
  once: switchFlag('update the files once and exit'),
  format: choiceFlag(['nginx', 'json'], 'json writes NAME.json; default: nginx'),
  'dns-server': valueFlag('HOST[:PORT],...', 'the members to ask; default: as cairn doctor finds'),
}

/** The parsed arguments of `cairn service watch`. */
export interface WatchArgs {
  readonly verb: 'watch'
  /** The names as they were typed, in lower case and without a final dot. */
  readonly names: readonly string[]
  readonly directory: string
  readonly command: string | undefined
  readonly timeoutMs: number
  readonly isOnce: boolean
  readonly format: ListFormat
  /** Empty if the command is to find a server itself. */
  readonly servers: readonly HostAndPort[]
}

/** A name is also a file's name, so it can have neither a slash nor a leading dot. */
const DNS_NAME = /^(?=.{1,240}$)[\w-]{1,63}(?:\.[\w-]{1,63})*$/

/** Parses the names and flags of `cairn service watch`, or returns an error message. */
export function parseWatchCommand(
  words: readonly string[],
  flags: FlagValues<WatchFlag | 'namespace' | 'group' | 'output'>,
): WatchArgs | string {
  if (flags.has('namespace') || flags.has('group')) {
    return 'service watch reads DNS, so give the DNS name instead, such as orders.shop.prod.nacos'
  }
  if (flags.has('output')) return 'service watch prints nothing; for JSON files, use --format json'
  const directory = flags.get('to')
  if (!directory) return 'usage: cairn service watch NAME... --to DIRECTORY'
  const names = [...new Set(words.map((word) => word.toLowerCase().replace(/\.$/, '')))]
  const invalid = names.find((name) => !DNS_NAME.test(name))
  if (invalid !== undefined) {
    return `${JSON.stringify(invalid)} is not a DNS name; cairn service list shows the names`
  }
  const command = flags.get('run')
  if (command === undefined && flags.has('timeout')) return '--timeout needs --run COMMAND'
  const timeoutMs = parseTimeout(flags.get('timeout'))
  if (typeof timeoutMs === 'string') return timeoutMs
  const addresses = flags.get('dns-server')?.split(',') ?? []
  const servers = addresses.flatMap((address) => splitHostAndPort(address.trim()) ?? [])
  if (servers.length < addresses.length) return '--dns-server must be HOST[:PORT],...'
  const format = flags.get('format') === 'json' ? 'json' : 'nginx'
  const isOnce = isOn(flags, 'once')
  return { verb: 'watch', names, directory, command, timeoutMs, isOnce, format, servers }
}
