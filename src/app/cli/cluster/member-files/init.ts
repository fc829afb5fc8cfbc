// The commands that distribute member files: `init` with a list of members, and `join FILE`.
import { existsSync } from 'node:fs'
import {
  createAuthority,
  issueCertificate,
  type CertificateKeyPair,
} from '../../../../adapters/certificates/authority.ts'
import { hasMemberStarted } from '../../../../adapters/etcd/raft-status.ts'
import { CairnError } from '../../../../kernel/errors.ts'
import { requireSettledCa } from '../../../cluster/member-certificates.ts'
import { rejoinAdvice } from '../../../cluster/member-list.ts'
import { clientUrl, managedMember } from '../../../cluster/member-paths.ts'
import type { MemberSetting } from '../../../settings/sections/cluster.ts'
import { hasAuthority, saveAuthority } from '../ca-files.ts'
import { PRIVATE_FILE_MODE, writeOwnedFile } from '../../../owned-files.ts'
import { printChanges, type ClusterHost } from '../cluster-host.ts'
import { backUpLocalData, discardLocalData } from '../discard-local-data.ts'
import { readEtcdVersion, requireCompatibleEtcd } from '../etcd-version.ts'
import { sharedSettingsNotice } from '../install-shared-settings.ts'
import {
  becomeMember,
  etcdFile,
  installedCa,
  isForLocalHost,
  isServer,
  localMember,
} from '../join.ts'
import { formatMemberFile } from './member-file.ts'
import { newPlan, type ClusterPlan, type MemberFile } from '../plan.ts'
import { savePlan, withSources } from './saved-plan.ts'
import { checkSourceAddresses, localSourceAddresses } from './source-addresses.ts'
import { disableStockEtcd, hasUnits, printStartCommands } from '../units.ts'
import type { InitialMembers } from '../usage.ts'
import { formatCommand } from '../../../../kernel/command-line.ts'

/** Runs `cairn cluster init` with a list of members. */
export async function initWithList(members: InitialMembers, host: ClusterHost): Promise<void> {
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

/**
 * Creates a cluster CA and saves it beside the settings file. Returns one file per member, to be
 * passed to `cairn cluster join` on that member. `sources` lists additional IP addresses from which
 * this host connects to its peers; they are added to this host's certificate.
 */
export async function initCluster(
  { servers, witness }: InitialMembers,
  settingsFile: string,
  now: Date,
  sources: readonly MemberSetting[] = [],
): Promise<readonly MemberFile[]> {
  if (hasAuthority(settingsFile)) {
    const message =
      'this host has already created a cluster; to issue new member files, ' +
      'run `cairn cluster renew`'
    throw new CairnError('already_exists', message)
  }
  const voters = witness === undefined ? servers : [...servers, witness]
  const plan = withSources(newPlan(servers, voters, now), sources)
  const authority = await createAuthority(now)
  const files = await issueMemberFiles(authority, plan, now)
  savePlan(settingsFile, plan)
  saveAuthority(settingsFile, authority)
  // This host may not be a member, and then no server could fetch the CA key from another.
  const withCaKey = (file: MemberFile): MemberFile => ({ ...file, caKey: authority.key })
  return files.map((file) => (isServer(file) ? withCaKey(file) : file))
}

/**
 * Issues a new certificate for each member in `plan`. Returns, for each member, the file that it
 * needs for `cairn cluster join`.
 */
export function issueMemberFiles(
  authority: CertificateKeyPair,
  plan: ClusterPlan,
  now: Date,
): Promise<readonly MemberFile[]> {
  const issue = async (member: MemberSetting): Promise<MemberFile> => {
    const { name, host } = member
    const sources = plan.sources.filter((source) => source.name === name)
    const subject = { name, hosts: [host, ...sources.map((source) => source.host)] }
    const identity = await issueCertificate(authority, subject, now)
    const state = plan.added.includes(name) ? 'existing' : 'new'
    return { name: member.name, state, ...plan, ca: authority.cert, ...identity }
  }
  return Promise.all(plan.voters.map(issue))
}

/**
 * Configures this host from its own member file, if `files` has one. Writes the others to the
 * working directory, for the operator to copy to their hosts.
 */
export function distributeFiles(files: readonly MemberFile[], host: ClusterHost): void {
  const { home, settings, print } = host
  const ownName = managedMember(settings)?.name
  const own = files.find(
    (file) => (ownName ?? file.name) === file.name && isForLocalHost(file, home),
  )
  if (own !== undefined) applyMemberFile(own, host)
  for (const file of files) {
    if (file === own) continue
    const path = `${file.name}.cairn-member.json`
    writeOwnedFile(path, formatMemberFile(file), PRIVATE_FILE_MODE)
    print(`Member file for ${file.name}: ${path} (contains a private key)`)
  }
  print('Copy each file to its host and run there: cairn cluster join FILE')
  const notice = sharedSettingsNotice(home.rows, own?.name ?? 'MEMBER')
  if (notice !== undefined && files.some(isServer)) print(notice)
}

/** Runs `cairn cluster join FILE`. */
export async function joinWithFile(
  file: MemberFile,
  discard: boolean,
  host: ClusterHost,
): Promise<void> {
  const { home, paths } = host
  localMember(file, home)
  if (!existsSync(paths.etcd)) await requireUnusedMember(file)
  await requireCompatibleEtcd(await readEtcdVersion(host), file)
  if (!discard) requireSettledCa(paths)
  // A host that is already a member has the cluster's data, and its peers accept it.
  if (installedCa(home) !== file.ca) {
    await checkSourceAddresses(file)
    await backUpLocalData(host, discard)
    discardLocalData(home.dataDir)
  }
  await disableStockEtcd(host)
  applyMemberFile(file, host)
}

/** Throws if the file's etcd member has run before, because it cannot start again without data. */
async function requireUnusedMember({ name, voters, ca, cert, key }: MemberFile): Promise<void> {
  const urls = voters.filter((voter) => voter.name !== name).map(clientUrl)
  const access = { urls, tls: { ca, cert, key }, user: '', password: '' }
  if (!(await hasMemberStarted(access, name))) return
  const removal = `Run \`${formatCommand('cluster remove', [name])}\` on a member`
  const message = `${name} has lost its etcd data. ${removal}. Then ${rejoinAdvice(name)}`
  throw new CairnError('conflict', message)
}

/** Configures this host from its member file, and prints the commands that start the member. */
function applyMemberFile(file: MemberFile, host: ClusterHost): void {
  const { home, print } = host
  const isSameCluster = installedCa(home) === file.ca
  const hadEtcd = existsSync(etcdFile(home))
  printChanges(host, file, becomeMember(file, home))
  if (isSameCluster && existsSync(host.paths.etcd)) return print('The change needs no restart.')
  if (!hasUnits(host)) return printStartCommands(host, isServer(file))
  const unit = isServer(file) ? 'cairn' : 'cairn-etcd'
  const units = hadEtcd && isServer(file) ? `cairn-etcd ${unit}` : unit
  print(`To start it: systemctl enable ${unit} && systemctl restart ${units}`)
}
