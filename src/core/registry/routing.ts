import type { Metadata } from './instance.ts'
import { POLICY_KEYS, readPolicy } from './policy-keys.ts'
import type { ServiceSettings } from './state.ts'

export const ROUTE_KEY: string = POLICY_KEYS.route.key
export const SPLIT_KEY: string = POLICY_KEYS.split.key
export const FAIL_OPEN_KEY: string = POLICY_KEYS.fail_open.key
/** Prefix of the keys that declare extra names. The rest of the key is the DNS label. */
export const NAME_PREFIX = 'dns.name.'

/** Every change to a service compiles all of its names, so their number and size are limited. */
export const ROUTING_LIMITS = { names: 16, steps: 4, pairs: 8, parts: 8, bytes: 240 } as const

/** Pairs that must all match. An empty selector, written `*`, matches every instance. */
export type Selector = readonly (readonly [key: string, value: string])[]

export interface SplitPart {
  readonly selector: Selector
  readonly percent: number
}

/** Determines which instances answer for one DNS name. */
export interface Route {
  /** The first step with a healthy instance answers. Empty if the route is invalid. */
  readonly steps: readonly Selector[]
  /** Fixed shares of the chosen step's traffic. Only a service's own name has a split. */
  readonly split: readonly SplitPart[]
  /** True if the route selects by database role, so it must never fail open or be cached. */
  readonly isByRole: boolean
  /** True if the route comes from a remote registry, with the instances that a bridge imports. */
  readonly isImported?: true
}

export interface MetadataError {
  readonly key: string
  readonly message: string
}

/** The parsed routing metadata of a service. */
export interface Routing {
  /** The route of the service's own name. */
  readonly route: Route
  /** The routes of the extra names, by lower-case label. */
  readonly names: ReadonlyMap<string, Route>
  /** Overrides the server's `dns.fail_open`. */
  readonly failOpen: boolean | undefined
  readonly usesRoles: boolean
  /** The pairs of all selectors that refer to instance metadata. */
  readonly pairs: Selector
  readonly errors: readonly MetadataError[]
}

export const DEFAULT_ROUTE: Route = { steps: [[]], split: [], isByRole: false }

export const DEFAULT_ROUTING: Routing = {
  route: DEFAULT_ROUTE,
  names: new Map(),
  failOpen: undefined,
  usesRoles: false,
  pairs: [],
  errors: [],
}

const ROUTINGS = new WeakMap<Metadata, Routing>()
const UTF8 = new TextEncoder()
const LABEL = /^[a-z0-9]+(?:-[a-z0-9]+)*$/
/** Labels of name servers and of instance addresses. */
const RESERVED_LABEL = /^(?:ns\d+|(?:\d{1,3}-){3}\d{1,3}|(?:[0-9a-f]{4}-){7}[0-9a-f]{4})$/

/** Returns the routing of a service. The result is cached, and invalid values never throw. */
export function routingOf({ metadata }: Pick<ServiceSettings, 'metadata'>): Routing {
  if (metadata.size === 0) return DEFAULT_ROUTING
  let routing = ROUTINGS.get(metadata)
  if (routing === undefined) {
    routing = metadata.keys().some(isRoutingKey) ? parseRouting(metadata) : DEFAULT_ROUTING
    ROUTINGS.set(metadata, routing)
  }
  return routing
}

/** Returns true if a route or the split of a service selects instances by role. */
export function usesRoles(settings: Pick<ServiceSettings, 'metadata'>): boolean {
  return routingOf(settings).usesRoles
}

/** Returns true for the service metadata keys that `routingOf` reads. */
export function isRoutingKey(key: string): boolean {
  return (
    key === ROUTE_KEY || key === SPLIT_KEY || key === FAIL_OPEN_KEY || key.startsWith(NAME_PREFIX)
  )
}

/** Returns true if a lower-case label may be an extra name. */
export function isExtraLabel(label: string): boolean {
  return label.length <= 63 && LABEL.test(label) && !RESERVED_LABEL.test(label)
}

/** The properties of an instance that selectors read, apart from its role. */
export interface Selectable {
  readonly cluster: string
  readonly metadata: Metadata
}

/** Returns true if an instance matches. `role` comes from checks, never from metadata. */
export function matchesSelector(
  selector: Selector,
  { cluster, metadata }: Selectable,
  role: string | undefined,
): boolean {
  return selector.every(([key, value]) => {
    if (key === 'role') return role === value
    return (key === 'cluster' ? cluster : metadata.get(key)) === value
  })
}

export function formatSelector(selector: Selector): string {
  return selector.length === 0 ? '*' : selector.map((pair) => pair.join('=')).join(',')
}

/** A value's syntax error. It never leaves this file. */
class RoutingSyntaxError extends Error {}

function parseRouting(metadata: Metadata): Routing {
  const errors: MetadataError[] = []
  const read = <T>(key: string, parse: (text: string) => T): T | undefined => {
    const text = metadata.get(key)
    try {
      return text === undefined ? undefined : parse(text)
    } catch (error) {
      if (!(error instanceof RoutingSyntaxError)) throw error
      errors.push({ key, message: error.message })
      return undefined
    }
  }
  // An invalid route returns nothing, because a wider answer could send writes to a replica.
  const readRoute = (key: string): Route => {
    const steps = read(key, parseSteps)
    const isByRole = steps?.some(hasRole) ?? /role|primary|replica/i.test(metadata.get(key) ?? '')
    return { steps: steps ?? [], split: [], isByRole }
  }
  const declared = readRoute(ROUTE_KEY)
  // A mistake that is unrelated to roles must not take the service's own name out of DNS.
  const own = declared.steps.length > 0 || declared.isByRole ? declared : DEFAULT_ROUTE
  const split = read(SPLIT_KEY, parseSplit) ?? []
  const splitSelectors = split.map(({ selector }) => selector)
  const isByRole = own.isByRole || splitSelectors.some(hasRole)
  const route = split.length === 0 ? own : { ...own, split, isByRole }
  const names = new Map<string, Route>()
  for (const key of [...metadata.keys()].filter((k) => k.startsWith(NAME_PREFIX)).sort()) {
    const label = read(key, () => parseLabel(key.slice(NAME_PREFIX.length), names))
    if (label !== undefined) names.set(label, readRoute(key))
  }
  const routes = [route, ...names.values()]
  const selectors = [...routes.flatMap(({ steps }) => steps), ...splitSelectors]
  return {
    route,
    names,
    failOpen: readPolicy(metadata, POLICY_KEYS.fail_open),
    usesRoles: routes.some((each) => each.isByRole),
    pairs: selectors.flat().filter(([key]) => key !== 'role' && key !== 'cluster'),
    errors,
  }
}

function hasRole(selector: Selector): boolean {
  return selector.some(([key]) => key === 'role')
}

function parseLabel(text: string, existing: ReadonlyMap<string, Route>): string {
  const label = text.replace(/[A-Z]/g, (letter) => letter.toLowerCase())
  if (!LABEL.test(label) || label.length > 63) {
    throw new RoutingSyntaxError('a name must be up to 63 letters, digits and single inner hyphens')
  }
  if (RESERVED_LABEL.test(label)) {
    throw new RoutingSyntaxError('names such as ns1 and 10-0-0-7 are reserved; use another name')
  }
  if (existing.has(label)) throw new RoutingSyntaxError('the name is declared twice')
  checkCount(existing.size + 1, ROUTING_LIMITS.names, 'names')
  return label
}

function parseSteps(text: string): readonly Selector[] {
  return splitList(text, ROUTING_LIMITS.steps, 'steps').map(parseSelector)
}

function parseSplit(text: string): readonly SplitPart[] {
  const parts = splitList(text, ROUTING_LIMITS.parts, 'parts').map((part) => {
    const colon = part.lastIndexOf(':')
    const percent = part.slice(colon + 1).trim()
    if (colon < 0 || !/^\d{1,3}(?:\.\d{1,2})?$/.test(percent)) {
      throw new RoutingSyntaxError('expected SELECTOR:PERCENT, such as version=v2:5')
    }
    return { selector: parseSelector(part.slice(0, colon)), percent: Number(percent) }
  })
  if (remainingPercent(parts) < 0) {
    throw new RoutingSyntaxError('the percentages add up to more than 100')
  }
  return parts
}

/** Returns the percentage that a split leaves to the instances that match none of its parts. */
export function remainingPercent(split: readonly SplitPart[]): number {
  return split.reduce((rest, { percent }) => rest - Math.round(percent * 100), 10_000) / 100
}

function splitList(text: string, max: number, items: string): readonly string[] {
  checkCount(UTF8.encode(text).length, ROUTING_LIMITS.bytes, 'bytes')
  const list = text.split(';')
  checkCount(list.length, max, items)
  return list
}

function parseSelector(text: string): Selector {
  if (text.trim() === '*') return []
  const pairs = text.split(',').map((pair) => {
    const [key = '', value = '', ...rest] = pair.split('=').map((field) => field.trim())
    if (key === '' || value === '' || rest.length > 0) {
      throw new RoutingSyntaxError('expected * or KEY=VALUE pairs, such as version=v2,zone=a')
    }
    if (key === 'role' && value !== 'primary' && value !== 'replica') {
      throw new RoutingSyntaxError('role must be primary or replica')
    }
    return [key, value] as const
  })
  checkCount(pairs.length, ROUTING_LIMITS.pairs, 'pairs in a selector')
  if (new Map(pairs).size < pairs.length) {
    throw new RoutingSyntaxError('a selector repeats a key; separate alternatives with ";"')
  }
  return pairs
}

function checkCount(count: number, max: number, items: string): void {
  if (count > max) throw new RoutingSyntaxError(`at most ${max} ${items} are allowed`)
}
