import { unreachable } from '../../../kernel/assert.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { managedMember } from '../../cluster/member-paths.ts'
import type { CommandContext } from '../command-types.ts'
import { readUtf8File } from '../config/files.ts'
import { addMember, removeMember, renewMemberFiles, shareCaKey } from './add-remove.ts'
import { hasAuthority } from './ca-files.ts'
import { describeHost, type ClusterHost } from './cluster-host.ts'
import { findEtcd } from './find-etcd.ts'
import { setFloatingAddress } from './float.ts'
import { formCluster } from './form-cluster.ts'
import { distributeFiles, initCluster, joinWithFile } from './init.ts'
import { isForLocalHost } from './join.ts'
import { superviseKeepalived } from './keepalived.ts'
import { readMemberFile } from './member-file.ts'
import { dropOldCa, trustNewCa } from './replace-ca.ts'
import { rescue } from './rescue.ts'
import { localSourceAddresses } from './source-addresses.ts'
import { showOwner, showClusterStatus } from './status.ts'
import { syncSharedSettings } from './sync.ts'
import { joinWithToken, printTokens } from './token-join.ts'
import { disableStockEtcd } from './units.ts'
import type { ClusterArgs, InitialMembers } from './usage.ts'

/** The subcommands that work on this host's files and on etcd, instead of calling the server. */
type LocalArgs = Exclude<ClusterArgs, { readonly verb: 'status' | 'owner' | 'sync' | 'keepalived' }>

/** The exit code EX_UNAVAILABLE from sysexits.h. */
const EXIT_UNAVAILABLE = 69

/** Runs `cairn cluster` and returns the exit code. */
export async function runCluster(args: ClusterArgs, context: CommandContext): Promise<number> {
  if (args.verb === 'status') return showClusterStatus(args, context)
  if (args.verb === 'owner') return showOwner(args, context)
  if (args.verb === 'sync') return syncSharedSettings(args.name, context)
  if (args.verb === 'keepalived') return superviseKeepalived(args.directory, context)
  const host = describeHost(context.local, (line) => context.write(`${line}\n`))
  if (needsEtcd(args, host) && findEtcd() === undefined) {
    host.print('cairn: etcd is not installed. On Debian or Ubuntu: apt install etcd-server')
    host.print('On other systems, copy etcd from its release archive to /usr/local/bin.')
    return EXIT_UNAVAILABLE
  }
  await runLocally(args, host)
  return 0
}

function needsEtcd(args: LocalArgs, { home }: ClusterHost): boolean {
  if (args.verb !== 'init') return ['init-alone', 'join', 'join-token'].includes(args.verb)
  return args.members.servers.some(({ host }) => home.addresses.includes(host))
}

function runLocally(args: LocalArgs, host: ClusterHost): Promise<void> {
  switch (args.verb) {
    case 'init-alone':
      return formCluster(args.member, host)
    case 'init':
      return initWithList(args.members, host)
    case 'token':
      return printTokens(args.names, args.lifetimeMs, host)
    case 'join-token':
      return joinWithToken(args, host)
    case 'join': {
      const file = readMemberFile(args.file, readUtf8File(args.file), new Date())
      return joinWithFile(file, args.discard, host)
    }
    case 'add':
      return addMember({ ...args.member, isWitness: args.isWitness }, host)
    case 'remove':
      return removeMember(args.name, host)
    case 'renew':
      return renewMemberFiles(args.sources, args.witness, host)
    case 'float':
      return setFloatingAddress(args.address, host)
    case 'share-ca':
      return shareCaKey(host)
    case 'replace-ca':
      return args.finish ? dropOldCa(host) : trustNewCa(args.file, host)
    case 'rescue':
      return rescue(args.discard, host)
    default:
      return unreachable(args)
  }
}

async function initWithList(members: InitialMembers, host: ClusterHost): Promise<void> {
  const { home, settings } = host
  if (managedMember(settings) !== undefined && !hasAuthority(home.file)) {
    const advice = 'add members with `cairn cluster token NAME`'
    throw new CairnError('already_exists', `this server is already in a cluster; ${advice}`)
  }
  const { servers, witness } = members
  const voters = witness === undefined ? servers : [...servers, witness]
  const sources = await localSourceAddresses(voters, home)
  const files = await initCluster(members, home.file, new Date(), sources)
  if (files.some((file) => isForLocalHost(file, home))) await disableStockEtcd(host)
  distributeFiles(files, host)
}
