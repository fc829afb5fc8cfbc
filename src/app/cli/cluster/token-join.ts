import { existsSync } from 'node:fs'
import { readFileSync, rmSync } from '../../../adapters/files/owner-fs.ts'
import { createAuthority, createKey } from '../../../adapters/certificates/authority.ts'
import { sendRequest } from '../../../adapters/peers/requests.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { CairnError, errorMessage, invalid } from '../../../kernel/errors.ts'
import { asString } from '../../../kernel/json.ts'
import {
  createToken,
  parseToken,
  pinOf,
  withTokens,
  type JoinToken,
} from '../../cluster/join-token.ts'
import {
  findAuthority,
  parseCertificates,
  readIfPresent,
  requireSettledCa,
} from '../../cluster/member-certificates.ts'
import { describeTolerance, parseMembers } from '../../cluster/member-list.ts'
import { managedMember } from '../../cluster/member-paths.ts'
import { REPLY_BYTES_MAX, type MemberReply } from '../../cluster/member-requests.ts'
import { PRIVATE_FILE_MODE, PUBLIC_FILE_MODE, writeOwnedFile } from '../../owned-files.ts'
import { formatMemberSetting, type MemberSetting } from '../../settings/sections/cluster.ts'
import { sourceAddressTo } from '../services/local-address.ts'
import { awaitVote } from './await-vote.ts'
import { requireAuthority } from './ca-files.ts'
import { connect, ownName, printChanges, retry, type ClusterHost } from './cluster-host.ts'
import { backUpLocalData, discardLocalData, moveEtcdData } from './discard-local-data.ts'
import { readEtcdVersion } from './etcd-version.ts'
import { issueOwnCertificate, listenedAddresses, withPeerPort } from './form-cluster.ts'
import { installSharedSettings } from './install-shared-settings.ts'
import { adviseOnSettings } from './join-advice.ts'
import { becomeMember, requireLocalAddress } from './join.ts'
import type { MemberSetup } from './member-setup.ts'
import { readTemporaryAddresses, stableAddressFor } from './stable-addresses.ts'
import { disableStockEtcd, hasUnits, printStartCommands, systemctl } from './units.ts'
import type { TokenArgs, TokenJoinArgs } from './usage.ts'
import { formatCommand } from '../../../kernel/command-line.ts'

/** The size limit of the reply from a server that is not verified yet. */
const CA_BYTES_MAX = 65_536
/** How long a join waits for its turn. An abandoned join delays it by one minute. */
const TURN_MS = 180_000
/** The number of a witness's addresses that fit in a request. */
const ADDRESSES_MAX = 64

/** Runs `cairn cluster token`, which prints one `cairn cluster join` command for each name. */
export async function printTokens(
  { names, witness, lifetimeMs }: TokenArgs,
  host: ClusterHost,
): Promise<void> {
  using cluster = connect(host)
  requireSettledCa(host.paths)
  const self = managedMember(host.settings)
  if (self === undefined) throw new CairnError('not_found', 'a witness cannot admit members')
  const authority = requireAuthority(host)
  const expiry = new Date(Date.now() + lifetimeMs)
  const created = names.map((name) =>
    createToken(authority, name, expiry.getTime(), name === witness),
  )
  await retry(host, async () => {
    const list = await cluster.store.read()
    for (const { name, joiningSince, isWitness } of list.members) {
      if (!names.includes(name) || joiningSince !== undefined) continue
      if (isWitness && name === witness) continue
      const advice = `to replace it, first run \`${formatCommand('cluster remove', [name])}\``
      throw new CairnError('already_exists', `${name} is already a member; ${advice}`)
    }
    const added = created.map(({ stored }) => stored)
    await cluster.store.save(list, { tokens: withTokens(list.tokens, added, Date.now()) })
  })
  const address = formatMemberSetting(self.name, self.host, self.port).slice(self.name.length + 1)
  for (const { text, stored } of created) {
    host.print(`# On ${stored.name}, as root, before ${expiry.toISOString().slice(0, 19)}Z:`)
    host.print(formatCommand('cluster join', [address], { token: text }))
  }
}

/** Runs `cairn cluster join ADDRESS`. Every step can be repeated after an interruption. */
export async function joinWithToken(args: TokenJoinArgs, host: ClusterHost): Promise<void> {
  const { settings, paths } = host
  const token = parseToken(args.tokenFile === undefined ? args.token : readToken(args.tokenFile))
  const { isWitness } = token
  if (isWitness) requireNoServerSettings(host)
  const ca = await fetchPinnedCa(args.server, token)
  const address = args.address ?? (await chooseAddress(args.server, host))
  const self = withPeerPort({ name: token.name, host: address }, host)
  requireLocalAddress(self, host.home)
  const hasCa = parseCertificates(readIfPresent(paths.ca) ?? '').some((installed) => {
    return pinOf(installed) === token.pin
  })
  const hasClusterData = hasCa && (isWitness || managedMember(settings) !== undefined)
  // Before the token is used, so that a refusal changes nothing.
  if (!hasClusterData) await backUpLocalData(host, args.discard)
  if (!hasCa && !existsSync(paths.joinKey)) {
    writeOwnedFile(paths.joinKey, createKey(), PRIVATE_FILE_MODE)
  }
  const key = readIfPresent(paths.joinKey) ?? readFileSync(paths.key, 'utf8')
  const hasEtcdData = hasCa && existsSync(paths.etcd) && ownName(host) === self.name
  const etcdVersion = await readEtcdVersion(host)
  const applicant = { ca, key, token, self, hasEtcdData, etcdVersion }
  const reply = await requestAdmission(args.server, applicant, host)
  const members = parseMembers(reply.members)
  const etcdId = asString(reply.etcdId)
  // These steps may refuse the reply, and the server must then keep running with its data.
  const setup = await setupOf(reply, applicant, host)
  if (!isWitness) copySettings(asString(reply.settings), host)
  await disableStockEtcd(host)
  const isVoter = members.some((each) => each.name === self.name && each.joiningSince === undefined)
  // A witness that 0.11.0 or older set up from a member file has not recorded its ID.
  const isRenewal = isWitness && isVoter && hasEtcdData
  const isResumed = isRenewal || (hasClusterData && readIfPresent(paths.etcdId) === etcdId)
  if (!isResumed) {
    if (hasUnits(host)) await systemctl('stop', 'cairn', 'cairn-etcd')
    if (hasClusterData) moveEtcdData(host.home.dataDir)
    else discardLocalData(host.home.dataDir)
  }
  // Before etcd's settings exist, because from then on systemd may start etcd.
  writeOwnedFile(paths.etcdId, etcdId, PUBLIC_FILE_MODE)
  printChanges(host, setup, becomeMember(setup, host.home))
  rmSync(paths.joinKey, { force: true })
  if (isWitness) rmSync(paths.caKey, { force: true })
  if (isRenewal) host.print('Renewed its certificate. A running etcd needs no restart.')
  if (!hasUnits(host)) return printStartCommands(host, !isWitness)
  await startUnits(isWitness)
  host.print(describeTolerance(await awaitVote({ ...self, isWitness }, members, host)))
}

/** Throws if other commands would take this host for a server of the cluster. */
function requireNoServerSettings({ settings }: ClusterHost): void {
  if (settings.cluster.etcd.length === 0) return
  const advice = 'to make it a witness, first delete its [cluster] settings'
  throw new CairnError('conflict', `this host is set up as a server of a cluster; ${advice}`)
}

function copySettings(packed: string, { local, print }: ClusterHost): void {
  const copied = installSharedSettings(packed, local)
  if (copied.length > 0) print('Copied from the cluster:')
  for (const line of copied) print(`  ${line}`)
  for (const line of adviseOnSettings(packed, local.rows)) print(line)
}

async function startUnits(isWitness: boolean): Promise<void> {
  // The package starts a standalone server, which would answer without the cluster's data.
  if (isWitness) await systemctl('disable', '--now', 'cairn')
  await systemctl('enable', isWitness ? 'cairn-etcd' : 'cairn')
  await systemctl('--no-block', 'start', 'cairn-etcd', ...(isWitness ? [] : ['cairn']))
}

function readToken(path: string): string {
  return readFileSync(path === '-' ? 0 : path, 'utf8')
}

type Server = TokenJoinArgs['server']

/** Returns the CA certificate that the token pins. No secret is sent to get it. */
async function fetchPinnedCa(server: Server, { pin }: JoinToken): Promise<string> {
  const target = { ...server, rejectUnauthorized: false }
  const reply: MemberReply = await sendRequest(target, { kind: 'ca' }, CA_BYTES_MAX).catch(
    (error: unknown) => {
      const advice =
        'Use the address that `cairn cluster token` printed: that of a running member, not the ' +
        'floating address, with its peer port (7848 by default)'
      throw new CairnError('unavailable', `${errorMessage(error)}\n${advice}`, { cause: error })
    },
  )
  const ca = parseCertificates(asString(reply.ca)).find((offered) => pinOf(offered) === pin)
  if (ca === undefined) throw impostor(server, 'it has another CA')
  return ca.toString()
}

function impostor({ host, port }: Server, reason: string): CairnError {
  const server = formatAddress(host, port)
  const message = `${server} does not match the token's CA (${reason}); the token was not sent`
  return new CairnError('permission_denied', message)
}

async function chooseAddress(server: Server, host: ClusterHost): Promise<string> {
  const source = await sourceAddressTo(server.host)
  const listened = listenedAddresses(host)
  const stable = stableAddressFor(source, host.home.addresses, readTemporaryAddresses())
  return listened.includes(stable) ? stable : (listened[0] ?? stable)
}

interface Applicant {
  readonly ca: string
  readonly key: string
  readonly token: JoinToken
  readonly self: MemberSetting
  /** True if the host has run an etcd under this name in this cluster. */
  readonly hasEtcdData: boolean
  readonly etcdVersion: string
}

async function requestAdmission(
  server: Server,
  { ca, key, token, self, hasEtcdData, etcdVersion }: Applicant,
  host: ClusterHost,
): Promise<MemberReply> {
  // The self-signed certificate only proves, in the handshake, that this host holds the key.
  const target = { ...server, ca, ...(await createAuthority(new Date(), key)) }
  const addresses = host.home.addresses
    .filter((own) => !own.startsWith('fe80:'))
    .slice(0, ADDRESSES_MAX)
  const witness = token.isWitness ? { isWitness: true, hasEtcdData, addresses } : {}
  const request = { kind: 'join', member: self.text, secret: token.secret, etcdVersion, ...witness }
  try {
    return await retry(host, () => sendRequest(target, request, REPLY_BYTES_MAX), TURN_MS)
  } catch (error) {
    const isUnverified = error instanceof CairnError && error.code === 'unauthenticated'
    throw isUnverified ? impostor(server, error.message) : error
  }
}

async function setupOf(
  reply: MemberReply,
  { ca, key, self, token }: Applicant,
  host: ClusterHost,
): Promise<MemberSetup> {
  const members = parseMembers(reply.members)
  const servers = members.filter(({ isWitness }) => !isWitness)
  const common = { name: self.name, members: servers, voters: members, etcdToken: 'cairn', ca }
  if (token.isWitness) return { ...common, key, cert: asString(reply.cert) }
  const authority = findAuthority(ca, asString(reply.caKey))
  if (authority === undefined) throw invalid("the server did not send the key of the token's CA")
  const others = members.filter(({ name }) => name !== self.name)
  const identity = await issueOwnCertificate(authority, key, self, others, host)
  return { ...common, caKey: authority.key, ...identity }
}
