import { X509Certificate } from 'node:crypto'
import type { Telemetry } from '../../engine/ports.ts'
import { CairnError, errorMessage } from '../../kernel/errors.ts'
import { asString } from '../../kernel/json.ts'
import {
  completeSwitch,
  readIdentity,
  readMemberAuthority,
  renewCertificate,
  switchToNextCertificate,
} from '../cluster/member-certificates.ts'
import { rejoinAdvice, type ClusterMember } from '../cluster/member-list.ts'
import { memberPaths, type MemberPaths, type MemberSettings } from '../cluster/member-paths.ts'
import { askMember, findUnreachable, readNextIdentity } from '../cluster/member-requests.ts'
import { PRIVATE_FILE_MODE, writeOwnedFile } from '../owned-files.ts'
import type { MemberSetting } from '../settings/sections/cluster.ts'
import { formatCommand } from '../../kernel/command-line.ts'

/** Keeps the certificate files of a member up to date. Its methods log failures and never throw. */
export class CertificateKeeper {
  readonly #settings: MemberSettings
  readonly #paths: MemberPaths
  readonly #telemetry: Pick<Telemetry, 'event'>
  /** The last failure that each task has logged. */
  readonly #loggedFailures = new Map<string, string>()

  constructor(settings: MemberSettings, telemetry: Pick<Telemetry, 'event'>) {
    this.#settings = settings
    this.#paths = memberPaths(settings.server.dataDir)
    this.#telemetry = telemetry
  }

  /** Renews the certificate if that is due, even if it has already expired. */
  async renew(): Promise<void> {
    try {
      completeSwitch(this.#paths)
      const { certLifetimeMs } = this.#settings.cluster
      const expiry = await renewCertificate(this.#paths, certLifetimeMs, Date.now())
      this.#loggedFailures.clear()
      if (expiry === undefined) return
      this.#telemetry.event('info', 'cluster_certificate_renewed', { expiry: expiry.toISOString() })
    } catch (error) {
      this.#logFailure('renew', error)
    }
  }

  /** Fetches the CA key from one of `peers` if this member lacks it. */
  async fetchCaKey(peers: readonly MemberSetting[]): Promise<void> {
    try {
      if (readMemberAuthority(this.#paths) !== undefined) return
      const identity = readIdentity(this.#paths)
      for (const peer of peers) {
        const reply = await askMember(identity, peer, { kind: 'ca-key' }).catch(() => undefined)
        const authority = readMemberAuthority(this.#paths, asString(reply?.['caKey']))
        if (authority === undefined) continue
        writeOwnedFile(this.#paths.caKey, authority.key, PRIVATE_FILE_MODE)
        this.#telemetry.event('info', 'cluster_ca_key_received', { member: peer.name })
        return
      }
    } catch (error) {
      this.#logFailure('fetch', error)
    }
  }

  /** Switches to the certificate of a new CA once all `members` trust that CA. */
  async switchCa(members: readonly ClusterMember[]): Promise<void> {
    try {
      const next = readNextIdentity(this.#paths)
      if (next === undefined || members.length === 0) return
      if ((await findUnreachable(next, members)).length > 0) return
      if (readNextIdentity(this.#paths)?.cert !== next.cert) return
      switchToNextCertificate(this.#paths)
      this.#telemetry.event('info', 'cluster_ca_switched', {})
    } catch (error) {
      this.#logFailure('switch', error)
    }
  }

  #logFailure(task: string, error: unknown): void {
    const isKeyMissing = error instanceof CairnError && error.code === 'not_found'
    const message = (isKeyMissing ? this.#describeExpiry() : undefined) ?? errorMessage(error)
    if (message === this.#loggedFailures.get(task)) return
    this.#loggedFailures.set(task, message)
    this.#telemetry.event('error', 'cluster_certificate_not_renewed', { message })
  }

  /** Returns how to rejoin if the certificate has expired. No member then sends the CA key. */
  #describeExpiry(): string | undefined {
    const { validToDate } = new X509Certificate(readIdentity(this.#paths).cert)
    if (validToDate.getTime() > Date.now()) return undefined
    const { name } = this.#settings.server
    return (
      `the certificate expired at ${validToDate.toISOString()}, and the CA key is missing. ` +
      `To rejoin, run \`${formatCommand('cluster remove', [name])}\` on a member. ` +
      `Then ${rejoinAdvice(name)}`
    )
  }
}
