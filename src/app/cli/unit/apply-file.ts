/**
 * Writes a unit's service file. That is no release, because the unit only reports what its process
 * has done anyway. Each service is written at once, with its new instances pending.
 */
import type { ApplyResponse } from '../../../api/definitions.ts'
import { groupedName } from '../../../core/registry/state.ts'
import { errorMessage, hasCode } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import type { SettingsError } from '../../settings/toml.ts'
import { formatReport } from '../apply/report.ts'
import {
  FileErrors,
  readTargets,
  reportErrors,
  toFileError,
  type Target,
} from '../apply/targets.ts'
import { warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { listWarnings } from '../risks.ts'

const OUTPUT = { output: 'table', isDryRun: false } as const

/**
 * Returns the exit code. A dry run comes first, so that an error in one service changes nothing.
 */
export async function applyUnitFile(
  path: string,
  owner: string,
  context: ClientCommandContext,
): Promise<number> {
  const plans = new Map<Target, ApplyResponse>()
  const applied: ApplyResponse[] = []
  const sendEach = async (targets: readonly Target[], isDryRun: boolean): Promise<void> => {
    const errors: SettingsError[] = []
    for (const target of targets) {
      try {
        const plan = await send(context.url, target, owner, isDryRun)
        plans.set(target, plan)
        if (!isDryRun) applied.push(plan)
      } catch (error) {
        if (!hasCode(error, 'conflict', 'invalid_argument', 'too_large')) throw error
        errors.push(toFileError(target, errorMessage(error).trim()))
      }
    }
    if (errors.length > 0) throw new FileErrors(errors)
  }
  try {
    const targets = await readTargets({ paths: [path], owner, isPrune: true }, context)
    await sendEach(targets, true)
    await sendEach(
      targets.filter((target) => plans.get(target)?.changed),
      false,
    )
  } catch (error) {
    if (error instanceof FileErrors) return reportErrors(error, applied, OUTPUT, context)
    throw error
  }
  warn(context, ...applied.flatMap((response) => listWarnings(response)))
  context.write(formatReport([...plans.values()], OUTPUT))
  return 0
}

function send(
  url: string,
  { ref, json }: Target,
  owner: string,
  isDryRun: boolean,
): Promise<ApplyResponse> {
  const service = { namespaceId: ref.namespace, serviceName: groupedName(ref) }
  const form = { ...service, owner, ownUnit: true, dryRun: isDryRun }
  if (json === undefined) return callRoute(url, 'DELETE /service/definition', form)
  const definition = JSON.stringify(json)
  return callRoute(url, 'PUT /service/definition', { ...form, definition, prune: true })
}
