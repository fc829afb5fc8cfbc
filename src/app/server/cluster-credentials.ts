import type { X509Certificate } from 'node:crypto'
import type { EtcdTls } from '../../adapters/etcd/channel.ts'
import { findChainDefect } from '../../adapters/tls/judge-chain.ts'
import {
  expiryTime,
  readAuthorities,
  readKeyPair,
  validityDefect,
  type CertificateExpiries,
  type PemFile,
} from '../../adapters/tls/pem-files.ts'
import type { Telemetry } from '../../engine/ports.ts'
import { CairnError, invalid, errorMessage } from '../../kernel/errors.ts'
import { managedMember, type MemberSettings } from '../cluster/member-paths.ts'
import { readSecretFile, type FileValue } from '../settings/secret-file.ts'
import { hasInvalidUtf8 } from '../settings/utf8-check.ts'
import type { ClusterSection } from '../settings/sections/cluster.ts'

type TlsPaths = Pick<ClusterSection, 'ca' | 'cert' | 'key'>

export interface ClusterTls {
  readonly tls: EtcdTls
  readonly expiries: CertificateExpiries
  /**
   * Describes a problem with the certificate files, if any, such as a certificate that the CA did
   * not sign. It causes a warning at startup, and makes a reload reject the new files.
   */
  readonly defect: string | undefined
}

/**
 * Holds the TLS certificates and the etcd login that this cluster member uses. A reload keeps the
 * current values if the new ones are invalid.
 */
export class ClusterCredentials {
  readonly #telemetry: Pick<Telemetry, 'event'>
  readonly #peerName: string | undefined
  #current: ClusterTls
  #refusal: string | undefined
  #login: { readonly user: string; readonly password: string }

  /** Throws `invalid_argument` if a file is unusable. */
  constructor(settings: MemberSettings, telemetry: Pick<Telemetry, 'event'>) {
    const { cluster } = settings
    this.#telemetry = telemetry
    this.#peerName = peerNameOf(settings)
    this.#current = readClusterTls(cluster, this.#peerName)
    try {
      this.#login = { user: cluster.etcdUser, password: readEtcdPassword(cluster).value }
    } catch (error) {
      const message = `cluster.etcd_password_file: ${errorMessage(error)}`
      throw new CairnError('invalid_argument', message, { cause: error })
    }
    const { defect: message } = this.#current
    if (message !== undefined) telemetry.event('warn', 'tls_certificate_invalid', { message })
  }

  get tls(): EtcdTls {
    return this.#current.tls
  }

  get expiries(): CertificateExpiries {
    return this.#current.expiries
  }

  /** Why the last reload refused the certificate files. Undefined if it took them. */
  get refusal(): string | undefined {
    return this.#refusal
  }

  get login(): { readonly user: string; readonly password: string } {
    return this.#login
  }

  reload(cluster: ClusterSection): void {
    try {
      const next = readClusterTls(cluster, this.#peerName)
      const isChanged = JSON.stringify(next.tls) !== JSON.stringify(this.tls)
      if (isChanged && next.defect !== undefined) throw invalid(next.defect)
      this.#current = next
      this.#refusal = undefined
    } catch (error) {
      this.#refusal = errorMessage(error)
      this.#telemetry.event('error', 'tls_certificate_refused', { message: this.#refusal })
    }
    try {
      const { value: password, defect } = readEtcdPassword(cluster)
      if (password !== this.#login.password && defect !== undefined) throw invalid(defect)
      this.#login = { user: cluster.etcdUser, password }
    } catch (error) {
      this.#telemetry.event('error', 'etcd_access_refused', { message: errorMessage(error) })
    }
  }
}

/**
 * Returns the common name that other cluster members expect in this server's certificate, or
 * undefined if it has no peer port. A cluster of one has that port so that others can join.
 */
export function peerNameOf(settings: MemberSettings): string | undefined {
  const hasPort = settings.cluster.members.length > 1 || managedMember(settings) !== undefined
  return hasPort ? settings.server.name : undefined
}

/**
 * Reads the etcd password from `cluster.etcd_password_file`. Throws if the file is unreadable or
 * not UTF-8.
 */
export function readEtcdPassword({ etcdPasswordFile }: ClusterSection): FileValue {
  const secret = readSecretFile(etcdPasswordFile)
  if (hasInvalidUtf8(secret.value)) throw invalid(`${etcdPasswordFile} is not UTF-8 text`)
  return secret
}

/**
 * Reads and validates `cluster.ca`, `cluster.cert` and `cluster.key`. A server without peers needs
 * them only for etcd, where they are optional. Throws `invalid_argument`, naming the setting.
 */
export function readClusterTls(paths: TlsPaths, peerName: string | undefined): ClusterTls {
  const file = (name: keyof TlsPaths): PemFile => ({
    setting: `cluster.${name}`,
    path: paths[name],
  })
  const hasPeers = peerName !== undefined
  const ca = hasPeers || paths.ca !== '' ? readAuthorities(file('ca')) : undefined
  const hasPair = hasPeers || (paths.cert !== '' && paths.key !== '')
  const pair = hasPair ? readKeyPair(file('cert'), file('key')) : undefined
  let authorities: readonly X509Certificate[] = ca?.certificates ?? []
  let defect = ca?.defect ?? pair?.defect
  if (hasPeers && pair !== undefined) {
    const name: unknown = pair.certificates[0].toLegacyObject().subject.CN
    if (name !== peerName) {
      const owner = `cluster.cert ${paths.cert} was issued to ${String(name)}`
      throw invalid(`${owner}, but server.name is ${peerName}`)
    }
    authorities = authorities.filter(({ publicKey }) => {
      return pair.certificates.some((certificate) => certificate.verify(publicKey))
    })
    defect ??=
      authorities.length === 0
        ? `cluster.cert ${paths.cert} is not signed by a CA in cluster.ca ${paths.ca}`
        : validityDefect(file('ca'), authorities)
    // The other members have the CA file too, so its certificates complete the chain.
    const chainDefect = findChainDefect([...pair.certificates, ...authorities], [], new Date())
    defect ??= chainDefect && `cluster.cert ${paths.cert}: ${chainDefect}`
  }
  const expiries = {
    ...(pair && { 'cluster.cert': expiryTime(pair.certificates[0]) }),
    ...(authorities.length > 0 && { 'cluster.ca': Math.max(...authorities.map(expiryTime)) }),
  }
  return { tls: { ca: ca?.pem, cert: pair?.pem, key: pair?.key }, expiries, defect }
}
