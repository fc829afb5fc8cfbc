import { zoneKeyAccount } from '../../core/auth/ids.ts'
import { NO_PERMISSIONS } from '../../core/auth/roles.ts'
import { REQUEST_WAIT_MAX_MS } from '../../core/cluster/timing.ts'
import { RCODE } from '../../core/dns/protocol.ts'
import type { RecordEdit } from '../../core/dns/stored/edits.ts'
import type { RecordTree } from '../../core/dns/stored/record-tree.ts'
import { parseRecordType } from '../../core/dns/stored/values.ts'
import type { ZoneKey } from '../../core/dns/stored/zone-keys.ts'
import {
  TRY_AGAIN,
  UpdateError,
  type SignedUpdate,
  type UpdateOutcome,
  type UpdateRejection,
} from '../../core/dns/update/outcome.ts'
import { planUpdate } from '../../core/dns/update/plan-update.ts'
import { readUpdate } from '../../core/dns/update/read-update.ts'
import { ReplayMemory } from '../../core/dns/update/replay-memory.ts'
import {
  StoreFullError,
  CapacityError,
  errorMessage,
  hasCode,
  InvariantError,
} from '../../kernel/errors.ts'
import { verifiedGrant } from '../auth/authorizer.ts'
import type { EngineClock } from '../ports.ts'
import { ContentionError } from '../store/store-client.ts'
import { expiredRequestError, type StallDetector } from '../time/stall-detector.ts'
import { yieldToEventLoop } from '../time/time-slicer.ts'
import type { RecordChanges } from './record-changes.ts'
import type { RecordStore } from './record-store.ts'
import type { UpdateRejections } from './update-rejections.ts'
import type { ZoneKeys } from './zone-keys.ts'

/** An update that is read this soon after a stall may have waited in a socket throughout. */
const BACKLOG_MS = 1_000
const UNMET: ReadonlySet<number> = new Set([
  RCODE.NXDOMAIN,
  RCODE.YXDOMAIN,
  RCODE.NXRRSET,
  RCODE.YXRRSET,
])

interface DynamicUpdatesDeps {
  readonly store: RecordStore
  readonly keys: ZoneKeys
  readonly changes: RecordChanges
  readonly rejections: UpdateRejections
  readonly stalls: StallDetector
  readonly clock: Pick<EngineClock, 'now' | 'wall' | 'after'>
}

/**
 * Applies dynamic updates (RFC 2136). They run one at a time, each in its own turn of the event
 * loop, so that a flood delays a heartbeat by at most one update. Keys take turns.
 */
export class DynamicUpdates {
  readonly #deps: DynamicUpdatesDeps
  readonly #answered = new ReplayMemory()
  /** The unfinished updates by signature. The DNS threads limit their number. */
  readonly #pending = new Map<string, Promise<UpdateOutcome>>()
  /** By key. The first key has the next turn. */
  readonly #queues = new Map<string, (() => Promise<void>)[]>()
  #isRunning = false
  #stalledAt = -Infinity

  constructor(deps: DynamicUpdatesDeps) {
    this.#deps = deps
    deps.stalls.onStall(() => (this.#stalledAt = deps.clock.now()))
  }

  /** Resolves when the update is stored and served, or has failed. */
  async apply(update: SignedUpdate, waitedMs: number): Promise<UpdateOutcome> {
    const { clock } = this.#deps
    const same = this.#pending.get(update.signature)
    const rcode =
      same === undefined ? this.#answered.find(update, clock.wall() / 1_000) : (await same).rcode
    if (rcode !== undefined) return { rcode, result: 'repeated' }
    const receivedAt = clock.now() - waitedMs
    const { promise, resolve } = Promise.withResolvers<UpdateOutcome>()
    this.#pending.set(update.signature, promise)
    const run = async (): Promise<void> => {
      const outcome = await this.#run(update, receivedAt)
      this.#answered.add(update, outcome.rcode, Math.floor(clock.wall() / 1_000))
      this.#pending.delete(update.signature)
      resolve(outcome)
    }
    this.#queues.getOrInsertComputed(update.key, () => []).push(run)
    if (!this.#isRunning) void this.#runQueues()
    return promise
  }

  /** Records a request that a DNS thread has rejected. */
  reject(rejection: UpdateRejection): void {
    this.#deps.rejections.record(rejection)
  }

  async #runQueues(): Promise<void> {
    this.#isRunning = true
    for (const [key, queue] of this.#queues) {
      await queue.shift()?.()
      await yieldToEventLoop(this.#deps.clock)
      this.#queues.delete(key)
      if (queue.length > 0) this.#queues.set(key, queue)
    }
    this.#isRunning = false
  }

  async #run(update: SignedUpdate, receivedAt: number): Promise<UpdateOutcome> {
    const { rejections } = this.#deps
    try {
      await this.#write(update, receivedAt)
      rejections.clear(update.key)
      return { rcode: RCODE.NOERROR, result: 'accepted' }
    } catch (error) {
      if (error instanceof InvariantError) throw error
      const outcome = outcomeOf(error, update)
      const rejection = { ...update, reason: errorMessage(error) }
      if (outcome.result === 'unmet') rejections.clear(update.key)
      else if (outcome.result === 'refused') rejections.record(rejection)
      else if (outcome.result === 'failed') rejections.log(rejection)
      else rejections.log({ ...update, reason: 'it waited for over 2.5 s, or through a stall' })
      return outcome
    }
  }

  async #write(signed: SignedUpdate, receivedAt: number): Promise<void> {
    const { changes, stalls, clock } = this.#deps
    const isAbandoned = (): boolean =>
      clock.now() - receivedAt > REQUEST_WAIT_MAX_MS || receivedAt < this.#stalledAt + BACKLOG_MS
    const origin = { address: signed.client, stalls, isAbandoned }
    const { names, types } = this.#findKey(signed)
    const patterns = names.length === 0 ? ['*'] : names
    const recordRights = patterns.map((pattern) => ({ names: pattern, action: 'w' }) as const)
    const rights = { ...NO_PERMISSIONS, recordRights }
    const account = zoneKeyAccount(signed.key)
    const grant = verifiedGrant({ action: 'write_records' }, origin, account, rights)
    if (grant.isStale) throw expiredRequestError()
    const update = readUpdate(signed.message)
    const limits = {
      types: types.map(parseRecordType),
      others: this.#deps.store.others,
      mayChange: (name: string, isBelow: boolean) => grant.mayAccessRecords('write', name, isBelow),
    }
    const edits = (tree: RecordTree): readonly RecordEdit[] => {
      this.#checkZone(this.#findKey(signed), update.zone)
      return planUpdate(tree, update, limits)
    }
    await changes.change(grant, { edits })
  }

  #findKey({ key: name, secret }: SignedUpdate): ZoneKey {
    const key = this.#deps.keys.find(name)
    if (key?.secret === secret) return key
    throw new UpdateError(RCODE.REFUSED, 'the key does not exist')
  }

  #checkZone({ zones }: ZoneKey, zone: string): void {
    if (!zones.includes(zone)) throw new UpdateError(RCODE.REFUSED, 'the key is for other zones')
    if (this.#deps.store.isServed(zone)) return
    throw new UpdateError(RCODE.REFUSED, 'a zone file hides the stored zone: delete the file')
  }
}

function outcomeOf(error: unknown, { isUdp }: SignedUpdate): UpdateOutcome {
  if (error instanceof UpdateError) {
    return { rcode: error.rcode, result: UNMET.has(error.rcode) ? 'unmet' : 'refused' }
  }
  const isTemporary = error instanceof ContentionError || error instanceof CapacityError
  const codes = ['invalid_argument', 'permission_denied', 'conflict', 'too_large'] as const
  if (!isTemporary && hasCode(error, ...codes)) return { rcode: RCODE.REFUSED, result: 'refused' }
  // After a timeout, the update may have been stored. No retry helps while the store is full.
  const mayRetry =
    error instanceof ContentionError ||
    (hasCode(error, 'late', 'overloaded', 'unavailable') && !(error instanceof StoreFullError))
  return {
    rcode: isUdp && mayRetry ? TRY_AGAIN : RCODE.SERVFAIL,
    result: hasCode(error, 'late') ? 'dropped' : 'failed',
  }
}
