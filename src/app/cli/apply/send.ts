/** Sends the services of the files to the server, one step at a time. */
import { groupedName } from '../../../core/registry/state.ts'
import { CairnError, errorMessage, type ErrorCode } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'
import type { SettingsError } from '../../settings/toml.ts'
import type { ProgressWithText } from '../progress.ts'
import { withRemovedNames } from './moved-names.ts'
import type { ServiceResult } from './report.ts'
import { REQUEST_TIMEOUT_MS, type Target } from './risks.ts'
import type { ApplyArgs } from './usage.ts'

/** Concurrent requests let the server commit several services with one disk write. */
export const CONCURRENCY = 16

/** The errors that concern one service, so that the other services can still be checked. */
const SERVICE_ERRORS: ReadonlySet<ErrorCode> = new Set([
  'conflict',
  'invalid_argument',
  'too_large',
])

/** `overlap` is a `switch` that removes no extra name yet. */
type Step = 'preview' | 'apply' | 'prepare' | 'check' | 'overlap' | 'switch'

export interface Run {
  readonly planned: ReadonlyMap<Target, ServiceResult>
  readonly readable: ReadonlySet<Target>
  readonly url: string
  readonly args: ApplyArgs
  /** Receives the errors that concern one service. Any other error is thrown. */
  readonly errors: SettingsError[]
  readonly progress: ProgressWithText | undefined
}

export async function sendAll(
  targets: readonly Target[],
  step: Step,
  run: Run,
  results: Map<Target, ServiceResult>,
): Promise<ReadonlyMap<Target, ServiceResult>> {
  const { errors, progress } = run
  const rejections = new Map<Target, string>()
  const failures: unknown[] = []
  progress?.add(targets.length)
  await forEachConcurrent(targets, CONCURRENCY, async (target) => {
    if (failures.length > 0) return
    try {
      results.set(target, await send(target, step, run))
    } catch (error) {
      const isOfService = error instanceof CairnError && SERVICE_ERRORS.has(error.code)
      if (isOfService) rejections.set(target, error.message.trim())
      else failures.push(explainFailure(error, target, run))
    }
    progress?.step()
  })
  if (failures.length > 0) throw failures[0]
  for (const target of targets) {
    const message = rejections.get(target)
    if (message === undefined) continue
    errors.push({ where: target.locate(), what: `service.${target.ref.name}: ${message}` })
  }
  return results
}

async function send(
  target: Target,
  step: Step,
  { url, args, readable, planned }: Run,
): Promise<ServiceResult> {
  const { ref, json: listed } = target
  const json = listed && step === 'overlap' ? withRemovedNames(listed, planned.get(target)) : listed
  const form = {
    namespaceId: ref.namespace,
    serviceName: groupedName(ref),
    owner: args.owner ?? '',
    dryRun: String(step === 'preview'),
    ...(readable.has(target) && { readOnly: 'true' }),
    ...((step === 'prepare' || step === 'check' || step === 'switch') && { step }),
    ...(step === 'overlap' && { step: 'switch' }),
    ...(args.isByOwnUnit === true && { ownUnit: 'true' }),
  }
  const options = { prune: String(args.isPrune), force: String(args.isForce) }
  const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS)
  const [method, fields] =
    json === undefined
      ? (['DELETE', form] as const)
      : (['PUT', { ...form, ...options, definition: JSON.stringify(json) }] as const)
  return callRoute(url, `${method} /service/definition`, fields, signal)
}

export function explainFailure(error: unknown, target: Target, { args, readable }: Run): unknown {
  const { namespace, name } = target.ref
  // These would exit with code 1, which means that a dry run found a difference.
  if (!(error instanceof CairnError) || error.code === 'internal') {
    return new CairnError('unavailable', `service ${name}: ${errorMessage(error)}`)
  }
  if (error.code !== 'permission_denied') return error
  // Only an older server refuses a dry run to a reader.
  const needsRead = args.isDryRun && !readable.has(target)
  const [verb, role] = needsRead ? ['read', 'reader'] : ['write', 'client']
  const need = `service ${name} requires ${verb} permission, such as the role ${role}@${namespace}`
  return new CairnError(error.code, `${need}: ${error.message}`)
}
