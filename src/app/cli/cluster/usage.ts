import {
  formatIn,
  FORMATS,
  BOOLEAN_VALUES,
  unknownVerbMessage,
  checkFlagValues,
  type Format,
} from '../flags.ts'
import { parseIpAddress, splitHostAndPort } from '../../../kernel/address.ts'
import { parseDuration } from '../../../kernel/duration.ts'
import { tryParse } from '../../../kernel/try-parse.ts'
import { parseMemberName } from '../../../core/cluster/ids.ts'
import type { CommandUsage } from '../command-types.ts'
import {
  formatMemberSetting,
  parseFloatingAddress,
  parseMemberSetting,
  type MemberSetting,
} from '../../settings/sections/cluster.ts'
import type { CommandHelp } from '../local-command-help.ts'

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
] as const

const [TOKEN_LIFETIME_MS, TOKEN_LIFETIME_MAX_MS] = [3_600_000, 7 * 86_400_000]

export const CLUSTER_USAGE: CommandUsage = {
  usage: 'cluster SUBCOMMAND ...',
  summary: 'create and manage a cluster: init, token, join, status and more',
  verbs: VERBS,
  flags: {
    witness: undefined,
    token: undefined,
    'token-file': undefined,
    address: undefined,
    expires: undefined,
    finish: BOOLEAN_VALUES,
    discard: BOOLEAN_VALUES,
    strict: BOOLEAN_VALUES,
    wait: BOOLEAN_VALUES,
    output: FORMATS,
    namespace: undefined,
    group: undefined,
  },
  details: `  init [NAME=ADDRESS]
            make this server a cluster of one; it keeps its data and keeps serving
  token NAME ...
            print a join command for each new member
              --expires DURATION     default 1h, at most 7d
              --witness NAME         admit a host that runs only etcd, or renew its certificate
  join ADDRESS --token TOKEN
            make this host a member through the member at ADDRESS, and start it
              --token-file FILE      read the token from FILE, or from standard input with -
              --address ADDRESS      this host's address, if it has several
              --discard              back up and replace this host's existing data
  remove NAME
            remove a member, dead or alive, or revoke its token
  status    show the cluster's health, its problems and the state of each member
              --strict               exit with 1 if degraded or failing
              --wait                 first wait until the cluster has settled after a restart
              -o table|json|yaml
  sync MEMBER
            copy the shared settings and zone files of that member to this host
  float ADDRESS|off
            let this member hold a floating address for DNS; restarts the server
  keepalived DIRECTORY
            run keepalived for that address, as cairn-keepalived.service does
  owner SERVICE
            show which member runs the heartbeat and health checks of a service
              --namespace ID, --group NAME, -o table|json|yaml
  share-ca  pass the CA key to all members, once after an upgrade from 0.3.0 or older
  replace-ca [FILE]
            trust a new CA too: the one in FILE, or one that is created as new-ca.pem
              --finish               stop trusting the old CA
  rescue    after permanent loss of quorum, show how recent this member's data is
              --discard              form a new cluster from this member's data

  To use member files instead of tokens, see cairn help member-files.
`,
}

export const MEMBER_FILES_HELP: CommandHelp = {
  usage: 'cluster SUBCOMMAND ...',
  summary: 'form a cluster with member files instead of tokens',
  details: `  init a=ADDRESS b=ADDRESS c=ADDRESS
            create certificates, settings and a member file for each other host
              --witness c=ADDRESS    for two servers: a third host that runs only etcd
  add NAME=ADDRESS
            add a member and write a new member file for each member
              --witness NAME=ADDRESS add a witness instead, and write only its file
  renew     write a member file with a new certificate for each member
              NAME=ADDRESS           add a source address to that member's certificate
              --witness NAME=ADDRESS write only the file of that witness
  join FILE
            configure this host from its member file
              --discard              back up and replace this host's existing data
`,
}

/** The parsed arguments of `cairn cluster`. */
export type ClusterArgs =
  | { readonly verb: 'init'; readonly members: InitialMembers }
  | { readonly verb: 'init-alone'; readonly member: MemberSetting | undefined }
  | TokenArgs
  | TokenJoinArgs
  | { readonly verb: 'float'; /** Empty for `off`. */ readonly address: string }
  | { readonly verb: 'keepalived'; readonly directory: string }
  | { readonly verb: 'share-ca' }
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
  [name = '', ...positionals]: readonly string[],
  flags: ReadonlyMap<string, string>,
): ClusterArgs | string {
  const verb = VERBS.find((candidate) => candidate === name)
  if (verb === undefined) return unknownVerbMessage('cluster', name, VERBS)
  const error = checkFlagValues(CLUSTER_USAGE.flags, flags)
  if (error !== undefined) return error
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
  const [first, ...more] = positionals
  const discard = flags.get('discard') === 'true'
  if (verb === 'status' || verb === 'rescue' || verb === 'share-ca') {
    if (first !== undefined) return `usage: cairn cluster ${verb}`
    if (verb === 'share-ca') return { verb }
    if (verb === 'rescue') return { verb, discard }
    const [strict, wait] = [flags.get('strict') === 'true', flags.get('wait') === 'true']
    return { verb, output: formatIn(flags), strict, wait }
  }
  const usage = `usage: cairn cluster ${verb} ${SYNOPSES[verb]}`
  if (more.length > 0) return usage
  if (verb === 'replace-ca') {
    const finish = flags.get('finish') === 'true'
    return finish && first !== undefined ? usage : { verb, file: first, finish }
  }
  if (first === undefined) return usage
  if (verb === 'join') return parseJoin(first, flags, discard)
  if (verb === 'float') return parseFloatCommand(first)
  if (verb === 'keepalived') return { verb, directory: first }
  if (verb === 'remove' || verb === 'sync') return { verb, name: first }
  const [namespace = '', group = ''] = [flags.get('namespace'), flags.get('group')]
  return { verb, service: first, namespace, group, output: formatIn(flags) }
}

const SYNOPSES = {
  join: 'ADDRESS --token TOKEN, or cairn cluster join FILE',
  owner: 'SERVICE',
  remove: 'NAME',
  sync: 'MEMBER',
  float: 'ADDRESS|off',
  keepalived: 'DIRECTORY',
  'replace-ca': '[FILE | --finish]',
} as const

function parseFloatCommand(text: string): ClusterArgs | string {
  const address = text === 'off' ? '' : parseFloatingAddress(text)
  if (address !== undefined) return { verb: 'float', address }
  return `invalid floating address ${text}: expected one such as 10.0.0.53, or off`
}

function parseTokenRequest(
  servers: readonly string[],
  flags: ReadonlyMap<string, string>,
): ClusterArgs | string {
  const [witness, expires] = [flags.get('witness'), flags.get('expires')]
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
  flags: ReadonlyMap<string, string>,
  discard: boolean,
): ClusterArgs | string {
  const [token, tokenFile] = [flags.get('token'), flags.get('token-file')]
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
  return `invalid member ${arg}: expected NAME=ADDRESS, such as a=10.0.0.1`
}
