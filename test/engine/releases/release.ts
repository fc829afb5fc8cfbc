import { parseDefinition } from '../../../src/core/releases/parse-definition.ts'
import type { DefinitionRequest } from '../../../src/core/releases/plan.ts'
import type { ServiceRef } from '../../../src/core/registry/state.ts'
import { DEFAULT_GUARD } from '../../../src/core/risks/exceptions.ts'
import type { WriteService } from '../../../src/engine/auth/actions.ts'
import type { DefinitionForecast } from '../../../src/engine/releases/definitions.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import type { ReleaseRequest } from '../../../src/engine/releases/releases.ts'
import { toWrite } from '../grants.ts'

const LIMITS = { keysMax: 64, bytesMax: 4_096 }

/** A request without any option. */
export const PLAIN: ReleaseRequest = {
  ...DEFAULT_GUARD,
  kind: 'other',
  timeoutMs: 60_000,
  hasLeft: () => false,
}

/** Releases one service's table as the owner `ops`, and returns the plan. */
export async function release(
  member: Engine | undefined,
  ref: ServiceRef,
  table: object,
  options: Partial<ReleaseRequest & Pick<DefinitionRequest, 'isPrune' | 'isForce'>> = {},
): Promise<DefinitionForecast | undefined> {
  const { definition, errors } = parseDefinition(table, LIMITS)
  if (member === undefined || errors.length > 0) throw new Error(JSON.stringify(errors))
  const { isPrune, isForce = false, ...request } = options
  const target = { ref, request: { definition, owner: 'ops', isPrune, isForce, limits: LIMITS } }
  const change = member.guardedChanges.ofDefinitions<WriteService>([target], false)
  const { outcome } = await member.releases.run(toWrite(ref), change, { ...PLAIN, ...request })
  return outcome[0]
}

/** Follows a change under a simulated clock. `state` is `waiting`, `done` or the error's reason. */
export function follow(change: Promise<unknown>): { state: string } {
  const progress = { state: 'waiting' }
  change.then(
    () => (progress.state = 'done'),
    (error) => (progress.state = error.reason ?? error.code ?? String(error)),
  )
  return progress
}
