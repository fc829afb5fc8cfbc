// The databases of the model together with one Cairn server, reduced to its pure rules.

import type { ProbeResult } from '../../../../src/core/health/check.ts'
import { decideRoles } from '../../../../src/core/roles/decide-roles.ts'
import { updateCheckedRole, type CheckedRole } from '../../../../src/core/roles/checked-role.ts'
import { restoredRecord } from '../../../../src/core/roles/operator-decisions.ts'
import {
  NO_RECORD,
  type Contest,
  type PrimaryRecord,
} from '../../../../src/core/roles/primary-record.ts'
import { Instances } from '../../../../src/core/registry/instances.ts'
import type { InstanceRole } from '../../../../src/core/registry/roles.ts'
import { DEFAULT_SETTINGS, emptyService } from '../../../../src/core/registry/state.ts'
import { deriveStatuses } from '../../../../src/core/routing/name-status.ts'
import { isSameFinding } from '../../../../src/engine/roles/service-results.ts'
import { instance, ref } from '../../../core/registry/build.ts'
import { LOST } from '../../prober.ts'
import * as model from './databases.ts'

export interface Rules {
  readonly decideRoles: typeof decideRoles
  readonly updateCheckedRole: typeof updateCheckedRole
  readonly restoredRecord: typeof restoredRecord
  readonly deriveStatuses: typeof deriveStatuses
}

export const RULES: Rules = {
  decideRoles,
  updateCheckedRole,
  restoredRecord,
  deriveStatuses,
}

const INTERVAL_MS = 1_000
const KEYS = [0, 1, 2].map((n) => instance(n).key)
const ROUNDS_MAX = 8
const SETTINGS = { ...DEFAULT_SETTINGS, metadata: new Map([['dns.route', 'role=primary']]) }

export interface World extends model.Site {
  readonly servers: readonly model.Server[]
  now: number
  hasQuorum: boolean
  /** Whether checks reach the databases. Cairn also misses events in this way while it is down. */
  hasNetwork: boolean
  record: PrimaryRecord
  recordSince: number
  /** The record before the first event. */
  readonly backup: PrimaryRecord
  knownContest: Contest | undefined
  seen: readonly (CheckedRole | undefined)[]
  roles: readonly (InstanceRole | undefined)[]
  /** Whether the recorded primary's drain is older than its role. Only the judge uses it. */
  isDrainForgotten: boolean
  /** The server that the name returned last, and its history then. Only the judge uses them. */
  named: number
  namedHistory: number | undefined
  /** Whether a restore has erased that `named` was the primary. Only the judge uses it. */
  isNamedForgotten: boolean
  /** A successor that this process of Cairn saw without a quorum. Only the judge uses it. */
  unstored: number | undefined
}

/** Returns a working service, whose primary A is recorded and in a backup. */
export function createWorld(site: model.Site, count: number, rules: Rules): World {
  const world: World = {
    ...site,
    isDrainForgotten: false,
    servers: model.createServers(count),
    now: 1,
    hasQuorum: true,
    hasNetwork: true,
    record: NO_RECORD,
    recordSince: 0,
    backup: NO_RECORD,
    knownContest: undefined,
    seen: [],
    roles: [],
    named: 0,
    namedHistory: 1,
    isNamedForgotten: false,
    unstored: undefined,
  }
  settle(world, rules, false)
  return { ...world, backup: world.record }
}

export function listEvents(world: World): readonly string[] {
  return [
    ...model.listServerEvents(world, world.servers),
    'Cairn restarts',
    world.hasQuorum ? 'Cairn loses its quorum' : 'Cairn regains its quorum',
    world.hasNetwork ? 'Cairn loses its network' : 'Cairn regains its network',
    'Cairn is restored from the start',
    'Cairn is restored from now',
  ]
}

/** Returns the world after an event and the checks that follow, in either order of the servers. */
export function advance(before: World, event: string, rules: Rules, isReversed = false): World {
  const world = { ...before, servers: Array.from(before.servers, (server) => ({ ...server })) }
  const now = ++world.now
  if (event.endsWith('quorum')) world.hasQuorum = !world.hasQuorum
  else if (event.endsWith('network')) world.hasNetwork = !world.hasNetwork
  else if (event.startsWith('Cairn')) {
    Object.assign(world, { seen: [], roles: [], knownContest: undefined })
    const backup = event.endsWith('now') ? world.record : world.backup
    if (event.includes('restored')) store(world, rules.restoredRecord(backup, undefined, now))
  } else model.applyServerEvent(world.product, world.servers, event, { now, newHistory: now })
  settle(world, rules, isReversed)
  return world
}

export function checkResultOf(world: World, i: number): ProbeResult {
  return world.hasNetwork ? model.reportOf(world, world.servers, i, world.now) : LOST.finding
}

/** Returns the status of the primary's name. */
export function nameStatusOf({ servers, roles, record, now }: World, rules: Rules): string {
  const list = servers.map(({ isUp, drainedAt }, i) => {
    return instance(i, { healthy: isUp, enabled: drainedAt === undefined })
  })
  const service = {
    ...emptyService(ref('db')),
    settings: SETTINGS,
    instances: Instances.of(list),
    roles: new Map(KEYS.flatMap((key, i) => (roles[i] ? [[key, roles[i]] as const] : []))),
    isPromotedDrained: record.promotedDrained === record.primary,
  }
  return rules.deriveStatuses(service, { now, isPublishable: () => true })[0].status
}

function writeEverywhere(world: World): void {
  for (const [i, server] of world.servers.entries()) {
    if (server.isUp && server.isWritable) model.write(world.servers, i, ++world.now)
  }
  model.replicate(world.product, world.servers)
}

/** Checks the servers in turn, and decides when the driver would, until nothing changes. */
export function settle(world: World, rules: Rules, isReversed: boolean): void {
  const order = isReversed ? [...world.servers.keys()].toReversed() : [...world.servers.keys()]
  const all = (world.seen = world.servers.map((_server, i) => world.seen[i]))
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const { record } = world
    // Progress shows only from one check to the next, and a running applier must be seen twice.
    let hasNews = round === 0 && (world.lacksGrants === true || record.superseded.length > 0)
    if (world.isBusy === true) writeEverywhere(world)
    for (const i of order) {
      const times = {
        startedAt: ++world.now,
        now: ++world.now,
        intervalMs: INTERVAL_MS,
        timeoutMs: 0,
      }
      const seen = rules.updateCheckedRole(all[i], checkResultOf(world, i), times)
      const isNews = !isSameFinding(all[i], seen)
      hasNews ||= isNews
      all[i] = seen
      if ((isNews || i === order.at(-1)) && !all.includes(undefined)) decide(world, rules)
    }
    if (!hasNews && record === world.record) return
  }
  throw new Error(`the record keeps changing: ${JSON.stringify(world)}`)
}

function decide(world: World, rules: Rules): void {
  const { record, recordSince, knownContest, now } = world
  const keys = KEYS.slice(0, world.servers.length)
  const { roles, contest, write } = rules.decideRoles({
    candidates: keys.map((key, i) => {
      const drainedAt = world.servers[i]?.drainedAt
      const isWithdrawn = drainedAt !== undefined
      const mergesData = world.product === 'mysql'
      const address = model.addressAt(i)
      return { key, address, mergesData, drainedAt, isWithdrawn, seen: world.seen[i] }
    }),
    record,
    recordSince,
    knownContest,
    now,
    wall: now,
    keepMs: Infinity,
    intervalMs: INTERVAL_MS,
  })
  world.roles = keys.map((key) => roles.get(key)?.role)
  world.knownContest = contest
  if (write !== undefined && world.hasQuorum) store(world, write)
}

function store(world: World, record: PrimaryRecord): void {
  world.record = record
  world.recordSince = world.now
}

/** Returns a bit for each server that has made a write which `other` has and `server` lacks. */
function lackedWriters(server: model.Server, other: model.Server): number {
  return server.writes.reduce(
    (bits, id, writer) => 2 * bits + Number(id < (other.writes[writer] ?? 0)),
    0,
  )
}

/** Returns a text that is equal for worlds that differ only in times, terms and identifiers. */
export function stateKeyOf(world: World): string {
  const { servers, record, backup, knownContest } = world
  const ids = new Map<unknown, number>([[undefined, 0]])
  const rename = (id?: number | string): number => ids.getOrInsert(id && `${id}`, ids.size)
  const ofContest = (contest: Contest | undefined): unknown =>
    contest && [
      contest.rivals.map(({ address, evidence }) => [address, rename(evidence?.systemId)]),
      world.product === 'mysql' && servers.map(({ bootAt }) => bootAt >= contest.since),
      servers.map(({ drainedAt = Infinity }) => drainedAt < contest.since),
    ]
  const ofRecord = ({
    primary,
    superseded,
    restored,
    lineage,
    contest,
  }: PrimaryRecord): unknown => {
    return [primary, superseded.toSorted(), !restored, rename(lineage?.id), ofContest(contest)]
  }
  return JSON.stringify([
    servers.map(({ isUp, isWritable, rejectsMonitor, source, history, loss }) => {
      return [isUp, isWritable, rejectsMonitor, source, rename(history), loss]
    }),
    [world.hasQuorum, world.hasNetwork],
    servers.map(({ stuck, drainedAt }) => [stuck, drainedAt === undefined]),
    world.lacksGrants && servers.map((a) => servers.filter((b) => b.position < a.position).length),
    world.product === 'mysql' && servers.map((a) => servers.map((b) => lackedWriters(a, b))),
    [record.promotedDrained, world.isDrainForgotten],
    [world.named, rename(world.namedHistory), world.unstored, world.isNamedForgotten],
    [ofRecord(record), rename(backup.lineage?.id)],
    knownContest?.term === record.term + 1 && ofContest(knownContest),
    world.seen.map((seen) => seen?.lockout?.after),
  ])
}
