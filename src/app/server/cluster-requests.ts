import { createHash, type X509Certificate } from 'node:crypto'
import type { CertificateKeyPair } from '../../adapters/certificates/authority.ts'
import type { RequestSender } from '../../adapters/peers/requests.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { parseIpAddress } from '../../kernel/address.ts'
import { CairnError, errorMessage, invalid } from '../../kernel/errors.ts'
import { asString, asStrings, type JsonObject } from '../../kernel/json.ts'
import { admitMember } from '../cluster/admission.ts'
import { verifyToken } from '../cluster/join-token.ts'
import {
  commonNameOf,
  isIssuedBy,
  missingCaKey,
  readIdentity,
  readMemberAuthority,
  requireSettledCa,
} from '../cluster/member-certificates.ts'
import { findEtcdMember, membersToJson, type ClusterMember } from '../cluster/member-list.ts'
import type { MemberPaths } from '../cluster/member-paths.ts'
import type { MemberStore } from '../cluster/member-store.ts'
import { findClosedPorts } from '../cluster/reachability.ts'
import {
  parseMemberSetting,
  type ClusterSection,
  type MemberSetting,
} from '../settings/sections/cluster.ts'

/** Maximum number of refused tokens per address and minute. Further attempts are not examined. */
const REFUSALS_MAX = 5
const REFUSAL_WINDOW_MS = 60_000

export interface ClusterRequestsDeps {
  readonly paths: MemberPaths
  readonly cluster: Pick<ClusterSection, 'floatingAddress' | 'floatingRouterId'>
  readonly store: MemberStore
  readonly clock: Pick<EngineClock, 'now' | 'wall'>
  readonly telemetry: Pick<Telemetry, 'event'>
  members(): readonly ClusterMember[]
  isReady(): boolean
  /** Returns the settings and zone files that all members must share. */
  sharedSettings(): Promise<string>
}

/**
 * Answers single requests on the peer port. Anyone may ask for the CA certificate or present a
 * token. All other requests need a member's certificate.
 */
export class ClusterRequests {
  readonly #deps: ClusterRequestsDeps
  /** Refused tokens by address. The peer port's rate limit bounds the size. */
  readonly #refusals = new Map<string, number>()
  #windowStart = -Infinity
  #isAdmitting = false

  constructor(deps: ClusterRequestsDeps) {
    this.#deps = deps
  }

  async answer(request: JsonObject, caller: RequestSender): Promise<JsonObject> {
    const { paths } = this.#deps
    const { kind } = request
    if (kind === 'ca') return { ca: readIdentity(paths).ca }
    if (kind === 'join') return this.#join(request, caller)
    const { certificate, isTrusted, address } = caller
    const name = isTrusted && certificate !== undefined ? commonNameOf(certificate) : undefined
    const member = this.#deps.members().find((candidate) => candidate.name === name)
    if (member === undefined || certificate === undefined) throw denial()
    const authority = readMemberAuthority(paths)
    if (kind === 'status') {
      const { floatingAddress: floating, floatingRouterId: routerId } = this.#deps.cluster
      return { isReady: this.#deps.isReady(), hasCaKey: Boolean(authority), floating, routerId }
    }
    // The target is the caller's entry in the member list, never an address from the request.
    if (kind === 'probe') return { closedPorts: await findClosedPorts(readIdentity(paths), member) }
    if (kind !== 'ca-key') throw invalid('unknown request')
    if (member.isWitness) throw denial()
    if (authority === undefined) throw missingCaKey()
    // While two CAs are trusted, a certificate of the old one must not obtain the new key.
    if (!isIssuedBy(certificate.toString(), authority.cert)) throw denial()
    this.#deps.telemetry.event('info', 'cluster_ca_key_sent', { member: member.name, address })
    return { caKey: authority.key }
  }

  async #join(request: JsonObject, caller: RequestSender): Promise<JsonObject> {
    const { clock, telemetry } = this.#deps
    const { address } = caller
    if (clock.now() - this.#windowStart > REFUSAL_WINDOW_MS) {
      this.#refusals.clear()
      this.#windowStart = clock.now()
    }
    const refusals = this.#refusals.get(address) ?? 0
    if (refusals >= REFUSALS_MAX) {
      throw new CairnError('overloaded', 'too many refused tokens; try again in a minute')
    }
    if (this.#isAdmitting) throw new CairnError('unavailable', 'members join one at a time')
    this.#isAdmitting = true
    try {
      return await this.#admit(request, caller)
    } catch (error) {
      const code = error instanceof CairnError ? error.code : undefined
      if (code === 'permission_denied') this.#refusals.set(address, refusals + 1)
      // Only the holder of a valid token gets as far as the last two.
      if (code === 'permission_denied' || code === 'already_exists' || code === 'conflict') {
        telemetry.event('warn', 'cluster_join_refused', { address, message: errorMessage(error) })
      }
      throw error
    } finally {
      this.#isAdmitting = false
    }
  }

  async #admit(request: JsonObject, { certificate, address }: RequestSender): Promise<JsonObject> {
    const { paths, store, clock, telemetry } = this.#deps
    const member = parseMemberSetting(asString(request['member']))
    if (member === undefined || certificate === undefined) {
      throw invalid('a join needs a member address and a client certificate')
    }
    const authority = readMemberAuthority(paths)
    if (authority === undefined) throw missingCaKey()
    const publicKey = certificate.publicKey.export({ format: 'der', type: 'spki' })
    const keyHash = createHash('sha256').update(publicKey).digest('base64url')
    const isWitness = request['isWitness'] === true
    const claim = { name: member.name, secret: asString(request['secret']), keyHash, isWitness }
    const before = await store.read()
    const token = verifyToken(authority, before.tokens, claim, clock.wall())
    requireSettledCa(paths)
    // A witness renews its certificate by joining again. Without its data, its etcd cannot start.
    const isRenewal =
      isWitness &&
      request['hasEtcdData'] === true &&
      before.members.some((other) => other.isWitness && other.text === member.text)
    const isRetry = token.usedBy !== '' || isRenewal
    const sources = [address, ...asStrings(request['addresses'])]
    const granted = isWitness
      ? { cert: await this.#certifyWitness(authority, member, sources, certificate) }
      : { caKey: authority.key, settings: await this.#deps.sharedSettings() }
    const tokens = before.tokens.map((other) => {
      return other === token ? { ...token, usedBy: keyHash } : other
    })
    const etcdVersion = asString(request['etcdVersion'])
    const candidate = { member: { ...member, isWitness }, isRetry, tokens, etcdVersion }
    const { members, etcdMembers } = await admitMember(store, before, candidate, clock.wall())
    const etcdId = findEtcdMember(etcdMembers, member)?.id
    if (etcdId === undefined) throw new CairnError('unavailable', 'the member list has changed')
    telemetry.event('info', 'cluster_join_admitted', { member: member.text, address, key: keyHash })
    return { ...granted, members: membersToJson(members), etcdId }
  }

  /** Signs the key of a witness. etcd accepts its connections only from the certified addresses. */
  async #certifyWitness(
    authority: CertificateKeyPair,
    { name, host }: MemberSetting,
    sources: readonly string[],
    { publicKey }: X509Certificate,
  ): Promise<string> {
    const { certifyPublicKey } = await import('../../adapters/certificates/authority.ts')
    const hosts = [host, ...sources.flatMap((source) => parseIpAddress(source) ?? [])]
    const pem = publicKey.export({ format: 'pem', type: 'spki' })
    return certifyPublicKey(authority, { name, hosts }, pem, new Date(this.#deps.clock.wall()))
  }
}

function denial(): CairnError {
  return new CairnError('permission_denied', 'only a member may ask this')
}
