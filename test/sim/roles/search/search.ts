// Visits every state that short sequences of events reach, and judges the name in each by what the
// databases really hold. Usage: node search.ts SERVERS EVENTS [CHECKOUT whose rules to use]

import { resolve } from 'node:path'
import { addressAt, connectedSource, PRODUCTS, replicate } from './databases.ts'
import type { Loss, Product, Server } from './databases.ts'
import { advance, createWorld, listEvents, RULES, stateKeyOf } from './world.ts'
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

interface SearchResult {
  readonly states: number
  /** A shortest sequence for each kind of finding. */
  readonly findings: ReadonlyMap<Finding, string>
}

/** Searches breadth first, so each state is expanded once, with the most events left. */
export function search(
  product: Product,
  size: { readonly servers: number; readonly events: number },
  rules: Rules = RULES,
): SearchResult {
  let frontier = [{ world: createWorld(product, size.servers, rules), path: '' }]
  const visited = new Set(frontier.map(({ world }) => stateKeyOf(world)))
  const findings = new Map<Finding, string>()
  for (let left = size.events; left > 0; left--) {
    frontier = frontier.flatMap((from) =>
      listEvents(from.world).flatMap((event) => {
        const { world, finding } = step(from.world, event, rules)
        const path = from.path === '' ? event : `${from.path}, ${event}`
        if (finding !== undefined) findings.getOrInsert(finding, path)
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
  const isRace = event === 'Cairn regains its network'
  const isUnstable = isRace && namedIn(advance(before, event, rules, true)) !== namedIn(world)
  const finding = isUnstable ? 'order of responses' : judge(world)
  writeThroughName(world)
  return { world, finding }
}

function namedIn({ roles }: World): number {
  return roles.indexOf('primary')
}

function isVisible({ hasNetwork }: World, server: Server): boolean {
  return hasNetwork && server.isUp && !server.rejectsMonitor
}

function sourceIn({ product, servers }: World, server: Server | undefined): Server | undefined {
  return server?.isWritable === false ? connectedSource(product, servers, server) : undefined
}

/** Notes what a DBA who has only Cairn's observations and data knows about the servers. */
function trackKnowledge(world: World, event: string): void {
  const { servers, hasQuorum, roles } = world
  if (event.includes('restored')) {
    for (const server of servers) server.loss &&= 'restored backup'
    world.namedHistory = undefined
  }
  if (event.includes('restored') || event === 'Cairn restarts') world.unstored = undefined
  for (const [i, server] of servers.entries()) {
    if (!isVisible(world, server)) continue
    const direct = sourceIn(world, server)
    // A replica of the last primary has all that this primary has kept.
    if (direct !== undefined && direct === servers[world.named]) server.loss = direct.loss
    const source = (direct && isVisible(world, direct) && sourceIn(world, direct)) || direct
    if (hasQuorum && source?.loss === 'deposed' && source.isWritable && isVisible(world, source)) {
      // A primary that follows its predecessor has had its own data replaced.
      if (i === world.named) source.loss = 'replaced data'
      else server.loss = 'misled'
    }
    if (world.unstored === i && !server.isWritable) world.unstored = undefined
    const isPending = server.isWritable && roles[i] === undefined && i !== world.named
    if (isPending && !hasQuorum && world.namedHistory !== undefined) world.unstored = i
  }
}

function judge(world: World): Finding | undefined {
  const index = namedIn(world)
  const [named, evident] = [world.servers[index], findEvidentPrimary(world)]
  if (evident !== undefined) return evident === named ? undefined : judgeWait(world, evident)
  if (named === undefined) return undefined
  if (!named.isWritable) return named.rejectsMonitor ? 'hidden demotion' : 'deposed'
  if ((world.unstored ?? index) !== index) return 'forgotten claim'
  return (world.namedHistory ?? named.history) === named.history ? named.loss : 'stranger'
}

/** Returns the only writable server, if one replicates from it and none follows another source. */
function findEvidentPrimary(world: World): Server | undefined {
  const running = world.servers.filter(({ isUp }) => isUp)
  if (!world.hasQuorum || !running.every((server) => isVisible(world, server))) return undefined
  const [writable, second] = running.filter(({ isWritable }) => isWritable)
  if (writable === undefined || second !== undefined) return undefined
  const isAgreed = running.every((server) => {
    return server === writable || (world.servers[server.source ?? -1] ?? writable) === writable
  })
  const isFollowed = running.some((server) => sourceIn(world, server) === writable)
  return isAgreed && isFollowed ? writable : undefined
}

/** The name may wait only for a rival that is down, or for the recorded primary. */
function judgeWait(world: World, evident: Server): Finding | undefined {
  const absent = world.servers.flatMap((server, i) => {
    if (server === evident || sourceIn(world, server) === evident) return []
    return { isUp: server.isUp, isRival: world.roles[i] === 'contested', address: addressAt(i) }
  })
  if (absent.some(({ isUp, isRival }) => isRival && !isUp)) return undefined
  const isAwaited = absent.some((each) => each.address === world.record.primary)
  const hasAlert = world.roles[world.servers.indexOf(evident)] !== undefined
  return isAwaited && hasAlert ? 'absent primary' : 'needless wait'
}

/** Only the first writes of a primary count, since asynchronous replication may lose the last. */
function writeThroughName(world: World): void {
  const index = namedIn(world)
  const named = world.servers[index]
  if (named?.isWritable !== true) return
  if (index !== world.named || named.loss !== undefined) {
    for (const [i, server] of world.servers.entries()) {
      server.loss = i === world.named ? 'deposed' : (server.loss ?? 'missed writes')
    }
  }
  named.loss = world.unstored = undefined
  world.named = index
  if (!named.rejectsMonitor && world.hasQuorum) world.namedHistory = named.history
  replicate(world.product, world.servers)
}

async function loadRules(checkout: string): Promise<Rules> {
  const modules = ['decide-roles', 'observation', 'operator-decisions'].map((name) => {
    return import(resolve(checkout, `src/core/roles/${name}.ts`)) as Promise<object>
  })
  return Object.assign({}, ...(await Promise.all(modules))) as Rules
}

if (import.meta.main) {
  const [servers = '2', events = '6', checkout] = process.argv.slice(2)
  const rules = checkout === undefined ? RULES : await loadRules(checkout)
  for (const product of PRODUCTS) {
    const size = { servers: Number(servers), events: Number(events) }
    const { states, findings } = search(product, size, rules)
    console.log(`${product}: ${states} states`)
    for (const [finding, path] of findings) console.log(`  ${finding}: ${path}`)
  }
}
