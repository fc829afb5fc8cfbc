import { isOn, type Format, type FlagValues } from '../flags.ts'
import { parseIpAddress, splitHostAndPort } from '../../../kernel/address.ts'
import { parseDuration } from '../../../kernel/duration.ts'
import { tryParse } from '../../../kernel/try-parse.ts'
import { parseMemberName } from '../../../core/cluster/ids.ts'
import {
  formatMemberSetting,
  parseFloatingAddress,
  parseMemberSetting,
  type MemberSetting,
} from '../../settings/sections/cluster.ts'
import type { CommandHelp, CommandUsage } from '../command-types.ts'
import {
  OUTPUT_FLAG,
  SCOPE_FLAGS,
  type ScopeFlag,
  defineCommand,
  parseArguments,
  switchFlag,
  valueFlag,
} from '../define-command.ts'

const VERBS = [
  'init',
  'token',
  'join',
  'status',
  'owner',
  'add',
  'remove',
  'renew',
  'rescue',
  'sync',
  'float',
  'keepalived',
  'share-ca',
  'replace-ca',
  'update-etcd-yaml',
] as const

const TOKEN_LIFETIME_MS = 3_600_000
const TOKEN_LIFETIME_MAX_MS = 7 * 86_400_000

type ClusterFlag =
  | ScopeFlag
  | 'witness'
  | 'token'
  | 'token-file'
  | 'address'
  | 'expires'
  | 'finish'
  | 'discard'
  | 'strict'
  | 'wait'

const DISCARD_FLAG = { discard: switchFlag("back up and replace this host's existing data") }
const MEMBER_FILE_VERBS = {
  add: {
    synopsis: '[NAME=ADDRESS]',
    summary: 'add a member, and write a new member file for each member',
    flags: { witness: valueFlag('NAME=ADDRESS', 'add a witness instead, and write only its file') },
  },
  renew: {
    synopsis: '[NAME=ADDRESS...]',
    summary: 'write member files with new certificates; NAME=ADDRESS adds a source address',
    flags: { witness: valueFlag('NAME=ADDRESS', 'write only the file of that witness') },
  },
}

export const CLUSTER_USAGE: CommandUsage<(typeof VERBS)[number], ClusterFlag> = defineCommand({
  name: 'cluster',
  summary: 'create and manage a cluster: init, token, join, status and more',
  subcommands: {
    init: {
      synopsis: '[NAME=ADDRESS...]',
      summary: 'make this server a cluster of one; it keeps its data and keeps serving',
      flags: {
        witness: valueFlag('NAME=ADDRESS', 'with member files: a host that runs only etcd'),
      },
    },
    token: {
      synopsis: '[NAME...]',
      summary: 'print a join command for each new member',
      flags: {
        expires: valueFlag('DURATION', 'default 1h, at most 7d'),
        witness: valueFlag('NAME', 'admit a host that runs only etcd, or renew its certificate'),
      },
    },
    join: {
      synopsis: 'ADDRESS|FILE',
      summary: 'make this host a member through the member at ADDRESS, and start it',
      flags: {
        token: valueFlag('TOKEN', 'required with ADDRESS'),
        'token-file': valueFlag('FILE', 'read the token from FILE, or from standard input with -'),
        address: valueFlag('ADDRESS', "this host's address, if it has several"),
        ...DISCARD_FLAG,
      },
    },
    remove: { synopsis: 'NAME', summary: 'remove a member, dead or alive, or revoke its token' },
    status: {
      synopsis: '',
      summary: "show the cluster's health, its problems and the state of each member",
      flags: {
        strict: switchFlag('exit with 1 if degraded or failing'),
        wait: switchFlag('first wait until the cluster has settled after a restart'),
        ...OUTPUT_FLAG,
      },
    },
    sync: {
      synopsis: 'MEMBER',
      summary: 'copy the shared settings and zone files of that member to this host',
    },
    float: {
      synopsis: 'ADDRESS|off',
      summary: 'let this member hold a floating address for DNS; restarts the server',
    },
    keepalived: {
      synopsis: 'DIRECTORY',
      summary: 'run keepalived for the floating address, as cairn-keepalived.service does',
    },
    owner: {
      synopsis: 'SERVICE',
      summary: 'show which member runs the heartbeat and health checks of a service',
      flags: { ...SCOPE_FLAGS, ...OUTPUT_FLAG },
    },
    'share-ca': {
      synopsis: '',
      summary: 'pass the CA key to the members that lack it',
    },
    'replace-ca': {
      synopsis: '[FILE]',
      summary: 'trust a new CA too: the one in FILE, or one that is created as new-ca.pem',
      flags: { finish: switchFlag('stop trusting the old CA') },
    },
    'update-etcd-yaml': {
      synopsis: '',
      summary: "add this release's keys to etcd.yaml, as the installers do",
    },
    rescue: {
      synopsis: '',
      summary: "after permanent loss of quorum, show how recent this member's data is",
      flags: { discard: switchFlag("form a new cluster from this member's data") },
    },
    ...MEMBER_FILE_VERBS,
  },
  lenientVerbs: VERBS,
  notes: [
    {
      verbs: ['init', 'join'],
      text: `  To use member files instead of tokens, see cairn help member-files.
`,
    },
  ],
})

export const MEMBER_FILES_HELP: CommandHelp = defineCommand({
  name: 'cluster',
  summary: 'form a cluster with member files instead of tokens',
  subcommands: {
    init: {
      synopsis: 'a=ADDRESS b=ADDRESS c=ADDRESS',
      summary: 'create certificates, settings and a member file for each other host',
      flags: {
        witness: valueFlag('c=ADDRESS', 'for two servers: a third host that runs only etcd'),
      },
    },
    ...MEMBER_FILE_VERBS,
    join: {
      synopsis: 'FILE',
      summary: 'configure this host from its member file',
      flags: DISCARD_FLAG,
    },
  },
})

/** The parsed arguments of `cairn cluster`. */
export type ClusterArgs =
  | { readonly verb: 'init'; readonly members: InitialMembers }
  | { readonly verb: 'init-alone'; readonly member: MemberSetting | undefined }
  | TokenArgs
  | TokenJoinArgs
  | { readonly verb: 'float'; /** Empty for `off`. */ readonly address: string }
  | { readonly verb: 'keepalived'; readonly directory: string }
  | { readonly verb: 'share-ca' }
  | { readonly verb: 'update-etcd-yaml' }
  | { readonly verb: 'replace-ca'; readonly file: string | undefined; readonly finish: boolean }
  | { readonly verb: 'join'; readonly file: string; readonly discard: boolean }
  | {
      readonly verb: 'status'
      readonly output: Format
      readonly strict: boolean
      readonly wait: boolean
    }
  | { readonly verb: 'sync'; readonly name: string }
  | {
      readonly verb: 'owner'
      readonly service: string
      readonly namespace: string
      readonly group: string
      readonly output: Format
    }
  | { readonly verb: 'add'; readonly member: MemberSetting; readonly isWitness: boolean }
  | { readonly verb: 'remove'; readonly name: string }
  | {
      readonly verb: 'renew'
      readonly sources: readonly MemberSetting[]
      readonly witness: MemberSetting | undefined
    }
  | { readonly verb: 'rescue'; readonly discard: boolean }

export interface TokenArgs {
  readonly verb: 'token'
  /** The new members, including the witness. */
  readonly names: readonly string[]
  readonly witness: string | undefined
  readonly lifetimeMs: number
}

export interface TokenJoinArgs {
  readonly verb: 'join-token'
  /** The peer port of a member. */
  readonly server: { readonly host: string; readonly port: number }
  /** Empty if `tokenFile` is set. */
  readonly token: string
  readonly tokenFile: string | undefined
  /** This host's address. */
  readonly address: string | undefined
  readonly discard: boolean
}

export interface InitialMembers {
  readonly servers: readonly MemberSetting[]
  /**
   * A member that runs only etcd, so that a two-server cluster keeps its quorum when one server
   * fails.
   */
  readonly witness: MemberSetting | undefined
}

/** Parses the arguments of `cairn cluster`. Returns an error message if they are invalid. */
export function parseClusterCommand(
  words: readonly string[],
  flags: FlagValues<ClusterFlag>,
): ClusterArgs | string {
  if (words[0] === 'join' && words.length !== 2) {
    return 'usage: cairn cluster join ADDRESS --token TOKEN, or cairn cluster join FILE'
  }
  const args = parseArguments(CLUSTER_USAGE, words, flags)
  if (typeof args === 'string') return args
  const { verb, positionals, output } = args
  if (verb === 'init' || verb === 'add' || verb === 'renew') {
    const members = parseMembers(positionals)
    if (typeof members === 'string') return members
    const witnessArg = flags.get('witness')
    const witness = witnessArg === undefined ? undefined : parseMemberSetting(witnessArg)
    if (witnessArg !== undefined && witness === undefined) return invalidMemberMessage(witnessArg)
    if (verb === 'renew') return { verb, sources: members, witness }
    return verb === 'init' ? parseInit(members, witness) : parseAdd(members, witness)
  }
  if (verb === 'token') return parseTokenRequest(positionals, flags)
  const discard = isOn(flags, 'discard')
  if (verb === 'share-ca' || verb === 'update-etcd-yaml') return { verb }
  if (verb === 'rescue') return { verb, discard }
  if (verb === 'status') {
    const strict = isOn(flags, 'strict')
    const wait = isOn(flags, 'wait')
    return { verb, output, strict, wait }
  }
  if (verb === 'replace-ca') {
    const file = positionals[0]
    const finish = isOn(flags, 'finish')
    if (finish && file !== undefined) return 'usage: cairn cluster replace-ca [FILE | --finish]'
    return { verb, file, finish }
  }
  const [first = ''] = positionals
  if (verb === 'join') return parseJoin(first, flags, discard)
  if (verb === 'float') return parseFloatCommand(first)
  if (verb === 'keepalived') return { verb, directory: first }
  if (verb === 'remove' || verb === 'sync') return { verb, name: first }
  const [namespace = '', group = ''] = [flags.get('namespace'), flags.get('group')]
  return { verb, service: first, namespace, group, output }
}

function parseFloatCommand(text: string): ClusterArgs | string {
  const address = text === 'off' ? '' : parseFloatingAddress(text)
  if (address !== undefined) return { verb: 'float', address }
  return `invalid floating address ${text}: expected one such as 10.0.0.53, or off`
}

function parseTokenRequest(
  servers: readonly string[],
  flags: FlagValues<ClusterFlag>,
): ClusterArgs | string {
  const witness = flags.get('witness')
  const expires = flags.get('expires')
  const names = servers.concat(witness ?? [])
  if (names.length === 0) return 'usage: cairn cluster token NAME ...'
  const bad = names.find((name) => tryParse(() => parseMemberName(name)) === undefined)
  if (bad !== undefined) return `invalid name ${bad}: use letters a-z, digits and hyphens`
  const lifetimeMs = expires === undefined ? TOKEN_LIFETIME_MS : (parseDuration(expires) ?? 0)
  if (lifetimeMs <= 0 || lifetimeMs > TOKEN_LIFETIME_MAX_MS) {
    return '--expires must be a duration of at most 7d, such as 30m'
  }
  return { verb: 'token', names: [...new Set(names)], witness, lifetimeMs }
}

function parseJoin(
  target: string,
  flags: FlagValues<ClusterFlag>,
  discard: boolean,
): ClusterArgs | string {
  const token = flags.get('token')
  const tokenFile = flags.get('token-file')
  if (token === undefined && tokenFile === undefined) return { verb: 'join', file: target, discard }
  if (token !== undefined && tokenFile !== undefined) return 'use either --token or --token-file'
  const { host = '', port } = splitHostAndPort(target) ?? {}
  const member = parseMemberSetting(formatMemberSetting('member', host, port))
  if (member === undefined) return `invalid address ${target}: expected one such as 10.0.0.1`
  const given = flags.get('address')
  const address = given === undefined ? undefined : parseIpAddress(given)
  if (given !== undefined && address === undefined) return '--address must be an IP address'
  const server = { host, port: member.port }
  return { verb: 'join-token', server, token: token ?? '', tokenFile, address, discard }
}

function parseAdd(
  servers: readonly MemberSetting[],
  witness: MemberSetting | undefined,
): ClusterArgs | string {
  const [member, ...more] = witness === undefined ? servers : [witness, ...servers]
  if (member === undefined || more.length > 0) return 'usage: cairn cluster add NAME=ADDRESS'
  return { verb: 'add', member, isWitness: witness !== undefined }
}

function parseInit(
  servers: readonly MemberSetting[],
  witness: MemberSetting | undefined,
): ClusterArgs | string {
  if (servers.length < 2 && witness === undefined) return { verb: 'init-alone', member: servers[0] }
  const all = witness === undefined ? servers : [...servers, witness]
  const names = new Set(all.map((member) => member.name))
  const hosts = new Set(all.map((member) => member.host))
  if (names.size < all.length || hosts.size < all.length) {
    return 'each member needs a unique name and address'
  }
  if (all.length < 3) {
    return `${USAGE}; for two servers, add an etcd-only third host with --witness c=ADDRESS`
  }
  if (all.length % 2 === 0) {
    const reason = `${all.length} members tolerate no more failures than ${all.length - 1}`
    return `use an odd number of members: ${reason}`
  }
  return { verb: 'init', members: { servers, witness } }
}

function parseMembers(positionals: readonly string[]): readonly MemberSetting[] | string {
  const members: MemberSetting[] = []
  for (const arg of positionals) {
    const member = parseMemberSetting(arg)
    if (member === undefined) return invalidMemberMessage(arg)
    members.push(member)
  }
  return members
}

const USAGE = 'usage: cairn cluster init a=10.0.0.1 b=10.0.0.2 c=10.0.0.3'

function invalidMemberMessage(arg: string): string {
  const example = /:.*:/.test(arg) ? "'a=[fd00::1]', with IPv6 in brackets" : 'a=10.0.0.1'
  return `invalid member ${arg}: expected NAME=ADDRESS, such as ${example}`
}
