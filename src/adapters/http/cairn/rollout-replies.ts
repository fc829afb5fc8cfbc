import type { TriedInstanceJson, TrialResponse } from '../../../api/definitions.ts'
import type { RolloutJson } from '../../../api/risks.ts'
import { needsTrial } from '../../../core/definitions/rollout.ts'
import type { NameLabel } from '../../../core/definitions/traffic-shift.ts'
import { waitedMsOf } from '../../../core/health/check.ts'
import { countJsonValues } from '../../../core/nacos/json.ts'
import { parseInstanceKey } from '../../../core/registry/ids.ts'
import type { Projection } from '../../../engine/definitions/definitions.ts'
import type { RolloutMemory, TrialRound } from '../../../engine/definitions/rollouts.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { invalid } from '../../../kernel/errors.ts'
import { asStrings, isObject, parseJson } from '../../../kernel/json.ts'

/** Enough for two lists of all instances of the largest service. */
const MEMORY_VALUES_MAX = 100_000

/** Returns no entry for a service that the change deletes. */
export function rolloutToJson({ rollout, obstacle }: Projection, position: number): RolloutJson[] {
  if (rollout === undefined) return []
  const { movesTraffic } = rollout
  return [{ position, movesTraffic, needsTrial: needsTrial(rollout), obstacle }]
}

export function roundToJson(
  { state, candidates, awaitedKeys, emptyGroups, memory }: TrialRound,
  nameOf: (label: NameLabel) => string,
): TrialResponse {
  const instances = candidates.map((candidate): TriedInstanceJson => {
    const { instance, outcome, error, isNew, isRegistered, hasUnsavedCheck, labels } = candidate
    return {
      address: formatAddress(instance.ip, instance.port),
      cluster: instance.cluster,
      outcome,
      error,
      waitedMs: waitedMsOf(error, candidate.check),
      healthy: instance.healthy,
      isStaged: isNew && isRegistered,
      hasUnsavedCheck,
      isAwaited: awaitedKeys.has(instance.key),
      names: labels.map(nameOf),
    }
  })
  return {
    state,
    instances,
    emptyGroups: emptyGroups.map(({ label, selector }) => ({ name: nameOf(label), selector })),
    memory: JSON.stringify({ starting: [...memory.startingKeys], passed: [...memory.passedKeys] }),
  }
}

/** Reads the `memory` of an earlier response. A false one can only mislead its own sender. */
export function readMemory(text: string): RolloutMemory {
  const json = countJsonValues(text) > MEMORY_VALUES_MAX ? undefined : parseJson(text)
  if (!isObject(json)) throw invalid('memory must be the value from the previous response')
  return {
    startingKeys: new Set(asStrings(json['starting']).map(parseInstanceKey)),
    passedKeys: new Set(asStrings(json['passed']).map(parseInstanceKey)),
  }
}

/** Returns the memory for a command's last round, in which no colour is taken to be starting. */
export function toLastMemory(memory: RolloutMemory | undefined): RolloutMemory {
  return { startingKeys: new Set(), passedKeys: memory?.passedKeys ?? new Set() }
}
