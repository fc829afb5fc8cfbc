// Replacing the CA takes two rounds over all members. In the first, each trusts the new CA besides
// the old one. The servers then switch to their new certificates. In the second, each stops
// trusting the old CA. The state is in each host's files, so any step can be repeated.
import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFileSync, rmSync } from '../../../adapters/files/owner-fs.ts'
import {
  createAuthority,
  createKey,
  signCertificate,
  type CertificateKeyPair,
} from '../../../adapters/certificates/authority.ts'
import { RESTART_KEY } from '../../../adapters/etcd/keys.ts'
import type { PeerIdentity } from '../../../adapters/peers/identity.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import {
  completeSwitch,
  findAuthority,
  hostsOf,
  isIssuedBy,
  isReplacingCa,
  parseCertificates,
  readIdentity,
  readIfPresent,
  switchToNextCertificate,
} from '../../cluster/member-certificates.ts'
import type { ClusterMember } from '../../cluster/member-list.ts'
import { managedMember } from '../../cluster/member-paths.ts'
import { findUnreachable, readNextIdentity } from '../../cluster/member-requests.ts'
import type { ClusterLock } from '../../cluster/member-store.ts'
import { PRIVATE_FILE_MODE, PUBLIC_FILE_MODE, writeOwnedFile } from '../../owned-files.ts'
import { deleteAuthority } from './ca-files.ts'
import {
  connect,
  ownName,
  retry,
  type ClusterConnection,
  type ClusterHost,
} from './cluster-host.ts'
import { remainingSecretSteps } from './exposed-secrets.ts'
import { hasUnits, systemctl } from './units.ts'
import { formatCommand } from '../../../kernel/command-line.ts'

const NEW_CA_FILE = 'new-ca.pem'
const PEM_KEY = /-----BEGIN PRIVATE KEY-----[^-]+-----END PRIVATE KEY-----\n?/
/** The least lifetime of a prepared certificate, which nothing renews until it is in use. */
const PREPARED_MS = 30 * 86_400_000
/** A witness cannot renew its certificate, whatever `cluster.cert_lifetime` says. */
const WITNESS_MS = 1_095 * 86_400_000
const RESTART_LOCK: ClusterLock = {
  key: RESTART_KEY,
  seconds: 60,
  busyMessage: 'another member is restarting its etcd',
}

/** Makes this member trust the CA in `file`, or a new CA that is then written to a file. */
export async function trustNewCa(file: string | undefined, host: ClusterHost): Promise<void> {
  const { paths, print } = host
  using cluster = connect(host)
  await readVoters(cluster, host)
  completeSwitch(paths)
  const authority = file === undefined ? await newAuthority(host) : readAuthorityFile(file)
  const { ca, cert } = readIdentity(paths)
  const others = parseCertificates(ca)
    .map(String)
    .filter((trusted) => trusted !== authority.cert)
  const bundle = [...others, authority.cert].join('')
  if (isIssuedBy(cert, authority.cert) && !isReplacingCa(paths)) {
    return print('This member already uses only that CA.')
  }
  if (bundle !== ca) setTrustedCas(bundle, host)
  await prepareCertificate(authority, host)
  if (file === undefined) {
    writeOwnedFile(NEW_CA_FILE, authority.cert + authority.key, PRIVATE_FILE_MODE)
  }
  await restartEtcd(host)
  print('This member trusts both CAs.')
  if (file === undefined) {
    print(`Copy ${NEW_CA_FILE}, which contains the new key, over SSH to each other member.`)
    print(`Run there: cairn cluster replace-ca ${NEW_CA_FILE} && rm ${NEW_CA_FILE}`)
  }
  print('When all trust both, run on each, a witness first: cairn cluster replace-ca --finish')
}

/** Makes this member trust only the new CA, once all members have certificates from that CA. */
export async function dropOldCa(host: ClusterHost): Promise<void> {
  const { paths, print } = host
  using cluster = connect(host)
  if (!isReplacingCa(paths)) return print('This member trusts only one CA. Nothing was changed.')
  const members = await readVoters(cluster, host)
  completeSwitch(paths)
  const next = readNextIdentity(paths)
  if (next !== undefined) {
    const advice = `do not trust the new CA: run \`cairn cluster replace-ca ${NEW_CA_FILE}\` there`
    await awaitMembers(next, members, advice, host)
    switchToNextCertificate(paths)
  }
  const ca = String(parseCertificates(readIdentity(paths).ca).at(-1))
  if (!isIssuedBy(readIdentity(paths).cert, ca)) {
    const advice = `repeat \`cairn cluster replace-ca ${NEW_CA_FILE}\``
    throw new CairnError('conflict', `this member has no certificate from the new CA: ${advice}`)
  }
  const advice = 'still use the old CA: run `cairn cluster replace-ca --finish` there first'
  await awaitMembers({ ...readIdentity(paths), ca }, members, advice, host)
  setTrustedCas(ca, host)
  deleteAuthority(host)
  await restartEtcd(host)
  print(
    `This member trusts only the new CA${hasUnits(host) ? '' : ' once its etcd has restarted'}.`,
  )
  for (const line of remainingSecretSteps(host.local.rows)) print(line)
}

async function readVoters(
  { store }: ClusterConnection,
  host: ClusterHost,
): Promise<readonly ClusterMember[]> {
  const { members } = await retry(host, () => store.read())
  const { name } = members.find(({ joiningSince }) => joiningSince !== undefined) ?? {}
  if (name === undefined) return members
  const advice = `complete that first, or run \`${formatCommand('cluster remove', [name])}\``
  throw new CairnError('conflict', `${name} is joining; ${advice}`)
}

/** Creates a CA, unless an earlier run has already done so. */
async function newAuthority({ paths }: ClusterHost): Promise<CertificateKeyPair> {
  const [, ...added] = parseCertificates(readIdentity(paths).ca)
  const key = readIfPresent(paths.nextCaKey) ?? readIfPresent(paths.caKey)
  return findAuthority(added.slice(-1).join(''), key) ?? createAuthority(new Date())
}

function readAuthorityFile(path: string): CertificateKeyPair {
  const text = readFileSync(path, 'utf8')
  const authority = findAuthority(text, PEM_KEY.exec(text)?.[0])
  if (authority !== undefined) return authority
  throw invalid(`${path} is not the file that \`cairn cluster replace-ca\` wrote`)
}

function setTrustedCas(bundle: string, { paths }: ClusterHost): void {
  writeOwnedFile(paths.restartMarker, '', PUBLIC_FILE_MODE)
  writeOwnedFile(paths.ca, bundle, PUBLIC_FILE_MODE)
}

/**
 * Prepares a certificate from the new CA. Its key is new too, because another host may have known
 * the old key: up to 0.11.0, one host could create the keys of all members.
 */
async function prepareCertificate(authority: CertificateKeyPair, host: ClusterHost): Promise<void> {
  const { paths, settings } = host
  const current = new X509Certificate(readIdentity(paths).cert)
  const isServer = managedMember(settings) !== undefined
  const lifetimeMs = isServer ? Math.max(PREPARED_MS, settings.cluster.certLifetimeMs) : WITNESS_MS
  const subject = { name: ownName(host), hosts: hostsOf(current) }
  const key = createKey()
  const cert = await signCertificate(authority, subject, key, new Date(Date.now() + lifetimeMs))
  // The certificate is deleted first and written last, because it marks the set as complete.
  for (const path of [paths.nextCert, paths.nextKey, paths.nextCaKey]) rmSync(path, { force: true })
  if (isIssuedBy(readIdentity(paths).cert, authority.cert)) return
  if (isServer) writeOwnedFile(paths.nextCaKey, authority.key, PRIVATE_FILE_MODE)
  writeOwnedFile(paths.nextKey, key, PRIVATE_FILE_MODE)
  writeOwnedFile(paths.nextCert, cert, PUBLIC_FILE_MODE)
}

async function awaitMembers(
  identity: PeerIdentity,
  members: readonly ClusterMember[],
  advice: string,
  host: ClusterHost,
): Promise<void> {
  await retry(host, async () => {
    const names = (await findUnreachable(identity, members)).join(', ')
    if (names === '') return
    throw new CairnError('unavailable', `these members (${names}) are down or ${advice}`)
  })
}

/** Restarts the local etcd if its trusted CAs have changed, but never together with another. */
async function restartEtcd(host: ClusterHost): Promise<void> {
  const { paths, print } = host
  if (!existsSync(paths.restartMarker)) return
  if (hasUnits(host)) {
    using cluster = connect(host)
    const name = ownName(host)
    const lock = (): Promise<AsyncDisposable> => cluster.store.lock(RESTART_LOCK, name)
    await using _ = await retry(host, lock, 2_000 * RESTART_LOCK.seconds)
    await retry(host, () => requireActive(cluster, name))
    await systemctl('restart', 'cairn-etcd')
    await retry(host, () => requireActive(cluster, undefined))
  } else print('Restart the etcd of this member now, before you continue on another.')
  rmSync(paths.restartMarker)
}

/** Throws `unavailable` unless the etcd of every member but `except` takes part in Raft. */
async function requireActive(
  { store }: ClusterConnection,
  except: string | undefined,
): Promise<void> {
  for (const { name, role } of (await store.readRaft()).members) {
    if (name === except || role === 'leader' || role === 'follower') continue
    const removal = formatCommand('cluster remove', [name])
    const advice = `start it or run \`${removal}\`, then repeat this command`
    throw new CairnError('unavailable', `the etcd of ${name} is down: ${advice}`)
  }
}
