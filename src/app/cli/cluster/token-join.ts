import { existsSync, readFileSync, rmSync } from 'node:fs'
import { createAuthority, createKey } from '../../../adapters/certificates/authority.ts'
import { sendRequest } from '../../../adapters/peers/requests.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { asString, type JsonObject } from '../../../kernel/json.ts'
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
  readIdentity,
  readIfPresent,
  requireSettledCa,
} from '../../cluster/member-certificates.ts'
import { describeTolerance, parseMembers, type ClusterMember } from '../../cluster/member-list.ts'
import { clientUrl, managedMember } from '../../cluster/member-paths.ts'
import { reachesEtcd, REPLY_BYTES_MAX } from '../../cluster/member-requests.ts'
import { PRIVATE_FILE_MODE, PUBLIC_FILE_MODE, writeOwnedFile } from '../../owned-files.ts'
import { formatMemberSetting, type MemberSetting } from '../../settings/sections/cluster.ts'
import { sourceAddressTo } from '../services/local-address.ts'
import { requireAuthority } from './ca-files.ts'
import {
  awaitServer,
  connect,
  connectTo,
  printChanges,
  retry,
  type ClusterHost,
} from './cluster-host.ts'
import { backUpLocalData, discardLocalData, moveEtcdData } from './discard-local-data.ts'
import { issueOwnCertificate, listenedAddresses, withPeerPort } from './form-cluster.ts'
import { installSharedSettings } from './install-shared-settings.ts'
import { becomeMember, requireLocalAddress } from './join.ts'
import { planOf, type MemberFile } from './plan.ts'
import { disableStockEtcd, hasUnits, printStartCommands, systemctl } from './units.ts'
import type { TokenJoinArgs } from './usage.ts'

/** The size limit of the reply from a server that is not verified yet. */
const CA_BYTES_MAX = 65_536
/** How long a join waits for its turn. An abandoned join delays it by one minute. */
const TURN_MS = 180_000

/** Runs `cairn cluster token`, which prints one `cairn cluster join` command for each name. */
export async function printTokens(
  names: readonly string[],
  lifetimeMs: number,
  host: ClusterHost,
): Promise<void> {
  using cluster = connect(host)
  requireSettledCa(host.paths)
  const authority = requireAuthority(host)
  const self = managedMember(host.settings)
  if (self === undefined) throw new CairnError('not_found', 'a witness cannot admit members')
  const expiry = new Date(Date.now() + lifetimeMs)
  const created = names.map((name) => createToken(authority, name, expiry.getTime()))
  await retry(host, async () => {
    const list = await cluster.store.read()
    for (const { name, joiningSince } of list.members) {
      if (!names.includes(name) || joiningSince !== undefined) continue
      const advice = `to replace it, first run \`cairn cluster remove ${name}\``
      throw new CairnError('already_exists', `${name} is already a member; ${advice}`)
    }
    const added = created.map(({ stored }) => stored)
    await cluster.store.save(list, { tokens: withTokens(list.tokens, added, Date.now()) })
  })
  const address = formatMemberSetting(self.name, self.host, self.port).slice(self.name.length + 1)
  for (const { text, stored } of created) {
    host.print(`# On ${stored.name}, as root, before ${expiry.toISOString().slice(0, 19)}Z:`)
    host.print(`cairn cluster join ${address} --token ${text}`)
  }
}

/** Runs `cairn cluster join ADDRESS`. Every step can be repeated after an interruption. */
export async function joinWithToken(args: TokenJoinArgs, host: ClusterHost): Promise<void> {
  const { settings, paths } = host
  const token = parseToken(args.tokenFile === undefined ? args.token : readToken(args.tokenFile))
  const ca = await fetchPinnedCa(args.server, token)
  const address = args.address ?? (await chooseAddress(args.server, host))
  const self = withPeerPort({ name: token.name, host: address }, host)
  requireLocalAddress(self, host.home)
  const hasCa = parseCertificates(readIfPresent(paths.ca) ?? '').some((installed) => {
    return pinOf(installed) === token.pin
  })
  const hasClusterData = hasCa && managedMember(settings) !== undefined
  // Before the token is used, so that a refusal changes nothing.
  if (!hasClusterData) await backUpLocalData(host, args.discard)
  if (!hasCa && !existsSync(paths.joinKey)) {
    writeOwnedFile(paths.joinKey, createKey(), PRIVATE_FILE_MODE)
  }
  const key = readIfPresent(paths.joinKey) ?? readFileSync(paths.key, 'utf8')
  const reply = await requestAdmission(args.server, { ca, key, token, self }, host)
  const members = parseMembers(reply['members'])
  const etcdId = asString(reply['etcdId'])
  // Both steps may refuse the reply, and the server must then keep running with its data.
  const file = await memberFileOf(reply, { ca, key, token, self }, host)
  const copied = installSharedSettings(asString(reply['settings']), host.local)
  if (copied.length > 0) host.print('Copied from the cluster:')
  for (const line of copied) host.print(`  ${line}`)
  await disableStockEtcd(host)
  const isResumed = hasClusterData && readIfPresent(paths.etcdId) === etcdId
  if (!isResumed) {
    if (hasUnits(host)) await systemctl('stop', 'cairn', 'cairn-etcd')
    if (hasClusterData) moveEtcdData(host.home.dataDir)
    else discardLocalData(host.home.dataDir)
  }
  // Before etcd's settings exist, because from then on systemd may start etcd.
  writeOwnedFile(paths.etcdId, etcdId, PUBLIC_FILE_MODE)
  printChanges(host, file, becomeMember(file, host.home))
  rmSync(paths.joinKey, { force: true })
  if (!hasUnits(host)) return printStartCommands(host, true)
  await systemctl('enable', 'cairn')
  await systemctl('--no-block', 'start', 'cairn-etcd', 'cairn')
  host.print(describeTolerance(await awaitVote(self, members, host)))
}

function readToken(path: string): string {
  return readFileSync(path === '-' ? 0 : path, 'utf8')
}

type Server = TokenJoinArgs['server']

/** Returns the CA certificate that the token pins. No secret is sent to get it. */
async function fetchPinnedCa(server: Server, { pin }: JoinToken): Promise<string> {
  const target = { ...server, rejectUnauthorized: false }
  const reply = await sendRequest(target, { kind: 'ca' }, CA_BYTES_MAX)
  const ca = parseCertificates(asString(reply['ca'])).find((offered) => pinOf(offered) === pin)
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
  return listened.includes(source) ? source : (listened[0] ?? source)
}

interface Applicant {
  readonly ca: string
  readonly key: string
  readonly token: JoinToken
  readonly self: MemberSetting
}

async function requestAdmission(
  server: Server,
  { ca, key, token, self }: Applicant,
  host: ClusterHost,
): Promise<JsonObject> {
  // The self-signed certificate only proves, in the handshake, that this host holds the key.
  const target = { ...server, ca, ...(await createAuthority(new Date(), key)) }
  const request = { kind: 'join', member: self.text, secret: token.secret }
  try {
    return await retry(host, () => sendRequest(target, request, REPLY_BYTES_MAX), TURN_MS)
  } catch (error) {
    const isUnverified = error instanceof CairnError && error.code === 'unauthenticated'
    throw isUnverified ? impostor(server, error.message) : error
  }
}

async function memberFileOf(
  reply: JsonObject,
  { ca, key, self }: Applicant,
  host: ClusterHost,
): Promise<MemberFile> {
  const authority = findAuthority(ca, asString(reply['caKey']))
  if (authority === undefined) throw invalid("the server did not send the key of the token's CA")
  const members = parseMembers(reply['members'])
  const others = members.filter(({ name }) => name !== self.name)
  const identity = await issueOwnCertificate(authority, key, self, others, host)
  const plan = planOf(members, undefined)
  return { name: self.name, state: 'existing', ...plan, ca, caKey: authority.key, ...identity }
}

/** Waits until this member votes and serves. Returns the member list. */
async function awaitVote(
  self: MemberSetting,
  known: readonly ClusterMember[],
  host: ClusterHost,
): Promise<readonly ClusterMember[]> {
  using cluster = connectTo(host.paths, known.map(clientUrl))
  return await awaitServer(host, self, async () => {
    const { members } = await cluster.store.read()
    const own = members.find(({ name }) => name === self.name)
    if (own === undefined) {
      throw new CairnError('conflict', 'another join or a removal ended this join; repeat it')
    }
    if (!(await reachesEtcd(readIdentity(host.paths), self))) {
      throw new CairnError('unavailable', 'etcd does not answer; see `journalctl -u cairn-etcd`')
    }
    if (own.joiningSince === undefined) return members
    const ports = 'members must reach each other on ports 2379, 2380 and 7848'
    throw new CairnError('unavailable', `this member has no vote yet; ${ports}`)
  })
}
