/**
 * The definitions of one `cairn apply`, as a change that `Releases` can judge and write.
 *
 * All services are planned before the first write, so that an error in one of them changes nothing.
 * Only those that differ then are ever written. A service that somebody else changes during the
 * wait is therefore left alone, unless this change has its own plans for it.
 */
import { toWish, type Wish } from '../../core/releases/wishes.ts'
import type { DefinitionRequest, Plan } from '../../core/releases/plan.ts'
import { isSuperseded } from '../../core/releases/superseded.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { CairnError, hasCode, ignore } from '../../kernel/errors.ts'
import type { Action, WriteService } from '../auth/actions.ts'
import type { Audit } from '../auth/audit.ts'
import { verifiedGrant, type Grant } from '../auth/authorizer.ts'
import type { EngineClock } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import type { Change } from './releases.ts'
import type { StoreClient } from '../store/store-client.ts'
import { OutdatedDecisionError } from '../store/write-condition.ts'
import { createPacer } from '../time/time-slicer.ts'
import { DefinitionsError, type ServiceError } from '../../core/releases/release-errors.ts'
import type { DefinitionForecast, Definitions } from './definitions.ts'
import type { WaitingApplies } from './waiting-applies.ts'
import { findTakenNames, removesName } from './moved-names.ts'

/** Concurrent writes share a transaction, and a flush of the disk. */
const WRITES_AT_ONCE = 32

export interface DefinitionTarget {
  readonly ref: ServiceRef
  readonly request: DefinitionRequest
}

export interface DefinitionChangeDeps {
  readonly definitions: Definitions
  readonly waitingApplies: WaitingApplies
  readonly registry: Pick<Registry, 'load'>
  readonly durable: Pick<StoreClient, 'afterSync'>
  readonly audit: Pick<Audit, 'log'>
  readonly clock: Pick<EngineClock, 'now' | 'after'>
}

interface Entry extends DefinitionTarget {
  readonly position: number
  /** The plan with which the change began to wait, or with which it was last judged before that. */
  planned?: DefinitionForecast
  /** The most recent forecast, which is valid for as long as the service is the same object. */
  latest?: DefinitionForecast
  /** The plan of the first write. */
  written?: DefinitionForecast
  isDone: boolean
}

/** The outcome has the plan of each target, in order. It is the one that was written, if any. */
export class DefinitionChange<W extends Action> implements Change<
  W,
  readonly DefinitionForecast[]
> {
  readonly #deps: DefinitionChangeDeps
  readonly #entries: readonly Entry[]
  readonly #isDryRun: boolean
  /** True once a newer apply of the same owner has ended this one. */
  #isEnded = false
  /** Resolves when the latest switch has ended, whatever its result is. */
  #switching: Promise<unknown> = Promise.resolve()

  constructor(deps: DefinitionChangeDeps, targets: readonly DefinitionTarget[], isDryRun: boolean) {
    this.#deps = deps
    this.#isDryRun = isDryRun
    this.#entries = targets.map((target, position) => ({ ...target, position, isDone: false }))
  }

  get plans(): readonly DefinitionForecast[] {
    return this.#entries.flatMap(({ written, planned }) => written ?? planned ?? [])
  }

  /** The plans of the services of which something has been written. */
  get written(): readonly DefinitionForecast[] {
    return this.#entries.flatMap(({ written }) => written ?? [])
  }

  async sync(grant: Grant<W>): Promise<void> {
    this.#deps.registry.load.checkFinished()
    if (this.#isUnplanned && !this.#isDryRun) await this.#endOlderApplies(grant)
    await this.#deps.durable.afterSync(grant, () => undefined)
  }

  beginWait(): Disposable {
    const listPlans = (): ReadonlyMap<string, Plan> =>
      new Map(
        this.#listOpen().flatMap((it) => (it.latest ? [[serviceId(it.ref), it.latest.plan]] : [])),
      )
    const end = async (): Promise<void> => {
      this.#isEnded = true
      await this.#switching
    }
    return this.#deps.waitingApplies.add({ owner: this.#owner, listPlans, end })
  }

  async forecast(grant: Grant<W>, hasWaited: boolean): Promise<readonly DefinitionForecast[]> {
    const pace = createPacer(this.#deps.clock)
    const errors: ServiceError[] = []
    const isFirst = this.#isUnplanned
    this.#rejectIfEnded()
    for (const entry of this.#listOpen()) {
      await pace()
      try {
        const forecast = this.#forecastOf(grant, entry)
        if (hasWaited || entry.written !== undefined) rejectSuperseded(entry, forecast)
        else entry.planned = forecast
        entry.isDone = forecast.plan.differences.length === 0
      } catch (error) {
        errors.push(toServiceError(entry, error))
      }
    }
    if (isFirst) errors.push(...findTakenNames(this.#entries))
    if (errors.length > 0) throw new DefinitionsError(errors)
    if (isFirst && !this.#isDryRun) rejectUnlisted(this.plans)
    return this.#listOpen().flatMap(({ latest }) => latest ?? [])
  }

  async write(
    grant: Grant<W>,
    provenKeysOf: (ref: ServiceRef) => ReadonlySet<InstanceKey>,
    isJudged: boolean,
  ): Promise<readonly DefinitionForecast[]> {
    this.#rejectIfEnded()
    const written = this.#writeAll(grant, provenKeysOf, isJudged)
    this.#switching = written.catch(ignore)
    return written
  }

  get #isUnplanned(): boolean {
    return this.#entries.every(({ planned }) => planned === undefined)
  }

  /** All targets of a request have the same owner. */
  get #owner(): string {
    return this.#entries[0]?.request.owner ?? ''
  }

  /** A unit reports what its process has done, and has no opinion on anybody's release. */
  async #endOlderApplies(grant: Grant<W>): Promise<void> {
    const { waitingApplies, durable } = this.#deps
    if (this.#entries[0]?.request.isByOwnUnit === true) return
    const awaited = await waitingApplies.listServicesOf(this.#owner)
    if (awaited.size === 0) return
    await durable.afterSync(grant, () => undefined)
    const pace = createPacer(this.#deps.clock)
    const wishes: (readonly [string, Wish])[] = []
    for (const entry of this.#entries.filter(({ ref }) => awaited.has(serviceId(ref)))) {
      await pace()
      try {
        wishes.push([
          serviceId(entry.ref),
          toWish(entry.request, this.#forecastOf(grant, entry).plan),
        ])
      } catch (error) {
        // An invalid definition ends nothing. `forecast` reports it together with the others.
        if (error instanceof CairnError) return
        throw error
      }
    }
    await waitingApplies.endContradicting(this.#owner, wishes)
  }

  #rejectIfEnded(): void {
    if (!this.#isEnded) return
    const message = 'a newer apply wants something else for a service of this release'
    throw new CairnError('conflict', message, { reason: 'superseded' })
  }

  /**
   * Names that go are removed last, so that a renamed service or a moved name exists before the old
   * one is gone. Services that swap names all get their new names before any loses its old one.
   */
  async #writeAll(
    grant: Grant<W>,
    provenKeysOf: (ref: ServiceRef) => ReadonlySet<InstanceKey>,
    isJudged: boolean,
  ): Promise<readonly DefinitionForecast[]> {
    const open = this.#listOpen()
    const leaving = open.filter(({ request }) => request.definition === undefined)
    const staying = open.filter(({ request }) => request.definition !== undefined)
    const losingNames = staying.filter(({ latest }) => removesName(latest))
    const swapping = losingNames.filter(({ latest }) => latest?.movedNames.length)
    const stages = [
      [staying.filter(({ latest }) => !removesName(latest)), false],
      [swapping, true],
      [losingNames, false],
      [leaving, false],
    ] as const
    for (const [entries, keepsNames] of stages) {
      await writeEach(entries, (entry) =>
        this.#write(grant, entry, { provenKeys: provenKeysOf(entry.ref), isJudged, keepsNames }),
      )
    }
    return this.plans
  }

  async #write(grant: Grant<W>, entry: Entry, options: WriteOptions): Promise<void> {
    const { definitions, audit } = this.#deps
    const { provenKeys, isJudged, keepsNames } = options
    const { ref, latest: judged } = entry
    const own = writerOf(grant, ref)
    const request = { ...entry.request, keepsNames }
    const forecastNow = (): DefinitionForecast => {
      const forecast = keepsNames
        ? definitions.forecast(own, request)
        : this.#forecastOf(grant, entry)
      const isPartial = keepsNames || entry.written !== undefined
      const isOutdated =
        judged !== undefined &&
        isSuperseded(judged.plan.differences, forecast.plan.differences, isPartial)
      if (isJudged && isOutdated) throw new OutdatedDecisionError()
      return forecast
    }
    const onWritten = (forecast: DefinitionForecast): void => {
      if (entry.written !== undefined) return
      entry.written = keepsNames ? (judged ?? forecast) : forecast
      void audit.log(grant, 'service_applied', `${ref.namespace}/${ref.group}/${ref.name}`, 'done')
    }
    await definitions.write(own, request, { forecastNow, provenKeys, onWritten })
    entry.isDone = !keepsNames
  }

  #listOpen(): readonly Entry[] {
    return this.#entries.filter(({ isDone }) => !isDone)
  }

  #forecastOf(caller: Grant<W>, entry: Entry): DefinitionForecast {
    const { definitions } = this.#deps
    const [grant, request] = this.#isDryRun
      ? toPreview(caller, entry)
      : [writerOf(caller, entry.ref), entry.request]
    const { latest } = entry
    if (latest !== undefined && latest.before === definitions.find(grant)) return latest
    return (entry.latest = definitions.forecast(grant, request))
  }
}

interface WriteOptions {
  readonly provenKeys: ReadonlySet<InstanceKey>
  readonly isJudged: boolean
  readonly keepsNames: boolean
}

/** Ends at the first group of writes in which one fails, once all of that group have ended. */
async function writeEach(
  entries: readonly Entry[],
  write: (entry: Entry) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < entries.length; at += WRITES_AT_ONCE) {
    const failures: (readonly [Entry, unknown])[] = []
    const group = entries.slice(at, at + WRITES_AT_ONCE)
    await Promise.all(
      group.map((entry) => write(entry).catch((error: unknown) => failures.push([entry, error]))),
    )
    const errors = failures.map(([entry, error]) => toServiceError(entry, error))
    if (errors.length > 0) throw new DefinitionsError(errors)
  }
}

/** Returns an error that concerns one service, and throws any other. */
function toServiceError({ position }: Entry, error: unknown): ServiceError {
  const isOfService = hasCode(error, 'conflict', 'invalid_argument', 'too_large')
  if (isOfService && error instanceof CairnError && error.reason !== 'superseded')
    return { position, error }
  throw error
}

function rejectSuperseded({ ref, planned, written }: Entry, now: DefinitionForecast): void {
  const differences = planned?.plan.differences ?? []
  if (!isSuperseded(differences, now.plan.differences, written !== undefined)) return
  const message = `somebody else has changed the service ${ref.name} since this release began`
  throw new CairnError('conflict', message, { reason: 'superseded' })
}

/** Without an owner, Cairn cannot tell a line that was deleted from one in another host's file. */
function rejectUnlisted(plans: readonly DefinitionForecast[]): void {
  const first = plans.find(({ plan }) => plan.unlisted.length > 0)
  if (first === undefined) return
  const problem = `the definition of ${first.ref.name} omits instances that were applied earlier`
  const advice = 'send removeUnlisted as true to remove them, or prune as false to keep them'
  throw new CairnError('conflict', `${problem}: ${advice}`, { reason: 'unlisted' })
}

function writerOf(grant: Grant<Action>, ref: ServiceRef): Grant<WriteService> {
  const own = grant.toWrite(ref)
  if (own === undefined) throw deniedError(ref, 'write', 'client')
  return own
}

/** Returns the grant and the request with which to plan for a reader. Never write with them. */
function toPreview(
  caller: Grant<Action>,
  { ref, request }: DefinitionTarget,
): readonly [Grant<WriteService>, DefinitionRequest] {
  const grant = caller.toWrite(ref)
  // A dry run would show a mere writer, again and again, what the owner has applied.
  if (grant !== undefined && request.isWriteOnly === true && request.isPrune === true)
    throw new CairnError('permission_denied', 'a dry run that prunes requires read permission')
  if (grant !== undefined) return [grant, request]
  if (request.isWriteOnly === true) throw deniedError(ref, 'read', 'reader')
  const { address, account, permissionsAsWriter } = caller
  const action = { action: 'write', service: ref } as const
  const source = { address, stalls: undefined }
  return [
    verifiedGrant(action, source, account, permissionsAsWriter),
    { ...request, isReadOnly: true },
  ]
}

function deniedError({ name, namespace }: ServiceRef, verb: string, role: string): CairnError {
  const need = `${verb} permission, such as the role ${role}@${namespace}`
  return new CairnError('permission_denied', `service ${name} requires ${need}`)
}
