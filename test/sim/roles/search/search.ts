// Visits every state that short sequences of events reach, and judges the name in each by what the
// databases really hold. Usage: node search.ts SERVERS EVENTS [CHECKOUT whose rules to use]

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { addressAt, appliedSource, PRODUCTS, replicate, write } from './databases.ts'
import type { Loss, Server, Site } from './databases.ts'
import {
  advance,
  createWorld,
  listEvents,
  nameStatusOf,
  RULES,
  settle,
  stateKeyOf,
} from './world.ts'
import type { Rules, World } from './world.ts'

/** A `Loss` means that the name returned a server with that loss. */
export type Finding =
  | Loss
  | 'hidden demotion'
  | 'stranger'
  | 'forgotten claim'
  | 'order of responses'
  | 'needless wait'
  | 'absent primary'
  | 'stale reads'
  | 'withheld replica'
  | 'outage as intended'

/** The sites with more kinds of events, or with a monitor that sees less. */
export const WIDE_SITES: readonly Site[] = [
  ...(['postgres', 'mysql'] as const).flatMap((product) => [
    { product, hasStuckReplicas: true },
    { product, hasStuckReplicas: true, lacksGrants: true },
    { product, hasStuckReplicas: true, lacksGrants: true, isBusy: true },
  ]),
  { product: 'redis', hasDrains: true },
  { product: 'postgres', hasDrains: true, lacksGrants: true },
]
export const PLAIN_SITES: readonly Site[] = PRODUCTS.map((product) => ({ product }))

interface SearchResult {
  readonly states: number
  /** A shortest sequence for each kind of finding, and the number of states visited before. */
  readonly findings: ReadonlyMap<Finding, string>
}

/** Searches breadth first, so each state is expanded once, with the most events left. */
export function search(
  site: Site,
  size: { readonly servers: number; readonly events: number },
  rules: Rules = RULES,
): SearchResult {
  let frontier = [{ world: createWorld(site, size.servers, rules), path: '' }]
  const visited = new Set(frontier.map(({ world }) => stateKeyOf(world)))
  const findings = new Map<Finding, string>()
  for (let left = size.events; left > 0; left--) {
    frontier = frontier.flatMap((from) =>
      listEvents(from.world).flatMap((event) => {
        const { world, finding } = step(from.world, event, rules)
        const path = from.path === '' ? event : `${from.path}, ${event}`
        if (finding !== undefined) findings.getOrInsert(finding, `${path} (state ${visited.size})`)
        const isNew = visited.size < visited.add(stateKeyOf(world)).size
        return isNew && left > 1 ? { world, path } : []
      }),
    )
  }
  return { states: visited.size, findings }
}

/** Applies an event, judges the name, and lets clients write through the name. */
export function step(
  before: World,
  event: string,
  rules: Rules = RULES,
): { readonly world: World; readonly finding: Finding | undefined } {
  const world = advance(before, event, rules)
  const recorded = world.servers.findIndex((_server, i) => addressAt(i) === before.record.primary)
  // New data at the primary's own address looks like an upgrade.
  if (world.servers[recorded]?.history !== before.servers[recorded]?.history) {
    world.namedHistory = undefined
  }
  trackKnowledge(world, event)
  trackDrain(world, before, event)
  const isRace = event === 'Cairn regains its network'
  const isUnstable = isRace && namedIn(advance(before, event, rules, true)) !== namedIn(world)
  const finding = isUnstable
    ? 'order of responses'
    : (judge(world) ?? judgeReplicas(world) ?? judgeStatus(world, rules))
  if (writeThroughName(world)) settle(world, rules, false)
  return { world, finding }
}

function namedIn({ roles }: World): number {
  return roles.indexOf('primary')
}

function isVisible({ hasNetwork }: World, server: Server): boolean {
  return hasNetwork && server.isUp && !server.rejectsMonitor
}

function sourceIn({ product, servers }: World, server: Server | undefined): Server | undefined {
  return server?.isWritable === false ? appliedSource(product, servers, server) : undefined
}

/** Notes what a DBA who has only Cairn's check results and data knows about the servers. */
function trackKnowledge(world: World, event: string): void {
  const { servers, hasQuorum, roles } = world
  if (event.includes('restored')) {
    for (const server of servers) server.loss &&= 'restored backup'
    world.isNamedForgotten ||= event.endsWith('start') && world.named !== 0
    world.namedHistory = undefined
  }
  if (event.includes('restored') || event === 'Cairn restarts') world.unstored = undefined
  for (const [i, server] of servers.entries()) {
    if (!isVisible(world, server)) continue
    const direct = sourceIn(world, server)
    // A replica of the last primary has all that this primary has kept.
    if (direct !== undefined && direct === servers[world.named]) server.loss = direct.loss
    const source = (direct && isVisible(world, direct) && sourceIn(world, direct)) || direct
    if (hasQuorum && source?.isWritable === true && isVisible(world, source)) {
      const isMarked = source.loss === 'deposed' || source.loss === 'misled'
      if (i !== world.named && source.loss === 'deposed') server.loss = 'misled'
      // If the primary has lost its own writes too, no server is left that could be preferred.
      if (i === world.named && isMarked && server.loss !== undefined) source.loss = 'replaced data'
    }
    if (world.unstored === i && !server.isWritable) world.unstored = undefined
    const isPending = server.isWritable && roles[i] === undefined && i !== world.named
    if (isPending && !hasQuorum && world.namedHistory !== undefined) world.unstored = i
  }
}

function trackDrain(world: World, before: World, event: string): void {
  const { primary } = world.record
  const isDrained = world.servers.some(
    (each, i) => addressAt(i) === primary && each.drainedAt !== undefined,
  )
  const isForgotten = before.isDrainForgotten || primary !== before.record.primary
  world.isDrainForgotten = isDrained && isForgotten && !event.includes('restored')
}

/** A name that a failover has emptied is not stopped on purpose. */
function judgeStatus(world: World, rules: Rules): Finding | undefined {
  const isWanted = world.servers.some(({ drainedAt }) => drainedAt === undefined)
  const isHidden = world.isDrainForgotten && isWanted && nameStatusOf(world, rules) === 'stopped'
  return isHidden ? 'outage as intended' : undefined
}

/** The replicas' name has the replicas of an only primary, and no deposed server. */
function judgeReplicas(world: World): Finding | undefined {
  const { servers, roles } = world
  const primary = servers[namedIn(world)]
  if (primary === undefined || !isVisible(world, primary)) return undefined
  const isStale = servers.some(({ loss, position }, i) => {
    return roles[i] === 'replica' && loss === 'deposed' && position !== primary.position
  })
  if (isStale) return 'stale reads'
  if (primary !== findEvidentPrimary(world)) return undefined
  const isWithheld = servers.some(
    (each, i) => sourceIn(world, each) === primary && roles[i] !== 'replica',
  )
  return isWithheld ? 'withheld replica' : undefined
}

function judge(world: World): Finding | undefined {
  const index = namedIn(world)
  const named = world.servers[index]
  const evident = findEvidentPrimary(world)
  if (evident !== undefined) return evident === named ? undefined : judgeWait(world, evident)
  if (named === undefined) return undefined
  if (!named.isWritable) return named.rejectsMonitor ? 'hidden demotion' : 'deposed'
  if ((world.unstored ?? index) !== index) return 'forgotten claim'
  return (world.namedHistory ?? named.history) === named.history ? named.loss : 'stranger'
}

/**
 * Returns the only writable server, if one replicates from it, none follows another source, and
 * the last primary has kept no writes that it lacks.
 */
function findEvidentPrimary(world: World): Server | undefined {
  const running = world.servers.filter(({ isUp }) => isUp)
  if (!world.hasQuorum || !running.every((server) => isVisible(world, server))) return undefined
  const [writable, second] = running.filter(({ isWritable }) => isWritable)
  if (writable === undefined || second !== undefined) return undefined
  const isAgreed = running.every((server) => {
    return server === writable || (world.servers[server.source ?? -1] ?? writable) === writable
  })
  const isFollowed = running.some((server) => sourceIn(world, server) === writable)
  const last = world.servers[world.named]
  const isFollowedByBetter =
    sourceIn(world, last) === writable && last?.loss === undefined && writable.loss !== undefined
  return isAgreed && isFollowed && !isFollowedByBetter ? writable : undefined
}

/**
 * Returns true if only MySQL's status could show that a restarted rival or the recorded primary has
 * taken sides. The manual asks for the grants, or for an operator.
 */
function needsGrant({ product, lacksGrants, servers, roles }: World, evident: Server): boolean {
  if (product !== 'mysql' || lacksGrants !== true) return false
  return servers.some((each, i) =>
    each === evident ? roles[i] === 'superseded' : each.bootAt > 0 && roles[i] === 'contested',
  )
}

/** Returns true if the recorded primary has merged a server's data, and has kept more than that. */
function lacksRecordedWrites(world: World, evident: Server): boolean {
  const recorded = world.servers.find((_server, i) => addressAt(i) === world.record.primary)
  if (world.product !== 'mysql' || sourceIn(world, recorded) !== evident) return false
  return evident.writes.some((id, writer) => id < (recorded?.writes[writer] ?? 0))
}

/** The name may wait only for a rival that is down, or for the recorded primary. */
function judgeWait(world: World, evident: Server): Finding | undefined {
  if (needsGrant(world, evident) || lacksRecordedWrites(world, evident)) return undefined
  const absent = world.servers.flatMap((server, i) => {
    if (server === evident || sourceIn(world, server) === evident) return []
    return { isUp: server.isUp, isRival: world.roles[i] === 'contested', address: addressAt(i) }
  })
  if (absent.some(({ isUp, isRival }) => isRival && !isUp)) return undefined
  const isAwaited = absent.some((each) => each.address === world.record.primary)
  const hasAlert = world.roles[world.servers.indexOf(evident)] !== undefined
  return isAwaited && hasAlert ? 'absent primary' : 'needless wait'
}

/**
 * Only the first writes of a primary count, since asynchronous replication may lose the last.
 * Returns true if there were such writes.
 */
function writeThroughName(world: World): boolean {
  const index = namedIn(world)
  const named = world.servers[index]
  if (named?.isWritable !== true) return false
  const isFirst = index !== world.named || named.loss !== undefined
  if (isFirst) {
    write(world.servers, index, ++world.now)
    const lossOfFormer = world.isNamedForgotten ? 'restored backup' : 'deposed'
    for (const [i, server] of world.servers.entries()) {
      server.loss = i === world.named ? lossOfFormer : (server.loss ?? 'missed writes')
    }
  }
  named.loss = world.unstored = undefined
  world.named = index
  world.isNamedForgotten = false
  if (!named.rejectsMonitor && world.hasQuorum) world.namedHistory = named.history
  replicate(world.product, world.servers)
  return isFirst
}

/** Loads the rules of another checkout. */
async function loadRules(checkout: string): Promise<Rules> {
  const pathOf = (name: string): string => resolve(checkout, `src/core/${name}.ts`)
  // Up to 0.10.0, `updateCheckedRole` was `observe` in `observation.ts`.
  const results = existsSync(pathOf('roles/observation')) ? 'observation' : 'checked-role'
  const roles = ['decide-roles', results, 'operator-decisions'].map((name) => `roles/${name}`)
  const modules = await Promise.all(
    [...roles, 'routing/name-status'].map((name) => import(pathOf(name)) as Promise<object>),
  )
  const rules = Object.assign({}, ...modules) as Rules & { observe?: Rules['updateCheckedRole'] }
  return { ...rules, updateCheckedRole: rules.observe ?? rules.updateCheckedRole }
}

if (import.meta.main) {
  const [servers = '2', events = '6', checkout] = process.argv.slice(2)
  const rules = checkout === undefined ? RULES : await loadRules(checkout)
  for (const site of [...PLAIN_SITES, ...WIDE_SITES]) {
    const size = { servers: Number(servers), events: Number(events) }
    const { states, findings } = search(site, size, rules)
    console.log(`${JSON.stringify(site)}: ${states} states`)
    for (const [finding, path] of findings) console.log(`  ${finding}: ${path}`)
  }
}
