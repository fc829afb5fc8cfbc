/**
 * Says what the guard has to do with a change. It knows only the hosts that each caller gets before
 * and after the change, and what the servers on those hosts really do.
 *
 * A change does a **harm** in three cases:
 *
 * 1. A caller had a server that passes its check, and then has none.
 * 2. A caller had an address, if only by fail-open, and then has none.
 * 3. More of the split's percentage than before is meant for a version that callers do not get.
 *
 * The guard must refuse a harm unless `findException` excuses it, and under `--safe` even then. It
 * must refuse nothing else.
 *
 * A server may die just before the change. A caller that has another working server must keep one
 * all the same. A caller that had only the dead server is already lost, but Cairn cannot know that,
 * so the guard may or may not protect that caller.
 */
import type { Answers, Caller } from './callers.ts'
import type { Condition, Instance } from './layout.ts'
import type { Step } from './steps.ts'

/** What the judge has seen at a time when Cairn's checks had caught up with the servers. */
export interface Observation {
  readonly answers: Answers
  /** Includes the drained instances whose applications have stopped. */
  readonly conditions: ReadonlyMap<Instance, Condition>
  /** The percentage that the split of `web` gives its canary. */
  readonly share: number
}

export interface Change {
  readonly step: Step
  readonly before: Observation
  /** The instances that died between `before` and the command. */
  readonly victims: readonly Instance[]
  readonly after: Observation
}

export interface Harm {
  readonly caller: Caller
  readonly loss: 'working address' | 'fail-open address' | 'stable share' | 'canary share'
  /** False if the death of the victims may have done this harm without the change. */
  readonly isCertain: boolean
  readonly exception: string | undefined
}

/** What a caller gets. A higher grade is better. */
const GRADES = { nothing: 0, failsOpen: 1, works: 2 } as const

export function listHarms(change: Change): readonly Harm[] {
  const { step, before, victims, after } = change
  const deaths = victims.map((it) => [it, 'dead'] as const)
  const atCommand = { ...before, conditions: new Map([...before.conditions, ...deaths]) }
  const callers = [...before.answers.keys()].filter(({ service }) =>
    step.services.includes(service),
  )
  return callers.flatMap((caller) => {
    const isAlreadyLost = grade(caller, atCommand) < grade(caller, before)
    const certain = isAlreadyLost ? [] : listLosses(caller, atCommand, after)
    const losses = new Set([...certain, ...listLosses(caller, before, after)])
    return Array.from(losses, (loss) => {
      const exception = findException(caller, loss, change)
      return { caller, loss, isCertain: certain.includes(loss), exception }
    })
  })
}

function listLosses(caller: Caller, before: Observation, after: Observation): Harm['loss'][] {
  const gradeBefore = grade(caller, before)
  if (grade(caller, after) < gradeBefore)
    return [gradeBefore === GRADES.works ? 'working address' : 'fail-open address']
  const hasSplit = caller.service === 'web' && caller.kind === 'main name'
  if (!hasSplit || gradeBefore < GRADES.works) return []
  return (['v1', 'v2'] as const)
    .filter(
      (version) => unservedShare(version, caller, after) > unservedShare(version, caller, before),
    )
    .map((version) => (shareOf(version, after) > 50 ? 'stable share' : 'canary share'))
}

function grade(caller: Caller, observation: Observation): number {
  if (listWorking(caller, observation).length > 0) return GRADES.works
  return observation.answers.get(caller)?.length ? GRADES.failsOpen : GRADES.nothing
}

function listAnswered(caller: Caller, { answers, conditions }: Observation): readonly Instance[] {
  const hosts = answers.get(caller) ?? []
  return [...conditions.keys()].filter(
    (it) => it.service === caller.service && hosts.includes(it.host),
  )
}

function listWorking(caller: Caller, observation: Observation): readonly Instance[] {
  return listAnswered(caller, observation).filter(
    (it) => observation.conditions.get(it) === 'passing',
  )
}

function versionOf({ job }: Instance): 'v1' | 'v2' {
  return job === 'canary' ? 'v2' : 'v1'
}

function shareOf(version: 'v1' | 'v2', { share }: Observation): number {
  return version === 'v2' ? share : 100 - share
}

function unservedShare(version: 'v1' | 'v2', caller: Caller, observation: Observation): number {
  const isServed = listWorking(caller, observation).some((it) => versionOf(it) === version)
  return isServed ? 0 : shareOf(version, observation)
}

/** Returns the exception that lets a change do this harm with a warning, if there is one. */
function findException(caller: Caller, loss: Harm['loss'], change: Change): string | undefined {
  const { verb, leaving } = change.step
  const isDrain = verb === 'instance drain' || verb === 'host drain'
  const isExtra = caller.kind === 'extra name' || caller.kind === 'unasked name'
  const exceptions = {
    'way out': verb === 'undrain' || verb === 'rollback',
    'named deletion': verb === 'service delete',
    'only instance': verb !== 'apply' && takesOnlyInstance(caller, change),
    switchover: verb === 'instance drain' && leaving[0]?.job === 'primary' && !isExtra,
    'no share': isExtra && takesOnlyInstancesWithoutShare(caller, change),
    'drained canary': isDrain && loss === 'canary share',
    'unasked name': caller.kind === 'unasked name' && (isDrain || loss === 'fail-open address'),
    'cluster or protocol': caller.kind === 'part',
  }
  return Object.entries(exceptions).find(([, applies]) => applies)?.[0]
}

function takesOnlyInstance({ service }: Caller, { step, before }: Change): boolean {
  const instances = [...before.conditions.keys()].filter((it) => it.service === service)
  return instances.length === 1 && instances.every((it) => step.leaving.includes(it))
}

/** An instance with 0% that the main name returns as the last resort has a share after all. */
function takesOnlyInstancesWithoutShare({ service }: Caller, { step, before }: Change): boolean {
  const leaving = step.leaving.filter((it) => it.service === service)
  const main = before.answers.keys().find((it) => it.service === service && it.kind === 'main name')
  if (service !== 'web' || leaving.length === 0 || main === undefined) return false
  const answered = listAnswered(main, before)
  return leaving.every((it) => shareOf(versionOf(it), before) === 0 && !answered.includes(it))
}

/**
 * Returns true if a release takes traffic from a working server, and has an instance to wait for:
 * one that has never passed, or one that has just died. The guard may refuse such a release even
 * if every caller keeps an address. The judge of releases tests that in detail.
 */
export function hasReasonToWait({ step, before, victims, after }: Change): boolean {
  if (step.verb !== 'apply' || !movesTraffic(step, before)) return false
  const isNew = (it: Instance): boolean => step.services.includes(it.service) && !it.hasPassed
  return victims.length > 0 || after.conditions.keys().some(isNew)
}

/**
 * Returns true if a file lists a new canary that fails, while no stable instance works. The guard
 * judges a file as if its new instances passed, and the canary would then displace the standby and
 * get all the traffic. The judge cannot see that harm, because this canary does not pass.
 */
export function mayHarmLater({ step, after }: Change): boolean {
  if (step.verb !== 'apply' || !step.services.includes('web')) return false
  const instances = [...after.conditions.keys()]
  const working = after.answers.keys().flatMap((caller) => listWorking(caller, after))
  const hasNewCanary = instances.some(({ job, hasPassed }) => job === 'canary' && !hasPassed)
  return hasNewCanary && !working.some(({ job }) => job === 'stable')
}

/**
 * Returns true if a step takes a working server from some caller. It may remove that server, or add
 * a regular instance to a name that has fallen back to its standby.
 */
export function movesTraffic({ leaving, successor }: Step, before: Observation): boolean {
  return before.answers.keys().some((caller) => {
    const gainsInstance = caller.kind === 'main name' && caller.service === successor?.service
    const isDisplaced = ({ job }: Instance): boolean => gainsInstance && job === 'standby'
    return listWorking(caller, before).some((it) => leaving.includes(it) || isDisplaced(it))
  })
}
