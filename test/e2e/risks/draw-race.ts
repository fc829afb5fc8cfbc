/**
 * Draws commands that run at the same time, and says which results are right for them. A result is
 * right if the commands would have it when they ran one after the other, in any order.
 *
 * Each race has its own three names: a service `main` with two or three instances, a service
 * `spare` with one, and an alias of `main`. The model of these names uses none of Cairn's code.
 */
import { SeededRng } from '../../../src/kernel/rng.ts'

interface Instance {
  readonly host: string
  readonly version: string
  /** True once it is drained or disabled, or has no weight. */
  readonly isOut: boolean
}

interface State {
  readonly instances: readonly Instance[]
  /** The version that the route of `main` selects, if there is a route. */
  readonly routed: string | undefined
  readonly hasSpare: boolean
  readonly aliasTarget: 'main' | 'spare'
}

export interface Step {
  readonly argv: readonly string[]
  /** The text of the service file whose path follows `argv`. */
  readonly file?: string
  /** Any number, from which the member follows that gets the command. */
  readonly member: number
  readonly apply: (before: State) => State
  /** Returns the names that the command may break, because its arguments ask for that. */
  readonly listExcused?: (before: State) => readonly (keyof Answers)[]
}

export interface Race {
  readonly seed: number
  readonly names: Readonly<Record<keyof Answers, string>>
  readonly start: State
  readonly spareHost: string
  readonly steps: readonly Step[]
  /** A kill comes this long after the first command has sent its first request other than GET. */
  readonly killAfterMs: number
}

/** The sorted addresses of each name. */
export type Answers = Readonly<Record<'main' | 'spare' | 'alias', readonly string[]>>

/** A command that was killed, or has lost its server, may have made its change or not. */
export type Outcome = 'made' | 'refused' | 'unknown'

/** A change takes a few milliseconds on an idle host, and longer on a busy one. */
const KILL_DELAYS_MS = [0, 1, 2, 4, 8, 16, 32]

export function drawRace(seed: number): Race {
  const rng = new SeededRng(seed)
  const pick = <Item>(items: readonly Item[]): Item => items[rng.u32() % items.length] as Item
  const hostOf = (n: number): string => `127.${2 + ((seed >> 8) % 250)}.${seed % 256}.${n}`
  const [main, spare] = [`main${seed}`, `spare${seed}`]
  const names = { main: `${main}.nacos`, spare: `${spare}.nacos`, alias: `alias${seed}.example` }
  const versions = pick([
    ['1', '2'],
    ['1', '2'],
    ['1', '2', pick(['1', '2'])],
  ])
  const instances = versions.map((version, i) => ({ host: hostOf(i + 1), version, isOut: false }))

  const takeOuts = instances.map(({ host }) => pick(listTakeOuts(main, host)))
  const route = pick(listRouteChanges(main))
  const repoint: Action = {
    argv: ['record', 'set', names.alias, 'CNAME', names.spare],
    apply: (before) => ({ ...before, aliasTarget: 'spare' }),
  }
  const deleteSpare: Action = {
    argv: ['service', 'delete', spare, '--yes'],
    apply: (before) => ({ ...before, hasSpare: false }),
    listExcused: () => ['spare'],
  }
  const actions = pick([
    takeOuts,
    takeOuts,
    // These two are harmless together if there is a third instance.
    takeOuts.slice(0, 2),
    [route, ...takeOuts.slice(1)],
    [repoint, deleteSpare],
    [pick(takeOuts), pick([route, repoint]), deleteSpare],
  ])
  const shared = pick([undefined, undefined, rng.u32()])
  const steps = Array.from(actions, (action) => ({ ...action, member: shared ?? rng.u32() }))
  return {
    seed,
    names,
    start: { instances, routed: undefined, hasSpare: true, aliasTarget: 'main' },
    spareHost: hostOf(9),
    steps: pick([steps, steps.toReversed()]),
    killAfterMs: pick(KILL_DELAYS_MS),
  }
}

type Action = Omit<Step, 'member'>

/** Returns the commands that take one instance out of service. Port 0 is never checked. */
function listTakeOuts(service: string, host: string): readonly Action[] {
  const target = [service, `${host}:0`]
  const listExcused = listNamesOfOnlyInstance
  const disable = (before: State): State => {
    const instances = before.instances.map((it) => (it.host === host ? { ...it, isOut: true } : it))
    return { ...before, instances }
  }
  const remove = (before: State): State => {
    return { ...before, instances: before.instances.filter((it) => it.host !== host) }
  }
  return [
    { argv: ['host', 'drain', host], apply: disable, listExcused },
    { argv: ['instance', 'drain', ...target], apply: disable, listExcused },
    { argv: ['instance', 'set', ...target, '--enabled=false'], apply: disable, listExcused },
    { argv: ['instance', 'set', ...target, '--weight=0'], apply: disable, listExcused },
    { argv: ['instance', 'delete', ...target], apply: remove, listExcused },
  ]
}

/** There is no other way to maintain a service's only instance than to break its names. */
function listNamesOfOnlyInstance({ instances, aliasTarget }: State): readonly (keyof Answers)[] {
  if (instances.length > 1) return []
  return aliasTarget === 'main' ? ['main', 'alias'] : ['main']
}

function routeToSecondVersion(before: State): State {
  return { ...before, routed: '2' }
}

function listRouteChanges(service: string): readonly Action[] {
  const apply = routeToSecondVersion
  return [
    { argv: ['service', 'set', service, 'route=v=2'], apply },
    { argv: ['apply', '--timeout=0'], file: `[service.${service}]\nroute = "v=2"\n`, apply },
  ]
}

export function answersOf({ spareHost }: Race, state: State): Answers {
  const main = state.instances
    .filter(({ version, isOut }) => !isOut && (state.routed ?? version) === version)
    .map(({ host }) => host)
  const services = { main, spare: state.hasSpare ? [spareHost] : [] }
  return { ...services, alias: services[state.aliasTarget] }
}

/**
 * Returns the final answers of each order in which the commands would have these outcomes. With
 * `isStrict`, as under `--safe`, no command may break a name.
 */
export function listRightAnswers(
  race: Race,
  outcomes: readonly Outcome[],
  isStrict: boolean,
): readonly Answers[] {
  const isRefused = (step: Step, state: State): boolean => {
    const [before, after] = [answersOf(race, state), answersOf(race, step.apply(state))]
    const excused = isStrict ? [] : (step.listExcused?.(state) ?? [])
    return (['main', 'spare', 'alias'] as const).some(
      (name) => before[name].length > 0 && after[name].length === 0 && !excused.includes(name),
    )
  }
  const explore = (state: State, left: readonly Step[]): readonly Answers[] => {
    if (left.length === 0) return [answersOf(race, state)]
    return left.flatMap((step, i) => {
      const outcome = outcomes[race.steps.indexOf(step)]
      const mustRefuse = isRefused(step, state)
      const mayBeMade = outcome !== 'refused' && !mustRefuse
      const mayDoNothing = outcome === 'unknown' || (outcome === 'refused' && mustRefuse)
      const states = [...(mayBeMade ? [step.apply(state)] : []), ...(mayDoNothing ? [state] : [])]
      return states.flatMap((next) => explore(next, left.toSpliced(i, 1)))
    })
  }
  return explore(race.start, race.steps)
}
