import type { ReleaseProgressJson } from '../../../api/definitions.ts'
import type { ServiceTrialsJson, TriedInstanceJson } from '../../../api/risks.ts'
import type { ServiceTrials } from '../../../core/releases/release-errors.ts'
import type { NameLabel } from '../../../core/releases/traffic-shift.ts'
import { waitedMsOf } from '../../../core/health/check.ts'
import type { Action } from '../../../engine/auth/actions.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import { formatAddress } from '../../../kernel/address.ts'
import type { HttpDeps } from '../dependencies.ts'

/** A caller who may only write a service learns nothing about the instances that it has already. */
export function trialsToJson(
  { localNames }: Pick<HttpDeps, 'localNames'>,
  grant: Grant<Action>,
  all: readonly ServiceTrials[],
): readonly ServiceTrialsJson[] {
  return all.map(({ ref, candidates, awaitedKeys, provenKeys, emptyGroups }) => {
    const mayRead = grant.may({ verb: 'read', subject: 'naming', ...ref })
    const nameOf = (label: NameLabel): string => localNames.nameOf(ref, label).slice(0, -1)
    const shown = candidates.filter(({ isNew }) => mayRead || isNew)
    const instances = shown.map((candidate): TriedInstanceJson => {
      const { instance, trial, check, hasUnsavedCheck, labels } = candidate
      return {
        address: formatAddress(instance.ip, instance.port),
        cluster: instance.cluster,
        outcome: trial.outcome,
        error: trial.error,
        waitedMs: waitedMsOf(trial.error, check),
        healthy: instance.healthy || provenKeys.has(instance.key),
        hasUnsavedCheck,
        isAwaited: awaitedKeys.has(instance.key),
        names: labels.map(nameOf),
      }
    })
    const groups = emptyGroups.map(({ label, selector }) => ({ name: nameOf(label), selector }))
    return { dns: nameOf(undefined), instances, emptyGroups: mayRead ? groups : [] }
  })
}

export function progressToJson(
  trials: readonly ServiceTrialsJson[],
  leftMs: number,
): ReleaseProgressJson {
  const needed = trials.flatMap(({ instances }) => instances).filter((it) => it.names.length > 0)
  const awaited = needed.filter(({ isAwaited }) => isAwaited)
  return {
    leftMs: Math.max(0, Math.round(leftMs)),
    needed: needed.length,
    awaited: awaited.length,
    instance: awaited.find(({ outcome }) => outcome === 'failed') ?? awaited[0],
    emptyGroup: trials.flatMap(({ emptyGroups }) => emptyGroups)[0],
  }
}
