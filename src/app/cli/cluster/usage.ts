import {
  formatIn,
  FORMATS,
  BOOLEAN_VALUES,
  unknownVerbMessage,
  checkFlagValues,
  type Format,
} from '../flags.ts'
import type { CommandUsage } from '../command-types.ts'
import { parseMemberSetting, type MemberSetting } from '../../settings/sections/cluster.ts'

const VERBS = [
  'init',
  'join',
  'status',
  'owner',
  'add',
  'remove',
  'renew',
  'rescue',
  'sync',
] as const

export const CLUSTER_USAGE: CommandUsage = {
  usage: 'cluster SUBCOMMAND ...',
  summary: 'create and manage a cluster: init, join, status and more',
  verbs: VERBS,
  flags: {
    witness: undefined,
    discard: BOOLEAN_VALUES,
    strict: BOOLEAN_VALUES,
    output: FORMATS,
    namespace: undefined,
    group: undefined,
  },
  details: `  init a=ADDRESS b=ADDRESS c=ADDRESS
            create certificates, settings and a member file for each other host
              --witness c=ADDRESS    for two servers: a third host that runs only etcd
  join FILE
            make this host a member, using the member file that init wrote for it
              --discard              back up and replace this host's existing data
  status    show the cluster's health, its problems and the state of each member
              --strict               exit with 1 if there is any problem
              -o table|json|yaml
  sync MEMBER
            copy the shared settings and zone files of that member to this host
  owner SERVICE
            show which member runs the heartbeat and health checks of a service
              --namespace ID, --group NAME
  add NAME=ADDRESS
            add a member and write a new member file for each member
  remove NAME
            remove a member
  renew     renew the certificates and write a new member file for each member
              NAME=ADDRESS           add a source address to that member's certificate
  rescue    after permanent loss of quorum, show how recent this member's data is
              --discard              form a new cluster from this member's data
`,
}

/** The parsed arguments of `cairn cluster`. */
export type ClusterArgs =
  | { readonly verb: 'init'; readonly members: InitialMembers }
  | { readonly verb: 'join'; readonly file: string; readonly discard: boolean }
  | { readonly verb: 'status'; readonly output: Format; readonly strict: boolean }
  | { readonly verb: 'sync'; readonly name: string }
  | {
      readonly verb: 'owner'
      readonly service: string
      readonly namespace: string
      readonly group: string
    }
  | { readonly verb: 'add'; readonly member: MemberSetting }
  | { readonly verb: 'remove'; readonly name: string }
  | { readonly verb: 'renew'; readonly sources: readonly MemberSetting[] }
  | { readonly verb: 'rescue'; readonly discard: boolean }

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
  const [first, ...more] = positionals
  if (verb === 'init') return parseInit(positionals, flags.get('witness'))
  const discard = flags.get('discard') === 'true'
  if (verb === 'renew') {
    const sources = parseMembers(positionals)
    return typeof sources === 'string' ? sources : { verb, sources }
  }
  if (verb === 'status' || verb === 'rescue') {
    if (first !== undefined) return `usage: cairn cluster ${verb}`
    if (verb === 'rescue') return { verb, discard }
    return { verb, output: formatIn(flags), strict: flags.get('strict') === 'true' }
  }
  if (first === undefined || more.length > 0)
    return `usage: cairn cluster ${verb} ${SYNOPSES[verb]}`
  if (verb === 'join') return { verb, file: first, discard }
  if (verb === 'remove' || verb === 'sync') return { verb, name: first }
  if (verb === 'owner') {
    const [namespace = '', group = ''] = [flags.get('namespace'), flags.get('group')]
    return { verb, service: first, namespace, group }
  }
  const member = parseMemberSetting(first)
  return member === undefined ? invalidMemberMessage(first) : { verb, member }
}

const SYNOPSES = {
  join: 'FILE',
  owner: 'SERVICE',
  add: 'NAME=ADDRESS',
  remove: 'NAME',
  sync: 'MEMBER',
} as const

function parseInit(
  positionals: readonly string[],
  witnessArg: string | undefined,
): ClusterArgs | string {
  const servers = parseMembers(positionals)
  if (typeof servers === 'string') return servers
  const witness = witnessArg === undefined ? undefined : parseMemberSetting(witnessArg)
  if (witnessArg !== undefined && witness === undefined) return invalidMemberMessage(witnessArg)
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
