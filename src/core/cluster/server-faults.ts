/** Decides what is wrong with one server. Members send the result to each other. */
import { asObjects, asString } from '../../kernel/json.ts'
import { isServerProblemCode, type ServerProblemCode } from './problem-codes.ts'

/** A problem of one server, without its wording. */
export interface ServerFault {
  readonly code: ServerProblemCode
  /** The affected directory, address, zone, bridge or webhook, or ''. */
  readonly subject: string
  /** A figure or an error text, or ''. */
  readonly detail: string
}

interface DiskUsage {
  readonly path: string
  readonly freeBytes: number
  readonly totalBytes: number
  /** True if the last write failed for lack of space, which a quota can cause too. */
  readonly hasFailedWrite: boolean
}

interface Forwarding {
  readonly routes: readonly { readonly servers: readonly string[] }[]
  readonly servers: readonly { readonly server: string; readonly state: string }[]
}

const MIB = 2 ** 20
/** Space is low below both limits. The first is over an hour of logs on a busy server. */
const LOW_BYTES = 1_024 * MIB
const LOW_SHARE = 0.2
export const CRASH_WINDOW_MS = 900_000
const CRASHES_MIN = 3

export function serverFault(code: ServerProblemCode, subject = '', detail = ''): ServerFault {
  return { code, subject, detail }
}

export function findDiskFaults(disk: DiskUsage): readonly ServerFault[] {
  const { path, freeBytes, totalBytes, hasFailedWrite } = disk
  // Some file systems report no size.
  if (hasFailedWrite || (totalBytes > 0 && freeBytes < MIB)) return [serverFault('disk_full', path)]
  if (freeBytes >= Math.min(LOW_BYTES, LOW_SHARE * totalBytes)) return []
  return [serverFault('disk_low', path, `${Math.floor(freeBytes / MIB)} MiB`)]
}

/** `crashes` are the wall-clock times of the starts that followed no orderly stop. */
export function findCrashFaults(crashes: readonly number[], now: number): readonly ServerFault[] {
  const { length } = crashes.filter((at) => Math.abs(now - at) < CRASH_WINDOW_MS)
  return length < CRASHES_MIN ? [] : [serverFault('crash_loop', '', String(length))]
}

/** Returns a fault for each silent upstream server, which is grave if a route has no other left. */
export function findUpstreamFaults({ routes, servers }: Forwarding): readonly ServerFault[] {
  const states = new Map(servers.map(({ server, state }) => [server, state]))
  const isSilent = (server: string): boolean => states.get(server) === 'silent'
  const isUseless = (server: string): boolean =>
    isSilent(server) || states.get(server) === 'looping'
  const lists = routes.map((route) => route.servers)
  const last = new Set(lists.filter((list) => list.every(isUseless)).flat())
  return [...new Set(lists.flat())]
    .filter(isSilent)
    .map((server) => serverFault(last.has(server) ? 'forwarding_down' : 'upstream_down', server))
}

/** Parses another member's faults, and skips the codes of later releases. */
export function parseServerFaults(value: unknown): readonly ServerFault[] {
  return asObjects<ServerFault>(value).flatMap(({ code, subject, detail }) =>
    typeof code === 'string' && isServerProblemCode(code)
      ? [serverFault(code, asString(subject), asString(detail))]
      : [],
  )
}
