import { AsyncLocalStorage } from 'node:async_hooks'
import { CairnError } from '../../src/kernel/errors.ts'
import { AUDIT_PREFIX } from '../../src/core/auth/audit-records.ts'
import { REVOCATION_PREFIX } from '../../src/core/auth/revocations.ts'
import { ABSENT, type Revision, type WriteId } from '../../src/core/store/ids.ts'
import type { EntryChange, StoreWrite } from '../../src/core/store/write.ts'
import { Violation } from './invariants.ts'

/** A request to change durable state, and its outcome. */
interface TrackedRequest {
  readonly what: string
  /** The fields that the written entry must have. */
  readonly fields: EntryFields
  /** Stays `open` while in flight, and forever if the response was lost or the member killed. */
  state: 'open' | 'written' | 'refused'
  /** The revision of the write that it made. */
  revision: Revision | undefined
}

export type EntryFields = Readonly<Record<string, unknown>>

/** The view of the member that handles a request. */
export interface MemberView {
  /** Returns the latest store revision visible to the member's clients. */
  readonly shown: () => Revision
  /** Returns the registered instance as clients see it. */
  readonly written: () => EntryFields | undefined
}

/** Results which mean that the member changed nothing. */
const NOTHING: ReadonlySet<unknown> = new Set([
  false,
  'exists',
  'not_found',
  'not_empty',
  'no_instance',
])

/**
 * Checks responses against the store's writes. An acknowledged request must be written once and be
 * readable; a rejected one must never be written. A lost response or a killed member leaves the
 * outcome open.
 */
export class RequestChecker {
  /** Attributes each write, including retries, to the request that caused it. */
  readonly #present = new AsyncLocalStorage<TrackedRequest>()
  readonly #writes = new Map<WriteId, TrackedRequest>()
  /** The store's current entries. */
  readonly #entries = new Map<string, EntryFields>()
  /** Revision of the last write acknowledged to a client. */
  acknowledged: Revision = ABSENT
  readonly counts: { written: number; refused: number; open: number } = {
    written: 0,
    refused: 0,
    open: 0,
  }
  fault: Violation | undefined

  /** Runs and tracks a request. Synchronous errors propagate. */
  track(place: MemberView, what: string, fields: EntryFields, run: () => unknown): void {
    const request: TrackedRequest = { what, fields, state: 'open', revision: undefined }
    const answer = this.#present.run(request, run)
    if (!(answer instanceof Promise)) return
    void answer.then(
      (outcome) =>
        this.#answered(request, isNothing(outcome, request) ? 'refused' : 'written', place),
      (error: unknown) => this.#failed(request, error, place),
    )
  }

  /** A member sends a write to the store. */
  sent({ id }: StoreWrite): void {
    const request = this.#present.getStore()
    if (request === undefined) this.#recordViolation('a write without a request')
    else this.#writes.set(id, request)
  }

  /** The store has made a write. */
  made(id: WriteId, revision: Revision, changes: readonly EntryChange[]): void {
    const request = this.#writes.get(id)
    if (request === undefined) return
    if (request.revision !== undefined) this.#recordViolation(`${request.what} was written twice`)
    if (request.state === 'refused')
      this.#recordViolation(`${request.what} was rejected but written`)
    request.revision = revision
    for (const { key, value } of changes) {
      // Skip tombstones and change-author records.
      if (['removed/', AUDIT_PREFIX, REVOCATION_PREFIX].some((it) => key.startsWith(it))) continue
      const before = this.#entries.get(key)
      if (value === undefined) this.#entries.delete(key)
      else {
        const after = JSON.parse(value) as EntryFields
        this.#entries.set(key, after)
        if (!isRight(before, after, request.fields))
          this.#recordViolation(`${request.what} was written as ${value}`)
      }
    }
  }

  #answered(request: TrackedRequest, state: 'written' | 'refused', place: MemberView): void {
    request.state = state
    this.counts[state]++
    const { what, revision } = request
    if (state === 'refused') {
      if (revision !== undefined) this.#recordViolation(`${what} was written but rejected`)
    } else if (revision === undefined) this.#checkNoOp(request, place)
    else if (place.shown() < revision)
      this.#recordViolation(`${what} was acknowledged before it was readable`)
    else if (revision > this.acknowledged) this.acknowledged = revision
  }

  /** Checks an acknowledgement without a write, which is valid only if nothing was to change. */
  #checkNoOp({ what, fields }: TrackedRequest, { written }: MemberView): void {
    const found = written()
    const isSo =
      found !== undefined && Object.entries(fields).every(([name, value]) => found[name] === value)
    if (!isSo) this.#recordViolation(`${what} was acknowledged but never written`)
  }

  #failed(request: TrackedRequest, error: unknown, place: MemberView): void {
    if (!(error instanceof CairnError)) this.#recordViolation(`${request.what}: ${String(error)}`)
    else if (error.code === 'timeout') this.counts.open++
    else this.#answered(request, 'refused', place)
  }

  #recordViolation(what: string): void {
    this.fault ??= new Violation(what)
  }
}

/** Fields that keep their value if a request for an existing instance omits them. */
const KEPT = ['weight', 'enabled']

/**
 * Returns whether the outcome means no write. A heartbeat may validly find its instance already
 * registered.
 */
function isNothing(outcome: unknown, { revision }: TrackedRequest): boolean {
  const isBeat = typeof outcome === 'object'
  return NOTHING.has(outcome) || (isBeat && revision === undefined)
}

function isRight(
  before: EntryFields | undefined,
  after: EntryFields,
  fields: EntryFields,
): boolean {
  const isKept = KEPT.every(
    (name) => fields[name] !== undefined || agrees(before?.[name], after[name]),
  )
  // Health checks may change health concurrently, but operator-reported health must be preserved.
  const isWordKept =
    fields['healthy'] !== undefined ||
    before === undefined ||
    before['healthSaid'] === after['healthSaid']
  return (
    isKept &&
    isWordKept &&
    Object.entries(fields).every(([name, value]) => agrees(value, after[name]))
  )
}

function agrees(right: unknown, found: unknown): boolean {
  return right === undefined || right === found
}
