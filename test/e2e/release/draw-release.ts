/**
 * Draws a release from a seed: a service, a change of its file, and what the instances do
 * meanwhile. The verdict `isGood` follows only from which servers are alive, and uses none of
 * Cairn's rules.
 */
import { SeededRng } from '../../../src/kernel/rng.ts'

export const CHANGES = [
  'replace all',
  'replace one',
  'replace all with the check',
  'scale in',
  'flip',
  'revert',
  'change the check',
  'mistype the check',
] as const

/** What the instances do that the change gives traffic to. */
const FATES = ['run', 'start slowly', 'are all dead', 'lose one'] as const

const FEATURES = [
  'standby',
  'fallback',
  'split',
  'extra name',
  'self-registered',
  'long interval',
] as const

type Feature = (typeof FEATURES)[number]
type Colour = 'blue' | 'green'

export interface Backend {
  readonly host: string
  readonly colour: Colour | 'none'
  /** A `spare` is the fallback of the route. A `self-registered` instance is in no file. */
  readonly kind: 'regular' | 'self-registered' | 'standby' | 'spare'
  /** The paths on which the server passes a check. */
  readonly paths: readonly string[]
}

/** One version of the service file. */
export interface Version {
  readonly backends: readonly Backend[]
  readonly live: Colour
  readonly checkPath: string
}

export interface Release {
  readonly seed: number
  readonly change: (typeof CHANGES)[number]
  readonly fate: (typeof FATES)[number]
  readonly features: ReadonlySet<Feature>
  /** The versions that are applied before the judged one, while all their servers run. */
  readonly history: readonly Version[]
  readonly before: Version
  readonly after: Version
  /** The servers that are down when the command begins. */
  readonly stopped: readonly Backend[]
  /** If false, they die just before the command, so that Cairn still takes them for healthy. */
  readonly areLongStopped: boolean
  readonly isGood: boolean
}

const PATHS = ['/ok', '/ready']

/** `excluded` leaves a feature out of the draw. */
export function drawRelease(seed: number, excluded?: Feature): Release {
  const rng = new SeededRng(seed)
  const features = new Set(FEATURES.filter((feature) => rng.f64() < 0.4 && feature !== excluded))
  // Consecutive seeds go through all changes, so that even a short run has each of them.
  const change = CHANGES[seed % CHANGES.length] ?? 'flip'
  let count = 0
  const create = (colour: Backend['colour'], kind: Backend['kind'], paths = PATHS): Backend => {
    return { host: `127.${2 + ((seed >> 8) % 250)}.${seed % 256}.${++count}`, colour, kind, paths }
  }
  const kinds = (['self-registered', 'standby'] as const).filter((kind) => features.has(kind))
  const backends = (['blue', 'green'] as const).flatMap((colour) =>
    (['regular', 'regular', ...kinds] as const).map((kind) => create(colour, kind)),
  )
  if (features.has('fallback')) backends.push(create('none', 'spare'))
  const first: Version = { backends, live: 'blue', checkPath: '/ok' }
  const before: Version = change === 'revert' ? { ...first, live: 'green' } : first
  const after = applyChange(change, before, (paths) => create('blue', 'regular', paths))

  const added = after.backends.filter((backend) => !backends.includes(backend))
  const incoming = added.length > 0 ? added : listServing(after)
  const isCheckOnly = change === 'change the check' || change === 'mistype the check'
  let fate = isCheckOnly ? 'run' : (FATES[rng.u32() % FATES.length] ?? 'run')
  // These instances already serve, so a client would notice their restart whatever Cairn does.
  if (change === 'scale in' && fate === 'start slowly') fate = 'run'
  const stopped = fate === 'run' ? [] : incoming.slice(0, fate === 'lose one' ? 1 : undefined)

  const dead = fate === 'start slowly' ? [] : stopped
  const hasEnough = added.length > 0 ? dead.length === 0 : dead.length < incoming.length
  return {
    seed,
    change,
    fate,
    features,
    history: before === first ? [first] : [first, before],
    before,
    after,
    stopped,
    areLongStopped: added.length === 0 && stopped.length > 0 && rng.f64() < 0.4,
    isGood: hasEnough && change !== 'mistype the check',
  }
}

function applyChange(
  change: Release['change'],
  before: Version,
  createNew: (paths: string[]) => Backend,
): Version {
  const blue = before.backends.filter((it) => it.colour === 'blue' && it.kind === 'regular')
  const replace = (removed: readonly Backend[], added: readonly Backend[]): Version => {
    const kept = before.backends.filter((backend) => !removed.includes(backend))
    return { ...before, backends: [...kept, ...added] }
  }
  switch (change) {
    case 'replace all':
      return replace(blue, [createNew(PATHS), createNew(PATHS)])
    case 'replace one':
      return replace(blue.slice(1), [createNew(PATHS)])
    case 'replace all with the check':
      // The new build fails the old check.
      return {
        ...replace(blue, [createNew(['/ready']), createNew(['/ready'])]),
        checkPath: '/ready',
      }
    case 'scale in':
      return replace(blue.slice(1), [])
    case 'flip':
      return { ...before, live: 'green' }
    case 'revert':
      return { ...before, live: 'blue' }
    case 'change the check':
      return { ...before, checkPath: '/ready' }
    default:
      return { ...before, checkPath: '/raedy' }
  }
}

/** Returns the servers to which the author of a version means to send the requests. */
export function listServing({ backends, live }: Version): readonly Backend[] {
  return backends.filter(({ colour, kind }) => colour === live && kind !== 'standby')
}

export function listNames({ seed, features }: Release): readonly string[] {
  return [`shop${seed}.nacos`, ...(features.has('extra name') ? [`live${seed}.nacos`] : [])]
}

export function metadataOf({ colour, kind }: Backend): Readonly<Record<string, string>> {
  return { colour, tier: kind === 'spare' ? 'spare' : 'main' }
}

export function formatFile({ seed, features }: Release, version: Version, port: number): string {
  const { backends, live, checkPath } = version
  const instances = backends
    .filter(({ kind }) => kind !== 'self-registered')
    .map((backend) => {
      const { colour, tier } = metadataOf(backend)
      const metadata = `metadata = { colour = "${colour}", tier = "${tier}" }`
      return `{ address = "${backend.host}:${port}", standby = ${backend.kind === 'standby'}, ${metadata} }`
    })
  const route = (selector: string): string =>
    JSON.stringify([selector, ...(features.has('fallback') ? ['tier=spare'] : [])])
  const interval = features.has('long interval') ? '5m' : '1s'
  const lines = [
    `[service.shop${seed}]`,
    `check = { type = "http", path = "${checkPath}", interval = "${interval}", timeout = "3s" }`,
    `instances = [${instances.join(', ')}]`,
    `route = ${route(features.has('split') ? 'tier=main' : `colour=${live}`)}`,
    features.has('split') ? `split = { "colour=green" = ${live === 'green' ? 100 : 0} }` : '',
    features.has('extra name') ? `names.live${seed} = ${route(`colour=${live}`)}` : '',
  ]
  return `${lines.join('\n')}\n`
}

export function describeRelease(release: Release): string {
  const { seed, change, fate, features, areLongStopped } = release
  const instances = `instances ${fate}${areLongStopped ? ' (stopped long before)' : ''}`
  return `seed ${seed}: ${change}, ${instances}, with ${[...features].join(', ') || 'nothing else'}`
}
