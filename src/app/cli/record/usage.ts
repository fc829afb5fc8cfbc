import type { CommandUsage } from '../command-types.ts'
import {
  defineCommand,
  NOT_ASKED_FLAG,
  OUTPUT_FLAG,
  parseArguments,
  switchFlag,
  valueFlag,
  YES_FLAG,
  type CommandArgs,
  GUARD_FLAGS,
  type GuardFlag,
} from '../define-command.ts'
import { isOn, type FlagValues } from '../flags.ts'

export type WriteFlag = 'dry-run' | 'wait' | GuardFlag | 'skip-upstream'
type RecordVerb =
  | 'list'
  | 'show'
  | 'add'
  | 'set'
  | 'move'
  | 'delete'
  | 'import'
  | 'export'
  | 'history'
  | 'unlock'
type RecordFlag =
  | WriteFlag
  | 'zone'
  | 'type'
  | 'not-asked-for'
  | 'ttl'
  | 'reverse'
  | 'short'
  | 'note'
  | 'hosts'
  | 'domain'
  | 'owner'
  | 'prune'
  | 'force'
  | 'limit'
  | 'exit-code'
  | 'from-backup'
  | 'identity'
export type RecordArgs = CommandArgs<RecordVerb, RecordFlag>

type ZoneVerb =
  | 'list'
  | 'show'
  | 'add'
  | 'set'
  | 'delete'
  | `key ${'list' | 'add' | 'set' | 'delete'}`
type ZoneFlag =
  | WriteFlag
  | 'ns'
  | 'soa'
  | 'serial'
  | 'keep-records'
  | 'delete-records'
  | 'names'
  | 'types'
  | 'transfer'
  | 'file'
  | 'zones'
export type ZoneArgs = CommandArgs<ZoneVerb, ZoneFlag>

const WRITE_FLAGS = {
  'dry-run': switchFlag('show the changes without making them'),
  wait: switchFlag('wait until all members serve the change; exit 1 if one does not'),
  ...GUARD_FLAGS,
  'skip-upstream': switchFlag('find risks without asking the upstream DNS servers'),
}
const VALUE_FLAGS = {
  ttl: valueFlag('DURATION', "default: the record's current TTL, or 60s"),
  reverse: switchFlag('give the address a PTR record that follows this record'),
  short: switchFlag('also answer the first label alone, as nas for nas.corp.example'),
  note: valueFlag('TEXT', 'a comment, which record list shows and searches'),
  ...WRITE_FLAGS,
}

export const RECORD_NOUN: CommandUsage<RecordVerb, RecordFlag> = defineCommand({
  name: 'record',
  summary: 'DNS records for hosts, aliases and overrides',
  flags: OUTPUT_FLAG,
  subcommands: {
    list: {
      synopsis: '[TEXT]',
      summary: 'list the records with TEXT, or in that network, also those of zone files',
      flags: {
        zone: valueFlag('DOMAIN', 'only this name and the names below it'),
        type: valueFlag('TYPE', 'only records of this type'),
        ...NOT_ASKED_FLAG,
      },
    },
    show: { synopsis: 'NAME', summary: 'list the records of one name' },
    add: { synopsis: 'NAME [TYPE] VALUE...', summary: 'add values to a name', flags: VALUE_FLAGS },
    set: {
      synopsis: 'NAME [TYPE] VALUE...',
      summary: "replace a name's values of one type, or its addresses with an alias",
      flags: VALUE_FLAGS,
    },
    move: {
      synopsis: 'ADDRESS TO',
      summary: 'give all names that have an address another address, or make them aliases',
      flags: WRITE_FLAGS,
    },
    delete: {
      synopsis: 'NAME [TYPE] [VALUE...]',
      summary: 'delete values, a type or all records of a name; or an address from all names',
      flags: { ...WRITE_FLAGS, ...YES_FLAG },
    },
    import: {
      synopsis: 'FILE...',
      summary: 'import hosts files, zone files and dnsmasq.conf; - is standard input',
      flags: {
        domain: valueFlag('DOMAIN', "add this domain to short names, or use it as a zone's origin"),
        owner: valueFlag('LABEL', 'record LABEL as the owner of the imported records'),
        prune: switchFlag("also delete this owner's records that the files no longer list"),
        force: switchFlag('also undo edits and deletions, and replace the records of other owners'),
        'exit-code': switchFlag('with --dry-run, exit 1 if the import would change something'),
        ...WRITE_FLAGS,
        ...YES_FLAG,
      },
    },
    export: {
      synopsis: '[ZONE]',
      summary: 'print a stored zone as a zone file, or all stored records for import',
      flags: {
        hosts: switchFlag('print a hosts file, with all other records as comments'),
        'from-backup': valueFlag('FILE', 'read this backup instead of a server'),
        identity: valueFlag('KEYFILE', 'the private age key for an encrypted backup'),
      },
    },
    history: {
      synopsis: '[NAME]',
      summary: 'list the latest changes, with their authors',
      flags: { limit: valueFlag('NUMBER', 'maximum number of changes; default: 100') },
    },
    unlock: {
      synopsis: '',
      summary: 'let users change records again after authentication was disabled on a network',
    },
  },
  notes: [
    {
      verbs: ['show', 'add', 'set', 'delete', 'history'],
      text: `  Names are absolute, but one label is completed with the domain of your hosts.
`,
    },
    {
      verbs: ['add', 'set'],
      text: `  An address implies the type A or AAAA, and a host name CNAME. Quote a value
  that has spaces. To give a name the addresses of a service, add an ALIAS.
  Unlike a CNAME, it also works beside other records and at the name of a zone.
`,
    },
    {
      verbs: ['add'],
      text: `    cairn record add nas.corp.example 10.0.0.5 --reverse
    cairn record add '*.apps.corp.example' ingress.nacos
    cairn record add corp.example MX '10 mail.corp.example'
    cairn record add shop.example ALIAS shop.nacos
`,
    },
    {
      verbs: ['move'],
      text: `    cairn record move 10.0.0.5 10.0.0.6
`,
    },
    {
      verbs: ['import'],
      text: `    cairn record import /etc/hosts --domain corp.example
`,
    },
  ],
})

const APEX_FLAGS = {
  ns: valueFlag('NAME,...', "the zone's name servers; default: auto, which is all members"),
  soa: valueFlag('VALUE', 'the seven fields of the SOA, as in a zone file'),
  serial: valueFlag('NUMBER', 'replace the serial'),
  ...WRITE_FLAGS,
}

const KEY_FLAGS = {
  names: valueFlag('PATTERN,...', 'only these names, in which * matches any text'),
  types: valueFlag('TYPE,...', 'only records of these types, or all'),
  transfer: switchFlag('let the key transfer its zones, from any address'),
  wait: WRITE_FLAGS.wait,
}

export const ZONE_NOUN: CommandUsage<ZoneVerb, ZoneFlag> = defineCommand({
  name: 'zone',
  summary: 'domains for which Cairn is the authority',
  flags: OUTPUT_FLAG,
  subcommands: {
    list: { synopsis: '', summary: 'list the stored zones and the zone files' },
    show: {
      synopsis: 'ZONE',
      summary: "show a zone's state, serial, name servers and secondaries",
    },
    add: {
      synopsis: 'DOMAIN',
      summary: 'stop forwarding a domain, and answer it from its records alone',
      flags: { ...APEX_FLAGS, ...YES_FLAG },
    },
    set: {
      synopsis: 'ZONE',
      summary: 'change the name servers, the SOA or the serial',
      flags: APEX_FLAGS,
      needsOneOf: ['ns', 'soa', 'serial'],
    },
    delete: {
      synopsis: 'ZONE',
      summary: 'delete a zone, and keep or delete its records',
      flags: {
        'keep-records': switchFlag('keep the records, and forward the other names again'),
        'delete-records': switchFlag('also delete all records of the zone'),
        ...WRITE_FLAGS,
        ...YES_FLAG,
      },
    },
    'key list': { synopsis: '[ZONE]', summary: 'list the keys for dynamic updates' },
    'key add': {
      synopsis: 'ZONE KEY',
      summary: 'make a key for dynamic updates, and print it once, as a file for nsupdate -k',
      flags: {
        file: valueFlag('FILE', 'read the key from this BIND key file instead of making one'),
        ...KEY_FLAGS,
      },
    },
    'key set': {
      synopsis: 'KEY',
      summary: "change a key's zones or limits, and keep its secret",
      flags: { zones: valueFlag('ZONE,...', "replace the key's zones"), ...KEY_FLAGS },
      needsOneOf: ['zones', 'names', 'types', 'transfer'],
    },
    'key delete': {
      synopsis: 'KEY',
      summary: 'delete a key',
      flags: { wait: WRITE_FLAGS.wait, ...YES_FLAG },
    },
  },
  notes: [
    {
      verbs: ['add', 'delete'],
      text: `  You can add records without a zone. With one, unknown names get NXDOMAIN
  instead of being forwarded, and secondary servers can transfer the domain.
`,
    },
    {
      verbs: ['add', 'show'],
      text: `  To import or export a zone file, see cairn help record.
`,
    },
    {
      verbs: ['key add'],
      text: `  To make one key for several zones, separate the zones with commas.
    cairn zone key add corp.example dhcp --names '*.dyn.corp.example' >dhcp.key
`,
    },
  ],
})

export function parseRecordCommand(
  words: readonly string[],
  flags: FlagValues<string>,
): RecordArgs | string {
  const args = parseArguments(RECORD_NOUN, words, flags)
  if (typeof args === 'string') return args
  if (isOn(flags, 'prune') && !flags.has('owner')) return '--prune requires --owner'
  if (isOn(flags, 'exit-code') && !isOn(flags, 'dry-run')) return '--exit-code requires --dry-run'
  return flags.has('identity') && !flags.has('from-backup')
    ? '--identity requires --from-backup'
    : args
}

export function parseZoneCommand(
  words: readonly string[],
  flags: FlagValues<string>,
): ZoneArgs | string {
  const args = parseArguments(ZONE_NOUN, words, flags)
  if (typeof args === 'string') return args
  return isOn(flags, 'keep-records') && isOn(flags, 'delete-records')
    ? 'use either --keep-records or --delete-records'
    : args
}
