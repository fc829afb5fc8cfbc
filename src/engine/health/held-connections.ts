/**
 * Holds the connection of each passed HTTP check until the next check has passed, and reports when
 * the server closes it. `src/core/health/holding.ts` says why, and decides where that is safe.
 *
 * Several services may list the same address and port. Their server still gets only one held
 * connection. The checks of one target, the holder, renew it, and all targets learn of its end.
 */
import type { ProbeResult } from '../../core/health/check.ts'
import {
  HELD_AGE_MAX_MS,
  holdStateAfter,
  isHoldable,
  mayKeepAlive,
  PATIENCE_MS,
  PROOF_CONNECTIONS,
  UNPROVEN,
  type HoldEvent,
  type HoldState,
} from '../../core/health/holding.ts'
import type { Host } from '../../core/registry/ids.ts'
import { addressOf } from '../../core/roles/primary-record.ts'
import { millis } from '../../kernel/brand.ts'
import { KEEP_ALIVE, type EnginePorts, type KeptConnection, type ProbeAttempt } from '../ports.ts'
import { CapacityProof } from './capacity-proof.ts'
import type { ProbeTarget } from './check-targets.ts'
import { afterRunning } from './running-timer.ts'

/** How often the connections of checks that have stopped are looked for. */
const REVIEW_MS = millis(1_000)
/** Proofs of one host between two reviews, so that they leave `checks_per_host` to its checks. */
const PROOFS_PER_HOST_MAX = 10

interface Deps extends Pick<EnginePorts, 'clock' | 'prober'> {
  /** The most connections that may be held, including those of proofs. */
  readonly heldMax: number
  /** Returns false while an operator has turned all checks off. */
  readonly isEnabled: () => boolean
  /** Takes further requests from the limit on the rate of checks, unless checks need them. */
  readonly takeSpareRequests: (count: number) => boolean
  readonly onHangUp: (target: ProbeTarget) => void
}

/** The program at one address and port. It has a connection, a running proof, or neither. */
interface CheckedServer {
  /** The targets whose checks connect to the server. */
  readonly targets: ProbeTarget[]
  state: HoldState
  /** The target whose checks ask for keep-alive. Every connection and proof has one. */
  holder: ProbeTarget | undefined
  connection: KeptConnection | undefined
  /** When the check of that connection passed. */
  heldSince: number
  proof: CapacityProof | undefined
}

type ResultCallback = (result: ProbeResult) => void

export class HeldConnections implements Disposable {
  readonly #deps: Deps
  readonly #serversByAddress = new Map<string, CheckedServer>()
  readonly #serversByTarget = new Map<ProbeTarget, CheckedServer>()
  /** The number of proofs that each host has had since the last review. */
  readonly #recentProofs = new Map<Host, number>()
  #heldCount = 0
  #proofCount = 0
  /** Runs while any server is known. */
  #reviewTimer: Disposable | undefined

  constructor(deps: Deps) {
    this.#deps = deps
  }

  get size(): number {
    return this.#heldCount
  }

  /** Runs a target's check like `Prober.probe`, and holds its connection if that is safe. */
  probe(target: ProbeTarget, onResult: ResultCallback): ProbeAttempt {
    const { prober } = this.#deps
    const server = this.#serverOf(target)
    if (server === undefined) return prober.probe(target.check, onResult)
    if (this.#becomeHolder(server, target)) return this.#probeAsHolder(server, target, onResult)
    return prober.probe(target.check, (result) => {
      if (result.error === 'refused') this.#giveUp(server, { kind: 'refused' })
      onResult(result)
    })
  }

  [Symbol.dispose](): void {
    this.#reviewTimer?.[Symbol.dispose]()
    for (const server of this.#serversByAddress.values()) this.#giveUp(server, { kind: 'doubt' })
  }

  /** Returns undefined if the target's check is not of a kind whose connection is held. */
  #serverOf(target: ProbeTarget): CheckedServer | undefined {
    const known = this.#serversByTarget.get(target)
    if (known !== undefined || !isHoldable(target.check)) return known
    const server = this.#serversByAddress.getOrInsertComputed(addressOf(target.check), newServer)
    server.targets.push(target)
    this.#serversByTarget.set(target, server)
    this.#reviewTimer ??= this.#deps.clock.every(REVIEW_MS, () => this.#review())
    return server
  }

  /** Returns true if the check that is about to start should ask for keep-alive. */
  #becomeHolder(server: CheckedServer, target: ProbeTarget): boolean {
    if (server.proof !== undefined || (server.holder ?? target) !== target) return false
    const isAllowed = mayKeepAlive(server.state, this.#deps.clock.now()) && this.#hasRoom(server)
    if (isAllowed) server.holder = target
    // The program may be replaced while no connection watches it, so its proof expires.
    else if (server.holder === target) this.#giveUp(server, { kind: 'doubt' })
    return isAllowed
  }

  #hasRoom({ connection, state }: CheckedServer): boolean {
    if (connection !== undefined) return true
    const taken = this.#heldCount + this.#proofCount * PROOF_CONNECTIONS
    return taken + (state.isProven ? 1 : PROOF_CONNECTIONS) <= this.#deps.heldMax
  }

  #probeAsHolder(
    server: CheckedServer,
    target: ProbeTarget,
    onResult: ResultCallback,
  ): ProbeAttempt {
    const doubt = (): void => {
      if (server.holder === target) this.#giveUp(server, { kind: 'doubt' })
    }
    // The held connection may be what the check is waiting for.
    const patience = afterRunning(this.#deps.clock, PATIENCE_MS, doubt)
    const onResponse = (result: ProbeResult, kept?: KeptConnection): void => {
      patience[Symbol.dispose]()
      this.#onHolderResult(server, target, result, kept)
      onResult(result)
    }
    const attempt = this.#deps.prober.probe(target.check, onResponse, KEEP_ALIVE)
    return {
      abort() {
        patience[Symbol.dispose]()
        doubt()
        return attempt.abort()
      },
    }
  }

  /**
   * Handles the result of a check that has asked for keep-alive. In the order of the tests:
   *
   * 1. The port is closed.
   * 2. The check has passed, but the server does not keep connections open.
   * 3. The target is no longer the holder, usually because its check was slow.
   * 4. The check has failed. A server that is stopping may be waiting for the held connection.
   * 5. The check has passed, and its connection is held or begins a proof.
   */
  #onHolderResult(
    server: CheckedServer,
    target: ProbeTarget,
    { outcome, error }: ProbeResult,
    kept: KeptConnection | undefined,
  ): void {
    if (error === 'refused') this.#giveUp(server, { kind: 'refused' })
    else if (outcome === 'passed' && !kept) this.#giveUp(server, { kind: 'proof_failed' })
    else if (server.holder !== target) kept?.close()
    else if (kept === undefined) this.#giveUp(server, { kind: 'doubt' })
    else this.#keep(server, target, kept)
  }

  #keep(server: CheckedServer, target: ProbeTarget, kept: KeptConnection): void {
    // Other checks may have taken the room while this one ran.
    const hasRoom = this.#hasRoom(server)
    if (hasRoom && server.state.isProven) this.#hold(server, kept)
    else if (hasRoom && this.#takeProofTurn(target.check.ip)) this.#prove(server, target, kept)
    else {
      kept.close()
      this.#giveUp(server, { kind: 'doubt' })
    }
  }

  #takeProofTurn(host: Host): boolean {
    const proofs = this.#recentProofs.get(host) ?? 0
    if (proofs >= PROOFS_PER_HOST_MAX) return false
    if (!this.#deps.takeSpareRequests(PROOF_CONNECTIONS - 1)) return false
    this.#recentProofs.set(host, proofs + 1)
    return true
  }

  #prove(server: CheckedServer, { check }: ProbeTarget, first: KeptConnection): void {
    const { clock, prober } = this.#deps
    const onEnd = (proven: KeptConnection | undefined): void => {
      if (proven === undefined) return this.#giveUp(server, { kind: 'proof_failed' })
      this.#endProof(server)
      this.#record(server, { kind: 'proof_passed' })
      this.#hold(server, proven)
    }
    this.#proofCount++
    server.proof = new CapacityProof({ clock, prober, onEnd }, check, first)
  }

  #hold(server: CheckedServer, kept: KeptConnection): void {
    if (server.connection !== undefined) this.#record(server, { kind: 'renewed' })
    this.#closeConnection(server)
    server.connection = kept
    server.heldSince = this.#deps.clock.now()
    this.#heldCount++
    kept.onHangUp(() => this.#onHangUp(server))
  }

  #onHangUp(server: CheckedServer): void {
    this.#closeConnection(server)
    this.#record(server, { kind: 'hang_up', ageMs: this.#deps.clock.now() - server.heldSince })
    for (const target of server.targets) if (!target.isCancelled) this.#deps.onHangUp(target)
  }

  /** Closes everything that is open to a server. Each of these events requires a new proof. */
  #giveUp(server: CheckedServer, event: { kind: 'doubt' | 'refused' | 'proof_failed' }): void {
    this.#closeConnection(server)
    this.#endProof(server)
    server.holder = undefined
    this.#record(server, event)
  }

  #record(server: CheckedServer, event: HoldEvent): void {
    server.state = holdStateAfter(server.state, event, this.#deps.clock.now())
  }

  #closeConnection(server: CheckedServer): void {
    if (server.connection === undefined) return
    server.connection.close()
    server.connection = undefined
    this.#heldCount--
  }

  #endProof(server: CheckedServer): void {
    if (server.proof === undefined) return
    server.proof[Symbol.dispose]()
    server.proof = undefined
    this.#proofCount--
  }

  /** Forgets the targets that are no longer checked, and closes connections that none renews. */
  #review(): void {
    const oldest = this.#deps.clock.now() - HELD_AGE_MAX_MS
    const isEnabled = this.#deps.isEnabled()
    this.#recentProofs.clear()
    for (const [target, server] of this.#serversByTarget) {
      const isTooOld = server.connection !== undefined && server.heldSince <= oldest
      const hasStopped = target.isCancelled || !isEnabled || isTooOld
      if (hasStopped && server.holder === target) this.#giveUp(server, { kind: 'doubt' })
      if (target.isCancelled) this.#forget(target, server)
    }
    if (this.#serversByTarget.size > 0) return
    this.#reviewTimer?.[Symbol.dispose]()
    this.#reviewTimer = undefined
  }

  #forget(target: ProbeTarget, server: CheckedServer): void {
    this.#serversByTarget.delete(target)
    server.targets.splice(server.targets.indexOf(target), 1)
    if (server.targets.length === 0) this.#serversByAddress.delete(addressOf(target.check))
  }
}

function newServer(): CheckedServer {
  return {
    targets: [],
    state: UNPROVEN,
    holder: undefined,
    connection: undefined,
    heldSince: 0,
    proof: undefined,
  }
}
