/**
 * Draws a release from a seed: a service, a change of its file, what the instances do meanwhile,
 * and what disturbs the command. The verdict `isGood` follows only from which servers work, and
 * uses none of Cairn's rules.
 */
import { SeededRng } from '../../../src/kernel/rng.ts'

export const CHANGES = [
  'replace all',
  'replace one',
  'replace all with the check',
  'scale in',
  'flip',
  'revert',
  'move to a new colour',
  'change the check',
  'mistype the check',
  'scale out',
  'replace a dead one',
  'replace all while failing open',
] as const

type Change = (typeof CHANGES)[number]

/**
 * What the *incoming* instances do, which are those that the change gives traffic to.
 *
 * - `start slowly`: they are down when the command begins.
 * - `register late`: they are in no file, and register themselves after the command has begun.
 * - `slip now and then`: they fail a check now and then, but never two in a row.
 * - `pass now and then`: they pass a check now and then, but never two in a row.
 * - `pass once`: they fail every check after their first.
 * - `fail like the old ones`: they serve their clients, but the check is wrong for them too.
 * - `hang`: they never respond to a check. The file then has many services that all get them.
 */
type Fate =
  | 'run'
  | 'start slowly'
  | 'register late'
  | 'slip now and then'
  | 'are all dead'
  | 'lose one'
  | 'pass now and then'
  | 'pass once'
  | 'fail like the old ones'
  | 'hang'

const ANY_FATES = ['run', 'start slowly', 'slip now and then', 'are all dead', 'lose one'] as const
const NEW_FATES = [...ANY_FATES, 'start slowly', 'pass now and then', 'pass once'] as const

/** Instances that already serve do not start slowly: a client would notice whatever Cairn does. */
const FATES: Readonly<Record<Change, readonly Fate[]>> = {
  'replace all': [...NEW_FATES, 'hang'],
  'replace one': NEW_FATES,
  'replace all with the check': NEW_FATES,
  'scale in': ['run', 'slip now and then', 'are all dead', 'lose one'],
  flip: [...ANY_FATES, 'run', 'register late', 'register late'],
  revert: ANY_FATES,
  'move to a new colour': [...NEW_FATES, 'run', 'run'],
  'change the check': ['run', 'slip now and then'],
  'mistype the check': ['run'],
  'scale out': ['run', 'are all dead'],
  'replace a dead one': ['run', 'are all dead'],
  'replace all while failing open': ['run', 'fail like the old ones', 'fail like the old ones'],
}

/** These changes take no traffic from an instance that passes its check. */
const CHANGES_WITHOUT_WAIT: ReadonlySet<Change> = new Set([
  'scale out',
  'replace a dead one',
  'replace all while failing open',
])

/**
 * - `repeated at once`: two pipelines apply the same file at the same time.
 * - `overtaken`: while the release waits, a newer one replaces the same instances with others.
 * - `reverted`: while the release waits, the earlier file is applied again, which writes nothing.
 * - `bystanders`: while the release waits, its owner checks the earlier file with `--dry-run`, and
 *   applies another service. Neither may end the release.
 * - `two commits`: one command adds the new instances, and a second one removes the old ones.
 */
type Disturbance =
  | 'none'
  | 'command killed'
  | 'server killed'
  | 'repeated at once'
  | 'overtaken'
  | 'reverted'
  | 'bystanders'
  | 'two commits'

/** The disturbances that happen while the release waits for its instances. */
export const MEANWHILE: readonly Disturbance[] = ['overtaken', 'reverted', 'bystanders']

/** Each feature with its probability. */
const FEATURES = {
  standby: 0.4,
  fallback: 0.4,
  split: 0.4,
  /** The file selects the live colour by giving the other one the weight 0. */
  weights: 0.3,
  'extra name': 0.4,
  'self-registered': 0.4,
  'long interval': 0.4,
  /** A switch has more instances than one write of the store holds. */
  large: 0.2,
  /** One blue instance is dead. It has worked, unless the change is to replace it. */
  'dead neighbour': 0.3,
  /** Nacos clients get all instances, whatever the route selects. */
  'no Nacos routing': 0.3,
  /** The first of two commits is applied with `--wait`. */
  'awaited commit': 0.5,
} as const

type Feature = keyof typeof FEATURES
type Colour = 'blue' | 'green'

const NOT_WHILE_FAILING_OPEN: readonly Feature[] = [
  'large',
  'long interval',
  'self-registered',
  'dead neighbour',
  'no Nacos routing',
]

export interface Backend {
  readonly host: string
  readonly colour: Colour | 'none'
  /**
   * A `spare` is the fallback of the route. A `self-registered` instance is in no file. A `dead`
   * one is down before the release begins.
   */
  readonly kind: 'regular' | 'self-registered' | 'standby' | 'spare' | 'dead'
  /** The paths on which the server passes a check. */
  readonly paths: readonly string[]
}

/** One version of the service file, and the instances that register themselves. */
export interface Version {
  readonly backends: readonly Backend[]
  readonly live: Colour
  readonly checkPath: string
}

export interface Release {
  readonly seed: number
  readonly change: Change
  readonly fate: Fate
  readonly disturbance: Disturbance
  readonly features: ReadonlySet<Feature>
  /** The versions that are applied before the judged one, while all their servers run. */
  readonly history: readonly Version[]
  readonly before: Version
  readonly after: Version
  /** The version that has both the old and the new instances, as the first of two commits does. */
  readonly halfway: Version
  /** The version of the release that overtakes or reverts this one, if one does. */
  readonly newer: Version | undefined
  readonly incoming: readonly Backend[]
  /** The servers that are down when the command begins. */
  readonly stopped: readonly Backend[]
  /** If false, they die just before the command, so that Cairn still takes them for healthy. */
  readonly areLongStopped: boolean
  /** False if the change takes no traffic from a working instance, and so waits for nothing. */
  readonly mayWait: boolean
  readonly isGood: boolean
  /** The time from the command's first request to a kill, unless it switches earlier. */
  readonly killAfterMs: number
  /** Any numbers, from which the members follow that get the first and the second command. */
  readonly members: readonly [number, number]
}

const PATHS = ['/ok', '/ready']
/** One write holds 50 instances, so a switch in the order of the file would empty the name. */
const LARGE = 50
/** The first rounds of trials, and for the longest delay the switch, fall into these times. */
const KILL_DELAYS_MS = [5, 50, 500, 1_200, 2_050, 3_500, 3_500]

export function drawRelease(seed: number): Release {
  const rng = new SeededRng(seed)
  const pick = <Item>(items: readonly Item[]): Item => items[rng.u32() % items.length] as Item
  // Consecutive seeds go through all changes, so that even a short run has each of them.
  const change = CHANGES[seed % CHANGES.length] ?? 'flip'
  const fate = pick(FATES[change])
  const disturbance = pick(listDisturbances(change, fate))
  const features = drawFeatures(rng, { change, fate, disturbance })

  let count = 0
  const create = (colour: Backend['colour'], kind: Backend['kind'], paths = PATHS): Backend => {
    return { host: `127.${2 + ((seed >> 8) % 250)}.${seed % 256}.${++count}`, colour, kind, paths }
  }
  const createMany = (length: number, ...what: Parameters<typeof create>): readonly Backend[] =>
    Array.from({ length }, () => create(...what))
  const size = features.has('large') ? LARGE : 2
  const kinds = (['self-registered', 'standby'] as const).filter((kind) => features.has(kind))
  const isGreenNew = fate === 'register late' || change === 'move to a new colour'
  const colours = isGreenNew ? (['blue'] as const) : (['blue', 'green'] as const)
  const backends = colours.flatMap((colour) =>
    createMany(size, colour, 'regular').concat(kinds.map((kind) => create(colour, kind))),
  )
  if (features.has('fallback')) backends.push(create('none', 'spare'))
  if (features.has('dead neighbour')) backends.push(create('blue', 'dead'))
  const first: Version = { backends, live: 'blue', checkPath: '/ok' }
  const before: Version = change === 'revert' ? { ...first, live: 'green' } : first
  const createNew: CreateNew = (length, paths, colour = 'blue') =>
    createMany(length, colour, 'regular', paths)
  const changed = applyChange(change, before, createNew)
  const late = fate === 'register late' ? createMany(2, 'green', 'self-registered') : []
  const after = { ...changed, backends: [...changed.backends, ...late] }

  const added = after.backends.filter((backend) => !backends.includes(backend))
  const incoming = added.length > 0 ? added : listServing(after)
  const stopped = listStopped(fate, incoming)
  const mayWait = !CHANGES_WITHOUT_WAIT.has(change)
  const overtaking = replace(before, listBlue(before), createNew(2, PATHS))
  const broken = listBroken(fate, incoming)
  // One dead instance must not block the way back to a colour, but a new one has to work.
  const hasEnough = added.length > 0 ? broken.length === 0 : broken.length < incoming.length
  return {
    seed,
    change,
    fate,
    disturbance,
    features,
    history: before === first ? [first] : [first, before],
    before,
    after,
    halfway: replace(before, [], added),
    newer:
      disturbance === 'reverted' ? before : disturbance === 'overtaken' ? overtaking : undefined,
    incoming,
    stopped,
    areLongStopped: added.length === 0 && stopped.length > 0 && rng.f64() < 0.4,
    mayWait,
    isGood: !mayWait || (hasEnough && change !== 'mistype the check'),
    killAfterMs: pick(KILL_DELAYS_MS),
    members: [rng.u32(), rng.u32()],
  }
}

function listDisturbances(change: Change, fate: Fate): readonly Disturbance[] {
  if (fate === 'hang') return ['none']
  if (change === 'replace all while failing open') return ['none', 'none', 'repeated at once']
  const usual = ['none', 'none', 'none', 'command killed', 'server killed'] as const
  // Two commands would each see only some of an instance's checks, and so no pattern in them.
  if (/now and then|once/.test(fate)) return usual
  const waits = fate === 'start slowly' && change !== 'revert'
  // The first commit keeps the check and the route, so only these changes give traffic to the
  // instances that it adds.
  const isSplittable = change === 'replace all' || change === 'replace one'
  return [
    ...usual,
    'repeated at once',
    ...(waits ? [...MEANWHILE, ...MEANWHILE, 'reverted' as const] : []),
    ...Array.from({ length: isSplittable ? 6 : 0 }, () => 'two commits' as const),
  ]
}

function drawFeatures(
  rng: SeededRng,
  { change, fate, disturbance }: Pick<Release, 'change' | 'fate' | 'disturbance'>,
): ReadonlySet<Feature> {
  const drawn = Object.entries(FEATURES).filter(([, probability]) => rng.f64() < probability)
  const features = new Set(drawn.map(([feature]) => feature as Feature))
  if (change === 'replace a dead one') features.add('dead neighbour')
  if (fate === 'hang') features.delete('large')
  if (disturbance !== 'two commits') features.delete('awaited commit')
  // The checks must notice the failures soon, and the release must replace all that clients get.
  if (change === 'replace all while failing open')
    for (const other of NOT_WHILE_FAILING_OPEN) features.delete(other)
  // A file has no say in the weight of an instance that registers itself.
  if (fate === 'register late') features.delete('weights')
  if (features.has('weights'))
    for (const other of ['split', 'extra name', 'self-registered'] as const) features.delete(other)
  // A server that is killed forgets ephemeral instances, and the judge's send no heartbeats.
  if (disturbance === 'server killed') features.delete('self-registered')
  // Checks of so many instances in every second would take most of the judge's CPU time.
  if (features.has('large') || fate === 'hang') features.add('long interval')
  // Only without scheduled checks does the judge see from the checks that a release is waiting.
  if (MEANWHILE.includes(disturbance)) features.add('long interval')
  return features
}

function listStopped(fate: Fate, incoming: readonly Backend[]): readonly Backend[] {
  if (fate === 'lose one') return incoming.slice(0, 1)
  return ['start slowly', 'register late', 'are all dead'].includes(fate) ? incoming : []
}

/** Returns the incoming instances that will never work. */
function listBroken(fate: Fate, incoming: readonly Backend[]): readonly Backend[] {
  if (fate === 'lose one') return incoming.slice(0, 1)
  return ['are all dead', 'pass now and then', 'pass once', 'hang'].includes(fate) ? incoming : []
}

type CreateNew = (count: number, paths: string[], colour?: Colour) => readonly Backend[]

function applyChange(change: Change, before: Version, createNew: CreateNew): Version {
  const blue = listBlue(before)
  switch (change) {
    case 'replace all':
    case 'replace all while failing open':
      return replace(before, blue, createNew(blue.length, PATHS))
    case 'replace one':
      return replace(before, blue.slice(-1), createNew(1, PATHS))
    case 'replace all with the check':
      // The new build fails the old check.
      return { ...replace(before, blue, createNew(blue.length, ['/ready'])), checkPath: '/ready' }
    case 'scale in':
      return replace(before, blue.slice(1), [])
    case 'scale out':
      return replace(before, [], createNew(blue.length, PATHS))
    case 'replace a dead one': {
      const dead = before.backends.filter(({ kind }) => kind === 'dead')
      return replace(before, dead, createNew(1, PATHS))
    }
    case 'flip':
      return { ...before, live: 'green' }
    case 'move to a new colour':
      return { ...replace(before, blue, createNew(blue.length, PATHS, 'green')), live: 'green' }
    case 'revert':
      return { ...before, live: 'blue' }
    case 'change the check':
      return { ...before, checkPath: '/ready' }
    default:
      return { ...before, checkPath: '/raedy' }
  }
}

function listBlue({ backends }: Version): readonly Backend[] {
  return backends.filter(({ colour, kind }) => colour === 'blue' && kind === 'regular')
}

function replace(before: Version, removed: readonly Backend[], added: readonly Backend[]): Version {
  const kept = before.backends.filter((backend) => !removed.includes(backend))
  return { ...before, backends: [...kept, ...added] }
}

/** Returns the servers to which the author of a version means to send the requests. */
export function listServing({ backends, live }: Version): readonly Backend[] {
  return backends.filter(
    ({ colour, kind }) => colour === live && kind !== 'standby' && kind !== 'dead',
  )
}

export function hostsOf(backends: readonly Backend[]): readonly string[] {
  return backends.map(({ host }) => host)
}

export function describeRelease(release: Release): string {
  const { seed, change, fate, disturbance, features, areLongStopped } = release
  const instances = `instances ${fate}${areLongStopped ? ' (stopped long before)' : ''}`
  const parts = [change, instances, disturbance === 'none' ? 'undisturbed' : disturbance]
  return `seed ${seed}: ${parts.join(', ')}, with ${[...features].join(', ') || 'nothing else'}`
}
