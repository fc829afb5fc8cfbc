import { existsSync } from 'node:fs'
import { EtcdClient } from '../../adapters/etcd/client.ts'
import { MEMBER_PROMOTE } from '../../adapters/etcd/proto/cluster.ts'
import type { PeerIdentity } from '../../adapters/peers/identity.ts'
import type { PeerNetwork } from '../../adapters/peers/peer-network.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import { CairnError, errorMessage } from '../../kernel/errors.ts'
import { readIdentity } from '../cluster/member-certificates.ts'
import {
  findEtcdMember,
  isRemoved,
  memberHints,
  membersToJson,
  readLocalMembers,
  saveLocalMembers,
  type ClusterMember,
} from '../cluster/member-list.ts'
import { memberPaths, type MemberPaths, type MemberSettings } from '../cluster/member-paths.ts'
import { MemberStore, type MemberSnapshot } from '../cluster/member-store.ts'
import { askForClosedPorts, findClosedPorts } from '../cluster/reachability.ts'
import { CertificateKeeper } from './cluster-certificates.ts'
import { ClusterRequests, type ClusterRequestsDeps } from './cluster-requests.ts'
import type { SharedStore } from './etcd-store.ts'

const POLL_MS = millis(1_000)
const CA_KEY_POLL_MS = millis(5_000)

export interface ClusterFollowerDeps extends Pick<
  ClusterRequestsDeps,
  'isReady' | 'sharedSettings'
> {
  readonly settings: MemberSettings
  readonly shared: SharedStore
  readonly peers: PeerNetwork
  readonly clock: EngineClock
  readonly telemetry: Pick<Telemetry, 'event'>
  /** Returns the certificates in use. */
  identity(): PeerIdentity
  /** Applies the member list of `shared` and the certificate files to all connections. */
  apply(): void
  onRemoved(): void
}

/** Follows the member list in etcd and the certificate files, and admits new members. */
export class ClusterFollower implements Disposable {
  readonly #deps: ClusterFollowerDeps
  readonly #paths: MemberPaths
  readonly #store: MemberStore
  readonly #timers = new DisposableStack()
  #members: readonly ClusterMember[] | undefined
  #savedMembers: string
  /** The digests of the tokens at the last poll. */
  #tokens: ReadonlySet<string> | undefined
  #identity = ''
  /** The position in etcd's log at the last poll that left nothing to do. */
  #settledAt = ''

  constructor(deps: ClusterFollowerDeps) {
    const { settings, shared, peers, telemetry } = deps
    this.#deps = deps
    this.#paths = memberPaths(settings.server.dataDir)
    this.#store = new MemberStore(shared.client, () => shared.access(), memberHints(settings))
    this.#members = readLocalMembers(settings)
    this.#savedMembers = textOf(this.#members ?? [])
    const members = (): readonly ClusterMember[] => this.#members ?? []
    const requests = new ClusterRequests({
      ...deps,
      paths: this.#paths,
      store: this.#store,
      cluster: settings.cluster,
      members,
    })
    peers.answerRequests((request, caller) => requests.answer(request, caller))
    const keeper = new CertificateKeeper(settings, telemetry)
    const isConnected = ({ name }: ClusterMember): boolean => peers.isConnected(name)
    this.#repeat(POLL_MS, () => this.#followList())
    this.#repeat(POLL_MS, () => keeper.renew().then(() => this.#followFiles()))
    this.#repeat(POLL_MS, () => keeper.switchCa(members()).then(() => this.#followFiles()))
    this.#repeat(CA_KEY_POLL_MS, () => keeper.fetchCaKey(members().filter(isConnected)))
  }

  [Symbol.dispose](): void {
    this.#timers.dispose()
  }

  /** Runs a task now and then periodically, but never twice at once. */
  #repeat(periodMs: Millis, task: () => Promise<void>): void {
    let running: Promise<void> | undefined
    const run = (): void => void (running ??= task().finally(() => (running = undefined)))
    this.#timers.use(this.#deps.clock.every(periodMs, run))
    run()
  }

  #followFiles(): void {
    let identity: string
    try {
      identity = JSON.stringify(readIdentity(this.#paths))
    } catch {
      // `CertificateKeeper` logs unreadable files, and the loaded ones stay in use.
      return
    }
    if (identity !== this.#identity && !this.#timers.disposed) this.#deps.apply()
    this.#identity = identity
  }

  async #followList(): Promise<void> {
    const { client, store } = this.#deps.shared
    // An etcd that has lost the data is another cluster, whose list must not stop this member.
    if (!store.stats().isReachable && client.status?.isFull !== true) return
    // Without either, the user runs an etcd with the certificates from `cairn cluster init`.
    if (this.#members === undefined && !existsSync(this.#paths.etcd)) return
    // Every change of the list or of etcd's membership is an entry in that log.
    const position = `${client.status?.term} ${client.status?.applied}`
    if (client.status !== undefined && position === this.#settledAt) return
    try {
      const snapshot = await this.#store.read()
      if (this.#timers.disposed) return
      this.#logTokens(snapshot)
      this.#setMembers(snapshot.members)
      await this.#promote(snapshot)
      await this.#store.save(snapshot)
      const hasLearner = snapshot.etcdMembers.some(({ isLearner }) => isLearner)
      if (!hasLearner && this.#savedMembers !== '') this.#settledAt = position
    } catch (error) {
      // The replicator logs the loss of etcd, and the next poll tries again.
      if (!(error instanceof CairnError)) throw error
    }
  }

  #setMembers(members: readonly ClusterMember[]): void {
    const { settings, shared, telemetry } = this.#deps
    const before = this.#members ?? []
    this.#members = members
    this.#save(members)
    if (textOf(members) === textOf(before)) return
    const list = members.map(({ text, joiningSince }) => {
      return joiningSince === undefined ? text : `${text} (joining)`
    })
    telemetry.event('info', 'cluster_members_changed', { members: list.join(', ') })
    if (isRemoved(settings, members)) return this.#deps.onRemoved()
    shared.setMembers(members)
    this.#deps.apply()
  }

  #save(members: readonly ClusterMember[]): void {
    if (textOf(members) === this.#savedMembers) return
    try {
      saveLocalMembers(this.#deps.settings.server.dataDir, members)
      this.#savedMembers = textOf(members)
    } catch (error) {
      const message = errorMessage(error)
      if (this.#savedMembers !== '') {
        this.#deps.telemetry.event('warn', 'cluster_members_not_saved', { message })
      }
      this.#savedMembers = ''
    }
  }

  /** Logs each new token on every member, because the command that creates it has no log. */
  #logTokens({ tokens }: MemberSnapshot): void {
    for (const { name: member, digest, expiresAt } of tokens) {
      const expiry = new Date(expiresAt).toJSON() ?? ''
      if (this.#tokens?.has(digest) !== false) continue
      this.#deps.telemetry.event('info', 'cluster_token_created', { member, expiry })
    }
    this.#tokens = new Set(tokens.map(({ digest }) => digest))
  }

  /**
   * Gives this member's etcd its vote, or that of a witness, which has no server to do so. etcd
   * refuses until the learner has caught up.
   */
  async #promote({ members, etcdMembers }: MemberSnapshot): Promise<void> {
    const { settings, shared, telemetry } = this.#deps
    for (const member of members) {
      const entry = findEtcdMember(etcdMembers, member)
      const isResponsible = member.isWitness || member.name === settings.server.name
      // A learner without a name has not started, but etcd may count it as caught up.
      if (entry?.isLearner !== true || entry.name === '' || !isResponsible) continue
      if (!(await this.#isReachable(member, members))) continue
      using client = new EtcdClient(shared.access())
      await client.call(MEMBER_PROMOTE, entry.id)
      telemetry.event('info', 'etcd_member_promoted', { member: member.name })
    }
  }

  /** Returns true if a server other than `member` can connect to all its ports. */
  async #isReachable(member: ClusterMember, members: readonly ClusterMember[]): Promise<boolean> {
    const identity = this.#deps.identity()
    const closed = member.isWitness
      ? await findClosedPorts(identity, member)
      : await askForClosedPorts(identity, members)
    return closed.length === 0 && !this.#timers.disposed
  }
}

function textOf(members: readonly ClusterMember[]): string {
  return JSON.stringify(membersToJson(members))
}
