import { existsSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { resolve } from 'node:path'
import type { EtcdClientOptions } from '../../../adapters/etcd/client.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { readUtf8File } from '../config/files.ts'
import { readEtcdAccess } from '../../server/etcd-credentials.ts'
import { saveAuthority, readAuthority } from './ca-files.ts'
import { addMember, removeMember } from './add-remove.ts'
import { clientUrl, memberPaths } from './etcd-yaml.ts'
import { findEtcd } from './find-etcd.ts'
import { initCluster, saveMemberFile, issueMemberFiles, reinitCluster } from './init.ts'
import type { Settings } from '../../settings/settings.ts'
import {
  etcdFile,
  isForLocalHost,
  installedCa,
  localMember,
  becomeMember,
  isServer,
  type LocalInstall,
} from './join.ts'
import { discardLocalData } from './discard-local-data.ts'
import { readMemberFile, type MemberFile } from './member-file.ts'
import type { LocalSettings, CommandContext } from '../command-types.ts'
import { withSources } from './plan.ts'
import { requireNoQuorum, forceNewCluster, readSurvivingState } from './rescue.ts'
import { checkSourceAddresses, localSourceAddresses } from './source-addresses.ts'
import { showOwner, showClusterStatus } from './status.ts'
import { syncSharedSettings } from './sync.ts'
import { sharedSettingsNotice } from './install-shared-settings.ts'
import type { ClusterArgs } from './usage.ts'

/** Prints one line for the operator. */
type PrintLine = (line: string) => void

type VerbArgs<Verb> = Extract<ClusterArgs, { readonly verb: Verb }>

/** The exit code EX_UNAVAILABLE from sysexits.h. */
const EXIT_UNAVAILABLE = 69

/** Runs `cairn cluster` and returns the exit code. */
export async function runCluster(args: ClusterArgs, context: CommandContext): Promise<number> {
  const print: PrintLine = (line) => context.write(`${line}\n`)
  if (args.verb === 'status') return showClusterStatus(args, context)
  if (args.verb === 'owner') return showOwner(args, context)
  if (args.verb === 'sync') return syncSharedSettings(args.name, context)
  const { settings } = context.local
  const home = homeOf(context.local)
  if (args.verb === 'init') return init(args, home, print)
  if (args.verb === 'join') return joinCluster(args, home, settings, print)
  if (args.verb === 'rescue') return rescue(args, home, settings, print)
  return changeMembership(args, home, settings, print)
}

async function init(
  { members }: VerbArgs<'init'>,
  home: LocalInstall,
  print: PrintLine,
): Promise<number> {
  const isLocalMember = members.servers.some(({ host }) => home.addresses.includes(host))
  if (isLocalMember && findEtcd() === undefined) return reportMissingEtcd(print)
  const { servers, witness } = members
  const sources = await localSourceAddresses(
    witness === undefined ? servers : [...servers, witness],
    home,
  )
  distributeFiles(await initCluster(members, home.file, new Date(), sources), home, print)
  return 0
}

/**
 * Runs `cairn cluster add`, `remove` or `renew`. Reissues every member's file for `cairn cluster
 * join`, because each file lists all members.
 */
async function changeMembership(
  args: VerbArgs<'add' | 'remove' | 'renew'>,
  home: LocalInstall,
  settings: Settings,
  print: PrintLine,
): Promise<number> {
  const authority = readAuthority(home.file)
  let { plan } = authority
  if (args.verb === 'add') plan = await addMember(accessOf(settings), plan, args.member)
  if (args.verb === 'remove') plan = await removeMember(accessOf(settings), plan, args.name)
  if (args.verb === 'renew') plan = withSources(plan, args.sources)
  plan = withSources(plan, await localSourceAddresses(plan.voters, home))
  const files = await issueMemberFiles(authority, plan, new Date())
  saveAuthority(home.file, { ...authority, plan })
  distributeFiles(files, home, print)
  if (args.verb === 'remove') print(`On ${args.name}: systemctl disable --now cairn cairn-etcd`)
  return 0
}

/**
 * Runs `cluster rescue` after quorum loss. Reports which data would be lost or, with `--discard`,
 * forms a new single-member cluster.
 */
async function rescue(
  { discard }: VerbArgs<'rescue'>,
  home: LocalInstall,
  settings: Settings,
  print: PrintLine,
): Promise<number> {
  const access = accessOf(settings)
  const self = settings.cluster.members.find(({ name }) => name === settings.server.name)
  if (self === undefined)
    throw new CairnError('not_found', 'this server is not listed in cluster.members')
  const { etcd } = memberPaths(home.dataDir)
  if (!discard) {
    const { index, lastChange, others } = await readSurvivingState(self.name, access, etcd)
    // An etcd that has never contacted its peers does not list them.
    print(`There is no quorum${others.length === 0 ? '' : ` without ${others.join(', ')}`}.`)
    print(`This member has all changes up to ${lastChange.toISOString()} (Raft index ${index}).`)
    print('Later changes that only other members have will be lost permanently.')
    print(
      'If `cairn cluster status` shows a surviving member with a higher index, rescue that one.',
    )
    print('To rebuild the cluster from only this member, run both commands:')
    print('  systemctl stop cairn-etcd')
    print('  cairn cluster rescue --discard')
    return 0
  }
  await requireNoQuorum(access)
  await forceNewCluster(etcdFile(home), etcd, { ...access, urls: [clientUrl(self)] })
  // The former members have certificates from the old CA, so they cannot rejoin on their own.
  const file = await reinitCluster(self, home.file, new Date())
  applyMemberFile(file, home, print)
  print('Then add members again: cairn cluster add NAME=ADDRESS')
  print('To rejoin a former member, run there: cairn cluster join FILE --discard')
  return 0
}

function accessOf({ cluster }: Settings): EtcdClientOptions {
  const access = readEtcdAccess(cluster)
  if (access !== undefined) return access
  throw new CairnError('not_found', 'this server is not in a cluster: cluster.etcd is empty')
}

/**
 * Distributes member files, each of which holds one member's certificates and cluster settings. If
 * one is for this host, configures this host from it. Saves the others to disk for the operator to
 * copy to their hosts.
 */
function distributeFiles(files: readonly MemberFile[], home: LocalInstall, print: PrintLine): void {
  const own = files.find((file) => isForLocalHost(file, home))
  if (own !== undefined) applyMemberFile(own, home, print)
  for (const file of files) {
    if (file !== own)
      print(`Member file for ${file.name}: ${saveMemberFile(file)} (contains a private key)`)
  }
  print('Copy each file to its host and run there: cairn cluster join FILE')
  const notice = sharedSettingsNotice(home.rows, own?.name ?? 'MEMBER')
  if (notice !== undefined) print(notice)
}

async function joinCluster(
  { file, discard }: VerbArgs<'join'>,
  home: LocalInstall,
  settings: Settings,
  print: PrintLine,
): Promise<number> {
  const member = readMemberFile(file, readUtf8File(file), new Date())
  if (findEtcd() === undefined) return reportMissingEtcd(print)
  localMember(member, home)
  // Skip this if the host is already a member. Its data is then the cluster's, and its peers accept
  // it.
  if (installedCa(home) !== member.ca) {
    await checkSourceAddresses(member)
    await discardLocalData(settings, discard, print)
  }
  applyMemberFile(member, home, print)
  return 0
}

function homeOf({ settings, rows, file }: LocalSettings): LocalInstall {
  if (file === undefined) {
    const message =
      '/etc/cairn/cairn.toml does not exist: install Cairn first, or use --config FILE'
    throw new CairnError('not_found', message)
  }
  const { dataDir, listen } = settings.server
  const addresses = Object.values(networkInterfaces()).flatMap((entries) => entries ?? [])
  return {
    file: resolve(file),
    dataDir: resolve(dataDir),
    listen,
    memberCount: settings.cluster.members.length,
    rows,
    addresses: addresses.map(({ address }) => address),
  }
}

function reportMissingEtcd(print: PrintLine): number {
  print('cairn: etcd is not installed. On Debian or Ubuntu: apt install etcd-server')
  print('Then disable the default etcd service that Debian starts: systemctl disable --now etcd')
  print('On other systems, copy etcd from its release archive to /usr/local/bin.')
  return EXIT_UNAVAILABLE
}

/**
 * Configures this host as a cluster member from its member file (the certificates and member list
 * that `cairn cluster init` generates), and prints the commands that start it.
 */
function applyMemberFile(file: MemberFile, home: LocalInstall, print: PrintLine): void {
  const isSameCluster = installedCa(home) === file.ca
  const hadEtcd = existsSync(etcdFile(home))
  const { files, changes } = becomeMember(file, home)
  if (changes.length === 0) print(`This host is member ${file.name}.`)
  else print(`This host is member ${file.name}. Changed in ${files.join(' and ') || home.file}:`)
  for (const change of changes) print(`  ${change}`)
  // A standalone server has no peer port open yet, so it needs a restart instead of a reload.
  if (isSameCluster && home.memberCount > 1) print('To apply the change: systemctl reload cairn')
  else printStartHint(file, home, hadEtcd && !isSameCluster, print)
}

function printStartHint(
  file: MemberFile,
  home: LocalInstall,
  hadEtcd: boolean,
  print: PrintLine,
): void {
  if (!existsSync('/run/systemd/system')) {
    print(`To start it: etcd --config-file ${etcdFile(home)}`)
    if (isServer(file)) print(`         and: cairn --config ${home.file}`)
    return
  }
  const unit = isServer(file) ? 'cairn' : 'cairn-etcd'
  const units = hadEtcd && isServer(file) ? `cairn-etcd ${unit}` : unit
  print(`To start it: systemctl enable ${unit} && systemctl restart ${units}`)
}
