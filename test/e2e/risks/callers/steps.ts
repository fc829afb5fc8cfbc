/**
 * The changes that the judge of callers draws. A round opens with two of `OPENINGS`, and goes on
 * with any of `MOVES`. A move returns undefined if the layout has nothing that it applies to.
 */
import type { Instance, Job, Layout, Service } from './layout.ts'

export type Ports = Readonly<Record<Service, number>>

type Verb =
  | 'instance drain'
  | 'host drain'
  | 'disable'
  | 'instance delete'
  | 'undrain'
  | 'rollback'
  | 'promote'
  | 'flip'
  | 'service delete'
  | 'apply'

export interface Step {
  readonly verb: Verb
  /** The command. The judge adds the service file to that of `apply`. */
  readonly argv: readonly string[]
  /** The services whose answers the command may change. */
  readonly services: readonly Service[]
  /** The instances that the command takes out of traffic. */
  readonly leaving: readonly Instance[]
  /** The instance that the command adds. */
  readonly successor?: Instance
  /** Makes the same change in the layout. */
  readonly record: () => void
}

export type Move = (layout: Layout, ports: Ports) => Step | undefined
type InstanceMove = (layout: Layout, instance: Instance, ports: Ports) => Step

const CHECKED_JOBS: readonly Job[] = [
  'stable',
  'stable',
  'canary',
  'standby',
  'idle',
  'plain',
  'plain',
]

/** Makes one of `moves` on an instance with one of `jobs`, if possible on one that is not drained. */
function onInstance(jobs: readonly Job[], ...moves: readonly InstanceMove[]): Move {
  return (layout, ports) => {
    const job = layout.pick(jobs)
    const all = layout.instances.filter((it) => it.job === job && it.isRegistered)
    const drained = new Set(layout.drains.flatMap(({ instances }) => instances))
    const others = all.filter((it) => !drained.has(it))
    if (all.length === 0) return undefined
    return layout.pick(moves)(layout, layout.pick(others.length > 0 ? others : all), ports)
  }
}

function wordsFor(layout: Layout, { service, host }: Instance, ports: Ports): readonly string[] {
  return [layout.nameOf(service), `${host}:${ports[service]}`]
}

function drain(
  layout: Layout,
  subject: 'instance' | 'host',
  words: readonly string[],
  leaving: readonly Instance[],
): Step {
  const undo = [subject, 'undrain', ...words]
  const others = layout.drains.filter((it) => it.undo.join() !== undo.join())
  return {
    verb: `${subject} drain`,
    argv: [subject, 'drain', ...words],
    services: leaving.map(({ service }) => service),
    leaving,
    record: () => (layout.drains = [...others, { instances: leaving, undo }]),
  }
}

const drainInstance: InstanceMove = (layout, instance, ports) =>
  drain(layout, 'instance', wordsFor(layout, instance, ports), [instance])

const drainHost: InstanceMove = (layout, { host }) => {
  const onHost = layout.instances.filter((it) => it.host === host)
  return drain(layout, 'host', [host], onHost)
}

const disable: InstanceMove = (layout, instance, ports) => ({
  verb: 'disable',
  argv: ['instance', 'set', ...wordsFor(layout, instance, ports), '--enabled=false'],
  services: [instance.service],
  leaving: [instance],
  record: () => undefined,
})

/** Removes instances from the layout, and the drains that end with them. */
function remove(layout: Layout, removed: readonly Instance[]): void {
  layout.instances = layout.instances.filter((it) => !removed.includes(it))
  layout.drains = layout.drains.filter(({ instances }) =>
    instances.some((it) => layout.instances.includes(it)),
  )
}

const deleteInstance: InstanceMove = (layout, instance, ports) => ({
  verb: 'instance delete',
  argv: ['instance', 'delete', ...wordsFor(layout, instance, ports)],
  services: [instance.service],
  leaving: [instance],
  record: () => remove(layout, [instance]),
})

/** A file cannot remove an instance that has registered itself, so a command does that. */
const deleteLine: InstanceMove = (layout, instance, ports) => {
  const step = deleteInstance(layout, instance, ports)
  return instance.isEphemeral ? step : { ...step, verb: 'apply', argv: ['apply'] }
}

const replaceLine: InstanceMove = (layout, instance, ports) => {
  const step = deleteLine(layout, instance, ports)
  if (instance.isEphemeral) return step
  const condition = layout.pick(['passing', 'passing', 'failing', 'dead'] as const)
  const successor = { ...instance, host: layout.createHost(), condition, hasPassed: false }
  const record = (): void => {
    step.record()
    layout.instances = [...layout.instances, successor]
  }
  return { ...step, successor, record }
}

/** Ends a drain whose applications all run. */
const undrain: Move = (layout) => {
  const ready = layout.drains.filter(({ instances }) => instances.every((it) => it.isRegistered))
  if (ready.length === 0) return undefined
  const ended = layout.pick(ready)
  return {
    verb: 'undrain',
    argv: ended.undo,
    services: ended.instances.map(({ service }) => service),
    leaving: [],
    record: () => (layout.drains = layout.drains.filter((it) => it !== ended)),
  }
}

function endCanary(verb: 'rollback' | 'promote'): Move {
  return (layout) => ({
    verb,
    argv: ['canary', verb, layout.nameOf('web')],
    services: ['web'],
    leaving: [],
    record: () => undefined,
  })
}

const flip: Move = (layout) => {
  const live = layout.live === 'blue' ? 'green' : 'blue'
  return {
    verb: 'flip',
    argv: ['service', 'set', layout.nameOf('web'), `route=colour=${live}`],
    services: ['web'],
    leaving: [],
    record: () => (layout.live = live),
  }
}

/** Removes `wiki` with a command that names it, or by pruning it. */
function removeWiki(verb: 'service delete' | 'apply'): Move {
  return (layout) => {
    const leaving = layout.instancesOf('wiki')
    if (!layout.services.includes('wiki') || leaving.some((it) => it.isEphemeral)) return undefined
    const record = (): void => {
      remove(layout, leaving)
      layout.services = layout.services.filter((it) => it !== 'wiki')
    }
    const argv = verb === 'apply' ? ['apply'] : ['service', 'delete', layout.nameOf('wiki')]
    return { verb, argv, services: ['wiki'], leaving, record }
  }
}

/**
 * The changes for which the guard has an exception, and the drains that must not profit from an
 * earlier exception: those of a replica, a stable instance and the second instance of `wiki`.
 */
const OPENINGS: Readonly<Record<string, Move>> = {
  'drain the primary': onInstance(['primary'], drainInstance),
  'drain a replica': onInstance(['replica'], drainInstance, drainHost),
  'drain the canary': onInstance(['canary'], drainInstance, drainHost),
  'drain the standby': onInstance(['standby'], drainInstance, drainHost),
  'drain the idle colour': onInstance(['idle'], drainInstance, drainHost),
  'drain a stable instance': onInstance(['stable'], drainInstance, drainHost),
  'drain an instance of wiki': onInstance(['plain'], drainInstance, drainHost),
  'remove an instance of wiki': onInstance(['plain'], disable, deleteInstance),
  'remove the canary': onInstance(['canary'], disable, deleteInstance, deleteLine),
  'roll back': endCanary('rollback'),
  undrain,
  'delete wiki': removeWiki('service delete'),
}

/** A move that is listed twice is drawn twice as often. */
export const MOVES: readonly Move[] = [
  ...Object.values(OPENINGS),
  undrain,
  undrain,
  endCanary('promote'),
  endCanary('promote'),
  flip,
  removeWiki('apply'),
  onInstance(['primary'], drainHost),
  onInstance(['replica'], disable, deleteInstance),
  onInstance(CHECKED_JOBS, drainInstance, drainHost),
  onInstance(CHECKED_JOBS, disable, deleteInstance, deleteLine),
  onInstance(CHECKED_JOBS, replaceLine),
  onInstance(CHECKED_JOBS, replaceLine),
  onInstance(['plain'], replaceLine),
]

/** Returns the openings of a round. Consecutive seeds go through every pair, in both orders. */
export function openingsOf(seed: number): readonly Move[] {
  const all = Object.values(OPENINGS)
  const second = seed + Math.floor(seed / all.length)
  return [seed, second].flatMap((index) => all[index % all.length] ?? [])
}
