import { serviceRefOf } from '../../../core/nacos/parse-service.ts'
import { isStandby, ROUTE_KEY, SPLIT_KEY } from '../../../core/registry/routing.ts'
import { groupedName, serviceId } from '../../../core/registry/state.ts'
import { errorMessage, ignore } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import type { SettingsError } from '../../settings/toml.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { formatJson, sanitizeForTerminal } from '../format-output.ts'
import type { ProgressWithText } from '../progress.ts'
import { addressWarning } from '../services/address-warning.ts'
import { fetchServices } from '../services/list.ts'
import { localAddressFor } from '../services/local-address.ts'
import { warnOfIgnoredRouting } from '../services/subscriber-warnings.ts'
import { findTakenNames, removesName } from './moved-names.ts'
import { readServiceFiles, type FileService } from './read-files.ts'
import { formatReport, type ServiceResult } from './report.ts'
import type { ApplyArgs } from './usage.ts'
import { waitUntilUp } from './wait.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'
import { findRefusal, printRisks, toRiskFields, type RiskFields } from '../risks.ts'
import { acceptedNamesOf, fetchRisks, isRollout, withoutTemporary, type Target } from './risks.ts'
import { prepareSwitch } from './rollout.ts'
import { describeUncovered } from './rollout-text.ts'
import { CONCURRENCY, sendAll, type Run } from './send.ts'
import { warn } from '../changes.ts'
import { LEFT_UNHEALTHY_TEXT } from '../../../core/routing/reason-text.ts'
import { PUBLIC_NAMESPACE } from '../../../core/registry/ids.ts'
import { mayReadService } from '../services/lookups.ts'
import { didYouMean } from '../../settings/suggest.ts'

/**
 * Runs `cairn apply` and returns the exit code. All services are first sent as a dry run, so that
 * an error in one of them stops the command before its first write.
 */
export async function runApply(
  args: ApplyArgs,
  context: ClientCommandContext,
  progress?: ProgressWithText,
): Promise<number> {
  const files = await readServiceFiles(args.paths, () => findLocalAddress(context))
  const errors = [...files.errors]
  if (errors.length === 0 && args.isPrune) {
    // A failed `cairn export > db.toml` leaves an empty file.
    const what = 'no services, so nothing is pruned; if that is intended, add the line [service]'
    for (const where of files.emptyFiles) errors.push({ where, what })
  }
  if (errors.length > 0) return reportErrors(errors, [], args, context)
  warnOfAddresses(files.services, context)
  const { url } = context
  const unlisted = args.isPrune ? await findUnlisted(files.services, args, url) : []
  const targets: readonly Target[] = [...files.services, ...unlisted]
  const readable = await inspectNamespaces(targets, args, context)
  const planned = new Map<Target, ServiceResult>()
  const run = { url, args, errors, progress, readable, planned }
  await sendAll(targets, 'preview', run, planned)
  errors.push(...findTakenNames(files.services, (service) => planned.get(service)))
  const applied = new Map<Target, ServiceResult>()
  const listResults = (...maps: readonly ReadonlyMap<Target, ServiceResult>[]): ServiceResult[] =>
    targets.flatMap((target) => maps.find((map) => map.has(target))?.get(target) ?? [])
  const changed = targets.filter((target) => planned.get(target)?.changed === true)
  // Removals go last, so that a renamed service or a moved name exists before the old one goes.
  const stageOf = (target: Target): number =>
    target.json === undefined ? 2 : Number(removesName(planned.get(target)))
  // A large change is judged in parts, and both ends of a move must be in the same part.
  const isMove = (target: Target): boolean =>
    stageOf(target) > 0 || planned.get(target)?.movedNames !== undefined
  const ordered = changed.toSorted((a, b) => Number(isMove(b)) - Number(isMove(a)))
  const risks = errors.length > 0 ? {} : await review(ordered, run, context)
  try {
    for (const stage of args.isDryRun ? [] : [0, 1, 2]) {
      const batch = changed.filter((target) => stageOf(target) === stage)
      // Services that swap names all get their new names before any loses its old one.
      const swapping = batch.filter((target) => planned.get(target)?.movedNames !== undefined)
      if (errors.length === 0 && stage === 1 && isRollout(args))
        await sendAll(swapping, 'overlap', run, applied)
      if (errors.length === 0)
        await sendAll(batch, isRollout(args) ? 'switch' : 'apply', run, applied)
    }
  } catch (error) {
    progress?.[Symbol.dispose]()
    const state = `stopped after ${applied.size} of ${changed.length} changed services`
    context.writeStderr(`cairn: ${state}; run the command again to complete it\n`)
    throw error
  }
  progress?.[Symbol.dispose]()
  if (errors.length > 0) return reportErrors(errors, listResults(applied), args, context)
  // The last step of a rollout sees the new instances only change their weights.
  const results = isRollout(args) ? listResults(planned) : listResults(applied, planned)
  context.write(formatReport(results, args, risks))
  const routed = files.services.filter((service) => applied.has(service) && hasRouting(service))
  await forEachConcurrent(routed, CONCURRENCY, ({ ref }) =>
    warnOfIgnoredRouting({ namespaceId: ref.namespace, serviceName: groupedName(ref) }, context),
  )
  const refs = files.services.map(({ ref }) => ref)
  if (args.waitSeconds !== undefined && !args.isDryRun)
    return waitUntilUp(refs, args.waitSeconds, context, progress)
  return args.isDryRun && changed.length > 0 ? EXIT.FAILED : 0
}

/** Shows the risks, and prepares a rollout. Throws if `--safe` forbids the change. */
async function review(
  changed: readonly Target[],
  run: Run,
  context: ClientCommandContext,
): Promise<RiskFields> {
  const { args, url, progress, planned } = run
  const all = await fetchRisks(changed, args, url).catch((error: unknown) => {
    if (args.isSafe === true) throw error
    progress?.[Symbol.dispose]()
    warn(context, errorMessage(error))
    return undefined
  })
  // Warnings would be printed into the line of the bar.
  progress?.[Symbol.dispose]()
  const report = (all && isRollout(args) ? withoutTemporary(all) : all) ?? {}
  const fields = toRiskFields(report)
  printRisks(context, report)
  const results = changed.flatMap((target) => planned.get(target) ?? [])
  for (const { dns, leftUnhealthy = [] } of results)
    warn(context, ...leftUnhealthy.map((address) => `${address} of ${dns} ${LEFT_UNHEALTHY_TEXT}`))
  const refusal = args.isSafe === true ? findRefusal(report, acceptedNamesOf(args)) : undefined
  if (all !== undefined && isRollout(args))
    warn(context, ...describeUncovered(all, run, refusal !== undefined))
  if (refusal !== undefined) {
    if (args.isDryRun || args.output === 'json')
      context.write(formatReport(args.isDryRun ? results : [], args, fields))
    throw refusal
  }
  if (all !== undefined && isRollout(args) && !args.isDryRun)
    await prepareSwitch(changed, all, run, context)
  return fields
}

/**
 * Warns of the namespaces that do not exist. In a dry run, returns the services that the caller
 * may read, for which it needs no write permission.
 */
async function inspectNamespaces(
  targets: readonly Target[],
  { isDryRun }: ApplyArgs,
  context: ClientCommandContext,
): Promise<ReadonlySet<Target>> {
  const readable = new Set<Target>()
  const others = targets.filter(({ ref }) => ref.namespace !== PUBLIC_NAMESPACE)
  const me =
    isDryRun || others.length > 0
      ? await callRoute(context.url, 'GET /me').catch(ignore)
      : undefined
  if (me === undefined) return readable
  const mayRead = async ({ ref }: Target): Promise<boolean> =>
    me.isAdmin ||
    mayReadService(context.url, { namespaceId: ref.namespace, serviceName: groupedName(ref) })
  const known = me.namespaces.map(({ id }) => id)
  for (const [id, [first]] of Map.groupBy(others, ({ ref }) => ref.namespace)) {
    // A caller sees only the namespaces in which it may read.
    if (first === undefined || known.includes(id) || !(await mayRead(first))) continue
    warn(context, `${first.locate()}: the namespace ${id} does not exist${didYouMean(id, known)}`)
  }
  await forEachConcurrent(isDryRun ? targets : [], CONCURRENCY, async (target) => {
    if (await mayRead(target)) readable.add(target)
  })
  return readable
}

function hasRouting({ definition: { policy, instances } }: FileService): boolean {
  const keys = new Set(policy.flatMap((entry) => (entry.kind === 'metadata' ? [entry.key] : [])))
  return keys.has(ROUTE_KEY) || keys.has(SPLIT_KEY) || instances.some(isStandby)
}

function warnOfAddresses(services: readonly FileService[], context: ClientCommandContext): void {
  for (const { definition, locate } of services) {
    for (const warning of new Set(definition.instances.map(({ ip }) => addressWarning(ip)))) {
      if (warning === undefined) continue
      context.writeStderr(`${sanitizeForTerminal(locate())}: warning: ${warning}\n`)
    }
  }
}

async function findLocalAddress(context: ClientCommandContext): Promise<string> {
  const address = await localAddressFor(context)
  if (address.startsWith('127.') || address === '::1') {
    const advice = "write this host's network address in the file, or use it in --server"
    const problem = `:PORT means ${address}, which other hosts cannot reach`
    context.writeStderr(`cairn: ${problem}; ${advice}\n`)
  }
  return address
}

/** Returns the services that the owner has applied and the files no longer list. */
async function findUnlisted(
  services: readonly FileService[],
  { owner }: ApplyArgs,
  url: string,
): Promise<readonly Target[]> {
  const listed = new Set(services.map(({ ref }) => serviceId(ref)))
  const rows = await fetchServices({ name: '', flags: new Map() }, url, owner)
  return rows
    .map(({ namespace, group, service }) => serviceRefOf(namespace, group, service))
    .filter((ref) => !listed.has(serviceId(ref)))
    .map((ref) => ({ ref, locate: () => 'cairn' }))
}

function reportErrors(
  errors: readonly SettingsError[],
  applied: readonly ServiceResult[],
  args: ApplyArgs,
  { write, writeStderr }: ClientCommandContext,
): number {
  if (applied.length > 0) write(formatReport(applied, args))
  else if (args.output === 'json') {
    write(formatJson({ changed: false, dryRun: args.isDryRun, count: 0, services: [] }))
  }
  const lines = errors.map(({ where, what }) => `${sanitizeForTerminal(`${where}: ${what}`)}\n`)
  const count = errors.length === 1 ? '1 error' : `${errors.length} errors`
  const outcome =
    applied.length > 0 ? 'only the listed changes were applied' : 'nothing was applied'
  writeStderr(`${lines.join('')}cairn: ${count}; ${outcome}\n`)
  return EXIT.BAD_SETTINGS
}
