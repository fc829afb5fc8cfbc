/** Decides what is wrong with one server. Members send the result to each other. */
import { asStrings, asObjects, asString } from '../../kernel/json.ts'
import { isServerProblemCode } from './problem-codes.ts'
import { CRASH_WINDOW_MS, NO_SERVER_IN_FILE, type ServerProblemCode } from './kinds/server.ts'
import type { ServerProblemFacts } from './kinds/problem-kind.ts'

/** A problem of one server, without its wording. */
export interface ServerFault extends ServerProblemFacts {
  readonly code: ServerProblemCode
  /** The affected directory, address, zone, bridge or webhook, or ''. */
  readonly subject: string
  /** A figure or an error text, or ''. */
  readonly detail: string
}

interface DiskFill {
  readonly path: string
  readonly freeBytes: number
  readonly totalBytes: number
  /** True if the last write failed for lack of space, which a quota can cause too. */
  readonly hasFailedWrite: boolean
}

/** The entries of the kernel's connection tracking table. A `max` of 0 is no limit, or unknown. */
export interface TrackedConnections {
  readonly count: number
  readonly max: number
}

export interface ForwardingFacts {
  readonly routes: readonly {
    readonly suffix: string
    readonly servers: readonly string[]
    readonly down: readonly { readonly server: string; readonly failure: keyof typeof FAILURES }[]
  }[]
  readonly emptyResolvConf?: string | undefined
  readonly failure?: string | undefined
}

const FAILURES: Readonly<Record<'silent' | 'unreachable' | 'refusing' | 'looping', string>> = {
  silent: 'no response',
  unreachable: 'unreachable',
  refusing: 'queries are refused or fail',
  looping: 'forwarding loop',
}
const MIB = 2 ** 20
/** Space is low below both limits. The first is over an hour of logs on a busy server. */
const LOW_BYTES = 1_024 * MIB
const LOW_SHARE = 0.2
const CRASHES_MIN = 3
const TRACKED_SHARE_MAX = 0.8

export function serverFault(code: ServerProblemCode, subject = '', detail = ''): ServerFault {
  return { code, subject, detail }
}

export function findDiskFaults(disk: DiskFill): readonly ServerFault[] {
  const { path, freeBytes, totalBytes, hasFailedWrite } = disk
  // Some file systems report no size.
  if (hasFailedWrite || (totalBytes > 0 && freeBytes < MIB)) return [serverFault('disk_full', path)]
  if (freeBytes >= Math.min(LOW_BYTES, LOW_SHARE * totalBytes)) return []
  return [serverFault('disk_low', path, `${Math.floor(freeBytes / MIB)} MiB`)]
}

export function findTrackingFaults(table: TrackedConnections | undefined): readonly ServerFault[] {
  const { count = 0, max = 0 } = table ?? {}
  const isNearlyFull = max > 0 && count >= TRACKED_SHARE_MAX * max
  return isNearlyFull ? [serverFault('conntrack_nearly_full', '', String(max))] : []
}

/** `crashes` are the wall-clock times of the starts that followed no orderly stop. */
export function findCrashFaults(crashes: readonly number[], now: number): readonly ServerFault[] {
  const { length } = crashes.filter((at) => Math.abs(now - at) < CRASH_WINDOW_MS)
  return length < CRASHES_MIN ? [] : [serverFault('crash_loop', '', String(length))]
}

/** Returns a fault for each upstream server that is down. It is grave if a route has no other. */
export function findUpstreamFaults({
  routes,
  emptyResolvConf,
  failure: ownFailure,
}: ForwardingFacts): readonly ServerFault[] {
  const failures = routes.flatMap(({ suffix, servers, down }) =>
    down.map((each) => ({ ...each, suffix, isLast: down.length === servers.length })),
  )
  const byServer = Map.groupBy(failures, ({ server }) => server)
  const faults = Array.from(byServer, ([server, all]) => {
    const isGrave = all.some(({ isLast }) => isLast)
    const worst = all.filter(({ isLast }) => isLast === isGrave)
    const causes = new Set(worst.map(({ failure }) => FAILURES[failure]))
    const domains = worst.map(({ suffix }) => suffix.slice(0, -1))
    const scope = domains.includes('') ? '' : ` for ${domains.join(', ')}`
    const detail = [...causes].join(', ') + scope
    const fault = serverFault(isGrave ? 'forwarding_down' : 'upstream_down', server, detail)
    const isLoop = scope !== '' && worst.some(({ failure }) => failure === 'looping')
    return isLoop ? { ...fault, loopedDomains: domains } : fault
  })
  if (ownFailure !== undefined) faults.push(serverFault('forwarding_failing', '', ownFailure))
  if (emptyResolvConf === undefined) return faults
  const code = routes.some(({ suffix }) => suffix === '.') ? 'upstream_down' : 'forwarding_down'
  return [...faults, serverFault(code, emptyResolvConf, NO_SERVER_IN_FILE)]
}

/** Parses another member's faults, and skips the codes of later releases. */
export function parseServerFaults(value: unknown): readonly ServerFault[] {
  return asObjects<ServerFault>(value).flatMap(
    ({ code, subject, detail, loopedDomains, neededSerial }) => {
      if (typeof code !== 'string' || !isServerProblemCode(code)) return []
      const fault = serverFault(code, asString(subject), asString(detail))
      if (typeof neededSerial === 'number') return [{ ...fault, neededSerial }]
      return [loopedDomains ? { ...fault, loopedDomains: asStrings(loopedDomains) } : fault]
    },
  )
}
