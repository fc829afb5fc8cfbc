import { existsSync } from 'node:fs'
import { join } from 'node:path'
import {
  createAuthority,
  createKey,
  signCertificate,
  type CertificateKeyPair,
} from '../../../adapters/certificates/authority.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { readMemberAuthority } from '../../cluster/member-certificates.ts'
import { currentCluster, requireMembership } from '../../cluster/member-list.ts'
import { managedMember } from '../../cluster/member-paths.ts'
import { readAccessMode } from '../../server/access-mode.ts'
import { DURABLE_DB_FILE, REPLICA_DB_FILE } from '../../server/storage.ts'
import {
  formatMemberSetting,
  parseMemberSetting,
  type MemberSetting,
} from '../../settings/sections/cluster.ts'
import { awaitServer, ownName, printChanges, type ClusterHost } from './cluster-host.ts'
import { becomeMember, installMemberFiles } from './join.ts'
import { createSoleEtcd, requireStoppedEtcd } from './sole-etcd.ts'
import type { MemberSetup } from './member-setup.ts'
import { sourceHosts } from './source-hosts.ts'
import { candidateAddresses, readTemporaryAddresses } from './stable-addresses.ts'
import { disableStockEtcd, hasUnits, printStartCommands, systemctl } from './units.ts'

/**
 * Runs `cairn cluster init`, which makes this server a cluster of one. The server
 * keeps running until its etcd works, and repeating the command completes an interrupted one.
 */
export async function formCluster(
  given: MemberSetting | undefined,
  host: ClusterHost,
): Promise<void> {
  const { settings, home, print } = host
  const wasOpen = readAccessMode(home.dataDir) === 'open'
  let self = managedMember(settings)
  requireMembership(settings)
  if (settings.cluster.etcd.length > 0) {
    const isSame = given === undefined || (given.name === self?.name && given.host === self.host)
    if (self === undefined || !isSame || currentCluster(settings).etcd.length > 1) {
      const advice = 'add members with `cairn cluster token NAME`'
      throw new CairnError('already_exists', `this server is already in a cluster; ${advice}`)
    }
  }
  await disableStockEtcd(host)
  if (self === undefined) {
    self = given === undefined ? defaultMember(host) : withPeerPort(given, host)
    await setUpFirstMember(self, host)
  }
  if (!hasUnits(host)) return printStartCommands(host, true)
  await systemctl('enable', 'cairn')
  // The server keeps serving until etcd is ready, and DNS queries wait in their sockets after that.
  await systemctl('start', 'cairn-etcd')
  await systemctl('restart', 'cairn')
  await awaitServer(host, self, async () => {
    if (!existsSync(join(home.dataDir, DURABLE_DB_FILE))) return
    throw new CairnError('unavailable', 'the server is copying its data into etcd')
  })
  if (wasOpen && readAccessMode(home.dataDir) === 'closed') {
    print('The server now listens on the network, so clients must authenticate: cairn help auth')
  }
  print('This server is a cluster of one. To add members: cairn cluster token NAME NAME')
}

async function setUpFirstMember(self: MemberSetting, host: ClusterHost): Promise<void> {
  const { home, paths } = host

  if (existsSync(paths.etcd) && !isInterrupted(host, self)) {
    const message = `${paths.etcd} holds the data of an earlier cluster; move it away first`
    throw new CairnError('conflict', message)
  }
  const setup = await issueSoleMember(self, await createAuthority(new Date()), host)
  installMemberFiles(setup, home)
  await requireStoppedEtcd(self)
  await createSoleEtcd(self, host)
  printChanges(host, setup, becomeMember(setup, home))
}

/** Returns true if the etcd data is from an `init` that ended before a server used that etcd. */
function isInterrupted({ paths, home }: ClusterHost, self: MemberSetting): boolean {
  const wasUsed = existsSync(join(home.dataDir, REPLICA_DB_FILE))
  const isWitness = readMemberAuthority(paths) === undefined
  return !wasUsed && !isWitness && self.name === ownName({ paths })
}

/** Returns the setup of a cluster's only member. */
export async function issueSoleMember(
  self: MemberSetting,
  authority: CertificateKeyPair,
  host: ClusterHost,
): Promise<MemberSetup> {
  const etcdToken = `cairn-${Date.now().toString(36)}`
  const identity = await issueOwnCertificate(authority, createKey(), self, [], host)
  const ca = { ca: authority.cert, caKey: authority.key }
  return { name: self.name, members: [self], voters: [self], etcdToken, ...ca, ...identity }
}

/**
 * Issues a certificate for this host, including the addresses from which it reaches `others`. An
 * etcd that has run since before 0.9.0 accepts no other source address.
 */
export async function issueOwnCertificate(
  authority: CertificateKeyPair,
  key: string,
  self: MemberSetting,
  others: readonly MemberSetting[],
  { settings, home }: ClusterHost,
): Promise<CertificateKeyPair> {
  // Members that join later may be reached from any address of this host.
  const own = home.addresses.filter((address) => !address.startsWith('fe80:'))
  const hosts = [self.host, ...(await sourceHosts(others)), ...own]
  const expiry = new Date(Date.now() + settings.cluster.certLifetimeMs)
  return { key, cert: await signCertificate(authority, { name: self.name, hosts }, key, expiry) }
}

/** Returns this host as a member with the given name and address, and with its own peer port. */
export function withPeerPort(
  { name, host: address }: Pick<MemberSetting, 'name' | 'host'>,
  { settings }: ClusterHost,
): MemberSetting {
  const text = formatMemberSetting(name, address, settings.peer.port)
  const member = parseMemberSetting(text)
  if (member === undefined) throw invalid(`invalid member ${text}`)
  return member
}

/** Returns the addresses in `server.listen` at which other members could reach this host. */
export function listenedAddresses({ home }: ClusterHost): readonly string[] {
  return home.listen.filter((address) => !['0.0.0.0', '::', '127.0.0.1', '::1'].includes(address))
}

function defaultMember(host: ClusterHost): MemberSetting {
  const listened = listenedAddresses(host)
  const own = host.home.addresses.filter((each) => each !== host.settings.cluster.floatingAddress)
  const candidates =
    listened.length > 0 ? listened : candidateAddresses(own, readTemporaryAddresses())
  const { name } = host.settings.server
  const member = parseMemberSetting(formatMemberSetting(name, candidates[0] ?? ''))
  if (member !== undefined && candidates.length === 1) return withPeerPort(member, host)
  const written = candidates.map((address) => (address.includes(':') ? `[${address}]` : address))
  const choice = candidates.length > 1 ? `; this host has ${written.join(', ')}` : ''
  throw invalid(`name this member and its address: cairn cluster init NAME=ADDRESS${choice}`)
}
