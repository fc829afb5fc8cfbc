// The hosts and services of a run, and the settings that its seed draws.
// Schedules and histories identify a host by its IPv4 address, even in a site that uses IPv6.
import { SimRandom } from '../sim/random.ts'

export const MEMBERS = {
  a: '10.0.0.1',
  b: '10.0.0.2',
  c: '10.0.0.3',
  d: '10.0.0.4',
  e: '10.0.0.5',
  w: '10.0.0.9',
} as const
export type MemberName = keyof typeof MEMBERS
export const WITNESS = 'w'
/** The member that runs the previous release, if the site has that feature. */
export const OLD_MEMBER = 'a'
export const FLOATING_ADDRESS = '10.0.0.10'
export const CLIENT_ADDRESS = '10.0.0.100'

/** The regular hosts of each service in `WEB_SERVICES`. They pass an HTTP check. */
export const WEB_HOSTS: readonly string[] = ['10.0.0.21', '10.0.0.22', '10.0.0.23']
export const STANDBY = '10.0.0.31'
/** There are several, so that different members run their checks. */
export const WEB_SERVICES: readonly string[] = ['shop', 'blog', 'wiki', 'mail', 'chat', 'docs']

/** The Redis servers of `DATABASE_SERVICE`. The first begins as the primary. */
export const DATABASE_HOSTS = ['10.0.0.41', '10.0.0.42'] as const
export const DATABASE_SERVICE = 'db'
export const CHECKED_HOSTS: readonly string[] = [...WEB_HOSTS, STANDBY, ...DATABASE_HOSTS]
export const CHECKED_SERVICES: readonly string[] = [...WEB_SERVICES, DATABASE_SERVICE]

/** A service without checks, whose persistent instances an operator adds and removes. */
export const STATIC_SERVICE = 'static'
/** A service without checks, whose persistent instances serve as registers. */
export const REGISTER_SERVICE = 'registers'
/** A service that never exists. */
export const UNKNOWN_SERVICE = 'unknown'

/** The name server in the members' resolv.conf. */
export const RESOLVER = '10.0.0.53'
/** The Knot that follows a stored zone in a run with a rescue. */
export const SECONDARY = '10.0.0.57'
/** A domain that `dns.forward` serves, and the domain in `dns.forward_zones`. */
export const OUTSIDE_DOMAIN = 'example.com'
export const FORWARDED_DOMAIN = 'vpn.example.net'
export const UPSTREAMS: Readonly<Record<string, readonly string[]>> = {
  [OUTSIDE_DOMAIN]: ['10.0.0.54', '10.0.0.55'],
  [FORWARDED_DOMAIN]: ['10.0.0.56'],
}
/** The address of every name in those domains. */
export const OUTSIDE_ADDRESS = '192.0.2.1'
/** No name server responds for a name in this domain. */
export const DEAD_DOMAIN = 'example.org'

const SERVERS = {
  one: ['a'],
  three: ['a', 'b', 'c'],
  five: ['a', 'b', 'c', 'd', 'e'],
  witness: ['a', 'b'],
} as const
type Layout = keyof typeof SERVERS

export interface CheckTiming {
  readonly intervalMs: number
  readonly timeoutMs: number
}
type CheckKind = 'web' | 'database'
type Timing = 'default' | 'short' | 'long'

/** From docs/reference/health-checks.md. A web host's interval is random, and at most 7 s. */
const DEFAULT_TIMINGS = {
  web: { intervalMs: 7_000, timeoutMs: 500 },
  database: { intervalMs: 1_000, timeoutMs: 1_500 },
}
/** The options that the definitions of the services set. */
export const TIMINGS: Readonly<Record<Timing, Record<CheckKind, Partial<CheckTiming>>>> = {
  default: { web: {}, database: {} },
  short: { web: { intervalMs: 1_000, timeoutMs: 900 }, database: {} },
  long: { web: { intervalMs: 30_000, timeoutMs: 2_000 }, database: { timeoutMs: 5_000 } },
}

/** The probability of each feature. The README describes them. */
const FEATURES = {
  auth: 0.5,
  floating: 0.3,
  previous: 0.2,
  names: 0.5,
  ipv6: 0.25,
  drains: 0.4,
  forwarding: 0.5,
  writers: 0.5,
  applications: 0.5,
} as const
type Feature = keyof typeof FEATURES

export interface Site {
  readonly layout: Layout
  readonly timing: Timing
  readonly features: readonly Feature[]
}

export const SITE_WORDS: readonly string[] = [SERVERS, TIMINGS, FEATURES].flatMap(Object.keys)

/** Draws a site that has all of `words`. The word `no-FEATURE` excludes a feature. */
export function drawSite(seed: number, words: readonly string[] = []): Site {
  const random = new SimRandom(seed).fork('site')
  const choose = <T extends string>(choices: readonly T[]): T => {
    const drawn = random.pick(choices)
    return choices.find((choice) => words.includes(choice)) ?? drawn
  }
  const layouts = ['one', 'one', 'three', 'three', 'three', 'witness', 'witness', 'five'] as const
  const fitting = layouts.filter((each) => words.every((word) => allows(each, word)))
  const layout = choose(fitting)
  const timing = choose<Timing>(['default', 'default', 'short', 'long'])
  const features = (Object.keys(FEATURES) as Feature[]).filter((feature) => {
    const isWanted = random.coin(FEATURES[feature]) || words.includes(feature)
    return isWanted && allows(layout, feature) && !words.includes(`no-${feature}`)
  })
  const site = { layout, timing, features }
  const met = new Set([...wordsOf(site), ...Object.keys(FEATURES).map((name) => `no-${name}`)])
  const unmet = words.find((word) => !met.has(word))
  if (unmet === undefined) return site
  const advice = SITE_WORDS.some((word) => word === unmet)
    ? ` if it is ${layout} and ${timing}`
    : `; choose from ${SITE_WORDS.join()}, or a feature with no- before it`
  throw new Error(`the site cannot have "${unmet}"${advice}`)
}

function allows(layout: Layout, word: string): boolean {
  // Beside a witness, a surviving server of 0.5.0 acts as a minority.
  if (word === 'previous') return SERVERS[layout].length > 2
  return word !== 'floating' || layout !== 'one'
}

export function wordsOf({ layout, timing, features }: Site): readonly string[] {
  return [layout, timing, ...features]
}

export function uses({ features }: Site, feature: Feature): boolean {
  return features.includes(feature)
}

export function serversOf({ layout }: Site): readonly [MemberName, ...MemberName[]] {
  return SERVERS[layout]
}

/** Returns the servers and the witness. */
export function membersOf(site: Site): readonly MemberName[] {
  return site.layout === 'witness' ? [...serversOf(site), WITNESS] : serversOf(site)
}

export function timingOf({ timing }: Site, kind: CheckKind): CheckTiming {
  return { ...DEFAULT_TIMINGS[kind], ...TIMINGS[timing][kind] }
}

/** Returns the longest time that three checks take, which is the default of `rise` and `fall`. */
export function threeChecksMs(site: Site, kind: CheckKind): number {
  const { intervalMs, timeoutMs } = timingOf(site, kind)
  // Other members may repeat a check that has timed out.
  return 3 * (intervalMs + (kind === 'web' && site.layout !== 'one' ? 2 : 1) * timeoutMs)
}

/** Returns a host's address in the site's address family. */
export function addressOf(site: Site, host: string): string {
  return uses(site, 'ipv6') ? host.replace('10.0.0.', 'fd00::') : host
}

export function hostNameOf(host: string): string {
  return `${host.replace('10.0.0.', 'h')}.corp.example.net`
}

/** Returns the host behind an address, a host name, or an SRV target such as `10-1-0-7.nacos`. */
export function identifyHost(text: string): string {
  const number = /^(?:h|fd00[-:0]+)(\d+)/i.exec(text)?.[1]
  return number === undefined ? text.split(/[-.]/, 4).join('.') : `10.0.0.${number}`
}
