/** Runs the checks of `core/releases/receivers.ts` for one change, and remembers their results. */
import type { HealthCheck } from '../../core/health/check.ts'
import type { Finding } from '../../core/health/opinions.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { changesChecks } from '../../core/releases/policy-changes.ts'
import { listDueChecks, withFailedReceivers } from '../../core/releases/receivers.ts'
import type { NameLabel } from '../../core/releases/traffic-shift.ts'
import { listLabels } from '../../core/risks/service-view.ts'
import { formatAddress } from '../../kernel/address.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { CheckTrials } from '../health/check-trials.ts'
import type { EngineClock } from '../ports.ts'
import { createPacer } from '../time/time-slicer.ts'
import type { Forecast } from './service-plan.ts'

export interface ReceiverDeps {
  readonly trials: Pick<CheckTrials, 'run' | 'hurry'>
  readonly clock: Pick<EngineClock, 'now' | 'after'>
}

interface DueCheck {
  readonly ref: ServiceRef
  readonly key: InstanceKey
  readonly check: HealthCheck
}

export class ReceiverChecks {
  readonly #deps: ReceiverDeps
  readonly #isAccepted: (ref: ServiceRef, label: NameLabel) => boolean
  /** By service ID. */
  readonly #results = new Map<string, Map<InstanceKey, boolean>>()
  /** The result of `verify` for each forecast, so that an unchanged one stays the same object. */
  readonly #verified = new WeakMap<Forecast, Forecast>()

  constructor(deps: ReceiverDeps, isAccepted: (ref: ServiceRef, label: NameLabel) => boolean) {
    this.#deps = deps
    this.#isAccepted = isAccepted
  }

  /** Checks the receivers, and returns forecasts in which those that have failed are unhealthy. */
  async verify(forecasts: readonly Forecast[]): Promise<readonly Forecast[]> {
    const unverified = forecasts.filter((it) => !this.#verified.has(it) && !hasOwnTrials(it))
    for (let open = unverified; open.length > 0;) {
      const pace = createPacer(this.#deps.clock)
      const dueOf = new Map<Forecast, readonly DueCheck[]>()
      for (const forecast of open) {
        await pace()
        dueOf.set(forecast, this.#listDue(forecast))
      }
      open = open.filter((forecast) => dueOf.get(forecast)?.length !== 0)
      await this.#run([...dueOf.values()].flat())
    }
    for (const forecast of unverified) this.#verified.set(forecast, this.#withResults(forecast))
    return forecasts.map((forecast) => this.#verified.get(forecast) ?? forecast)
  }

  #listDue({ ref, before, after }: Forecast): readonly DueCheck[] {
    if (before === undefined || after === undefined) return []
    const labels = listLabels(after).filter((label) => !this.#isAccepted(ref, label))
    const due = listDueChecks({ before, after, labels }, this.#resultsOf(ref))
    return Array.from(due, ([key, check]) => ({ ref, key, check }))
  }

  /** A check that cannot start in time gets no result, and is due again in the next round. */
  async #run(due: readonly DueCheck[]): Promise<void> {
    if (due.length === 0) return
    const { trials } = this.#deps
    let hasResult = false
    const record = (index: number, { outcome }: Finding): void => {
      const { ref, key } = due[index] ?? {}
      if (ref === undefined || key === undefined) return
      hasResult = true
      // A check that cannot run is no evidence, so the instance's health counts as it is.
      const hasFailed = outcome === 'failed' || outcome === 'silent'
      this.#resultsOf(ref).set(key, !hasFailed)
      if (hasFailed) trials.hurry(ref, [key])
    }
    const checks = due.map(({ check }) => check)
    await trials.run(checks, record)
    if (hasResult) return
    const problem = 'Cairn is too busy to check the instances that would take over'
    throw new CairnError('overloaded', `${problem}; nothing was changed`)
  }

  #withResults(forecast: Forecast): Forecast {
    const results = this.#resultsOf(forecast.ref)
    const after = forecast.after && withFailedReceivers(forecast.after, results)
    if (after === undefined || after === forecast.after) return forecast
    const failed = after.instances.list.filter(({ key }) => results.get(key) === false)
    const failedReceivers = failed.map(({ ip, port }) => formatAddress(ip, port))
    return { ...forecast, after, failedReceivers }
  }

  #resultsOf(ref: ServiceRef): Map<InstanceKey, boolean> {
    return this.#results.getOrInsertComputed(serviceId(ref), () => new Map())
  }
}

/** A release tries every instance that gains traffic, and a changed check every one that serves. */
function hasOwnTrials({ before, after, triesGainers }: Forecast): boolean {
  if (triesGainers) return true
  return (
    before !== undefined && after !== undefined && changesChecks(before.settings, after.settings)
  )
}
