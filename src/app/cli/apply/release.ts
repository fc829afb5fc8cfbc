/** Sends the services of the files to the server, which plans, tries and switches them together. */
import type { GuardJson } from '../../../api/risks.ts'
import { setPolicy } from '../../../core/releases/policy.ts'
import { usesRoles } from '../../../core/registry/routing.ts'
import type {
  ReleasedServiceJson,
  ReleaseProgressJson,
  ReleaseResponse,
  ServicePlanJson,
} from '../../../api/definitions.ts'
import { listNames } from '../../../core/problems/list-names.ts'
import { DEFAULT_SETTINGS, groupedName } from '../../../core/registry/state.ts'
import { CairnError, errorMessage } from '../../../kernel/errors.ts'
import { ChangeError } from '../../remote/change-error.ts'
import { sendRelease, type ReleaseCall } from '../../remote/release.ts'
import type { SettingsError } from '../../settings/toml.ts'
import { warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { RiskError } from '../exit-codes.ts'
import { Guard } from '../guard.ts'
import type { ProgressWithText } from '../progress.ts'
import { toRiskFields, type RiskFields } from '../risks.ts'
import { describeProgress } from '../trial-text.ts'
import { formatReport } from './report.ts'
import { FileErrors, toFileError, type Target } from './targets.ts'
import type { ApplyArgs } from './usage.ts'

/** What a request may take beyond its wait: one check, and the largest write on a slow disk. */
const REQUEST_MARGIN_MS = 90_000
/** The services and characters of one request, which are within the limits of the server. */
const SERVICES_MAX = 10_000
const LENGTH_MAX = 2_000_000

export class Release {
  /** The plan of each service. It is the one that was written, unless this is a dry run. */
  readonly plans: Map<Target, ServicePlanJson> = new Map()
  /** The plans of the services that have been changed so far. */
  readonly applied: ServicePlanJson[] = []
  risks: RiskFields = {}
  readonly #args: ApplyArgs
  readonly #context: ClientCommandContext
  readonly #progress: ProgressWithText | undefined
  readonly #deadline: number
  readonly #guard: Guard
  /** The services whose unlisted instances the user has agreed to remove. */
  readonly #pruned = new Set<Target>()
  #hasSaidWaiting = false

  constructor(args: ApplyArgs, context: ClientCommandContext, progress?: ProgressWithText) {
    this.#args = args
    this.#context = context
    this.#progress = progress
    this.#deadline = performance.now() + args.timeoutSeconds * 1_000
    this.#guard = new Guard(args, context, {
      printRefusal: (reason, report) => {
        this.#adviseOnRoles()
        this.#printRefusal(reason, report)
      },
    })
  }

  /** The time of `--timeout` that is left. */
  get leftMs(): number {
    return Math.max(0, this.#deadline - performance.now())
  }

  /**
   * Releases the services, or only plans them. Files that exceed one request are first planned in
   * parts, so that an error changes nothing. What differs then usually fits into one release.
   */
  async run(targets: readonly Target[]): Promise<void> {
    const parts = splitIntoRequests(targets)
    const isPlannedFirst = this.#args.isDryRun || parts.length > 1
    for (const part of isPlannedFirst ? parts : []) await this.#plan(part)
    if (this.#args.isDryRun) return
    const changed = targets.filter((target) => this.plans.get(target)?.changed !== false)
    for (const part of isPlannedFirst ? splitIntoRequests(changed) : parts) await this.#apply(part)
  }

  async #plan(part: readonly Target[]): Promise<void> {
    await this.#guard.preview((guard) => this.#send(part, guard))
    await this.#decideOnUnlisted(part)
  }

  async #apply(part: readonly Target[]): Promise<void> {
    try {
      const { services } = await this.#guard.send((guard) => this.#send(part, guard))
      for (const plan of services) if (plan.changed) this.applied.push(plan)
    } catch (error) {
      if (!(error instanceof ChangeError)) throw error
      const { reason } = error.details
      if (reason === 'unlisted' && (await this.#decideOnUnlisted(part))) return this.#apply(part)
      if (reason !== 'superseded') throw error
      this.#printRefusal(reason)
      const advice = 'Repeat the command only if these files are still the newest'
      throw new RiskError(`${error.message}; nothing was changed. ${advice}`)
    }
  }

  /**
   * Returns true if the user agrees to remove unlisted instances. Throws if nobody can be asked.
   */
  async #decideOnUnlisted(part: readonly Target[]): Promise<boolean> {
    const open = part.filter((it) => this.plans.get(it)?.unlisted && !this.#pruned.has(it))
    if (open.length === 0) return false
    for (const { dns, unlisted = [] } of open.flatMap((target) => this.plans.get(target) ?? [])) {
      const subject = listNames(unlisted) || 'instances'
      warn(this.#context, `an earlier apply added ${subject} to ${dns}, which the files omit`)
    }
    if (!this.#guard.mayAsk) {
      this.#printRefusal('unlisted')
      throw new RiskError(describeUnlisted(this.#args.owner))
    }
    await this.#guard.confirm('Remove those instances?')
    for (const target of open) this.#pruned.add(target)
    return true
  }

  async #send(
    part: readonly Target[],
    { accept, ...guard }: ReleaseCall['query'],
  ): Promise<ReleaseResponse> {
    const { owner = '', isForce } = this.#args
    const timeout = Math.ceil(this.leftMs / 1_000)
    const services = part.map((target) => toJson(target, this.#pruned.has(target)))
    try {
      const response = await sendRelease(this.#context.url, {
        query: { ...guard, owner, force: isForce, timeout },
        body: { services, accept: accept?.split(',') },
        signal: AbortSignal.timeout(Math.ceil(this.leftMs) + REQUEST_MARGIN_MS),
        onProgress: (progress) => this.#showProgress(progress),
      })
      this.#keepPlans(part, response.services)
      if (this.#args.isDryRun || !guard.dryRun) this.risks = addRisks(response, this.risks)
      return response
    } catch (error) {
      throw this.#explain(error, part)
    } finally {
      this.#progress?.[Symbol.dispose]()
    }
  }

  #explain(error: unknown, part: readonly Target[]): unknown {
    const details = error instanceof ChangeError ? error.details : undefined
    const { services = [], applied = [], errors = [] } = details ?? {}
    this.#keepPlans(part, services)
    for (const plan of applied) this.applied.push(plan)
    const located = errors.flatMap(({ position, message }): SettingsError[] => {
      const target = part[position]
      return target === undefined ? [] : [toFileError(target, message)]
    })
    if (located.length > 0) return new FileErrors(located)
    // These would exit with code 1, which means that a dry run found a difference.
    const isUnexpected = !(error instanceof CairnError) || error.code === 'internal'
    return isUnexpected ? new CairnError('unavailable', errorMessage(error)) : error
  }

  #keepPlans(part: readonly Target[], plans: readonly ServicePlanJson[]): void {
    for (const [position, plan] of plans.entries()) {
      const target = part[position]
      if (target !== undefined) this.plans.set(target, plan)
    }
  }

  #showProgress(progress: ReleaseProgressJson): void {
    const { emptyGroup, instance } = progress
    const subject =
      emptyGroup && !instance
        ? `an instance of ${emptyGroup.name} with ${emptyGroup.selector}`
        : 'the instances to pass their checks'
    if (!this.#hasSaidWaiting) this.#context.writeStderr(`waiting for ${subject}\n`)
    this.#hasSaidWaiting = true
    this.#progress?.show(describeProgress(progress))
  }

  /**
   * A trial establishes no role, so `--accept` would leave a database's name without an instance.
   */
  #adviseOnRoles(): void {
    for (const [{ definition }, { dns, changes }] of this.plans) {
      const instances = changes.filter(({ kind }) => kind === 'instance')
      const actions = new Set(instances.map(({ action }) => action))
      if (!actions.has('add') || !actions.has('remove') || definition === undefined) continue
      if (!usesRoles(definition.policy.reduce(setPolicy, DEFAULT_SETTINGS))) continue
      const advice =
        'To replace its instances, use two runs: apply the files without --prune, and again with ' +
        '--prune once cairn service show lists the new instances with their roles'
      warn(this.#context, `${dns} routes by role. ${advice}`)
    }
  }

  #printRefusal(reason: string, report: GuardJson = {}): void {
    const { isDryRun, output } = this.#args
    if (!isDryRun && output !== 'json') return
    const plans = isDryRun ? [...this.plans.values()] : this.applied
    const fields = { reason, ...toRiskFields(report), trials: report.trials }
    this.#context.write(formatReport(plans, this.#args, fields))
  }
}

function describeUnlisted(owner: string | undefined): string {
  const problem = "Cairn cannot tell a deleted line from another host's file; nothing was changed"
  const advice = 'Remove the instances with cairn instance delete, or keep them with --prune=false'
  if (owner === undefined) {
    const future = 'To let apply remove them in future, give the files --owner LABEL'
    return `without --owner, ${problem}. ${advice}. ${future}`
  }
  const adoption = 'To adopt them, apply the files once with those instances listed'
  return `those instances have no owner, so ${problem}. ${advice}. ${adoption}`
}

function addRisks(response: ReleaseResponse, sum: RiskFields): RiskFields {
  return toRiskFields({
    risks: [...(sum.risks ?? []), ...(response.risks ?? [])],
    unknownUses: [...(sum.unknownUses ?? []), ...(response.unknownUses ?? [])],
    unlistedRisks: (sum.unlistedRisks ?? 0) + (response.unlistedRisks ?? 0),
    unobservedNames: (sum.unobservedNames ?? 0) + (response.unobservedNames ?? 0),
  })
}

function toJson({ ref, json, isPrune }: Target, isPruned: boolean): ReleasedServiceJson {
  return {
    namespaceId: ref.namespace,
    serviceName: groupedName(ref),
    definition: json,
    // A server of 0.12.0 knows only `prune`, which means the same without an owner.
    prune: isPruned || isPrune,
    removeUnlisted: isPruned || undefined,
  }
}

function splitIntoRequests(targets: readonly Target[]): readonly (readonly Target[])[] {
  const parts: Target[][] = []
  let length = 0
  for (const target of targets) {
    const size = JSON.stringify(toJson(target, false)).length
    const last = parts.at(-1)
    const fits = last !== undefined && last.length < SERVICES_MAX && length + size <= LENGTH_MAX
    if (fits) last.push(target)
    else parts.push([target])
    length = fits ? length + size : size
  }
  return parts
}
