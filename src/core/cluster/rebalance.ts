/** Decides how many gRPC clients a member sends to which other members. */

/** What a member tells the others before each round. */
export interface ClientLoad {
  readonly name: string
  /** Identifies the member's process. */
  readonly start: number
  /** The number of connected gRPC clients, or null if the member serves no gRPC. */
  readonly clients: number | null
  readonly isSettled: boolean
  /** True if the member has no time to spare for the registrations of further clients. */
  readonly isBusy: boolean
}

/** The moves of one round. Only connections made by `connectedBy` may be moved. */
export interface RebalanceRound {
  /** The destination of each move. */
  readonly targets: readonly string[]
  readonly connectedBy: number
}

/** The deviations from the equal share at which a pass starts and ends. */
const START_DEVIATION = 0.15
const END_DEVIATION = 0.05
/** The part of a member's clients that one round moves. */
const BATCH_SHARE = 0.05
/** The time for which the same members must have run, so that a rolling restart comes first. */
const STEADY_MS = 30_000
/** A pass gives up after this many moves without effect, or after two batches if that is more. */
const FUTILE_MOVES_MIN = 10
/** A member starts another pass when its clients have grown by this factor. */
const GROWTH = 1.25

interface Pass {
  readonly startedAt: number
  /** This member's clients at the start. */
  readonly clients: number
  /** The clients that the other members lacked in the last round. */
  lacking: number
  futileMoves: number
}

/**
 * A client goes to the recommended member only if its own server list has that address. Any other
 * client comes back, or lands on a member that has too many clients as well. A pass therefore moves
 * only the connections that are older than the pass, so each client moves at most once, and it
 * gives up if the moves have no effect. Another pass needs a new cause.
 */
export class RebalancePlanner {
  readonly #self: string
  #processes = ''
  #changedAt = 0
  #pass: Pass | undefined

  constructor(self: string) {
    this.#self = self
  }

  /** Records that redirected clients have disconnected. */
  recordMoves(count: number): void {
    if (this.#pass !== undefined) this.#pass.futileMoves += count
  }

  /** Plans a round from the loads of all live members. Returns undefined if nothing is to move. */
  plan(loads: readonly ClientLoad[], now: number): RebalanceRound | undefined {
    this.#trackProcesses(loads, now)
    if (now - this.#changedAt < STEADY_MS || loads.some(({ isSettled }) => !isSettled)) {
      return undefined
    }
    const counts = new Map<string, number>()
    for (const { name, clients } of loads) if (clients !== null) counts.set(name, clients)
    const own = counts.get(this.#self) ?? 0
    const share = counts.values().reduce((sum, count) => sum + count, 0) / counts.size
    const deviation = Math.max(...counts.values().map((count) => Math.abs(count - share)))
    const lacking = counts.values().reduce((sum, count) => sum + Math.max(0, share - count), 0)
    const hasGrown = own > GROWTH * (this.#pass?.clients ?? own) + 1
    if (deviation <= END_DEVIATION * share || hasGrown) this.#pass = undefined
    if (deviation > START_DEVIATION * share) {
      this.#pass ??= { startedAt: now, clients: own, lacking, futileMoves: 0 }
    }
    const pass = this.#pass
    if (pass === undefined) return undefined
    const batch = Math.ceil(BATCH_SHARE * own)
    const futileMax = Math.max(FUTILE_MOVES_MIN, 2 * batch)
    if (lacking <= pass.lacking - 1) pass.futileMoves = 0
    pass.lacking = Math.min(pass.lacking, lacking)
    const moves = pass.futileMoves < futileMax ? Math.min(batch, own - Math.ceil(share)) : 0
    if (moves <= 0) return undefined
    const isIdle = (name: string): boolean =>
      loads.some((load) => load.name === name && !load.isBusy)
    return { targets: fillEmptiest(counts, moves).filter(isIdle), connectedBy: pass.startedAt }
  }

  #trackProcesses(loads: readonly ClientLoad[], now: number): void {
    const processes = loads.map(({ name, start }) => `${name} ${start}`).toSorted()
    if (processes.join() === this.#processes) return
    this.#processes = processes.join()
    this.#changedAt = now
    this.#pass = undefined
  }
}

/** Assigns each move to the member that has the fewest clients after the earlier moves. */
function fillEmptiest(counts: Map<string, number>, moves: number): readonly string[] {
  return Array.from({ length: moves }, () => {
    const [name, count] = counts.entries().reduce((a, b) => (b[1] < a[1] ? b : a))
    counts.set(name, count + 1)
    return name
  })
}
