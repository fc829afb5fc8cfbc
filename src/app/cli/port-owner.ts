import { readdirSync, readlinkSync } from 'node:fs'
import { readTextOrEmpty } from '../read-text.ts'

/** The state codes in `/proc/net/*` of a listening TCP socket and a bound UDP socket. */
const STATES = { tcp: '0A', udp: '07' } as const
/** 127.0.0.53:53 and 127.0.0.54:53 in the notation of `/proc/net/*`. */
const RESOLVED_SOCKET = /^3[56]00007F:0035$/

/**
 * Returns the process that has bound a port, such as `dnsmasq (pid 812)`, if the current user can
 * see it. Ignores systemd-resolved's sockets, which do not conflict with other addresses. Works
 * on Linux only.
 */
export function findPortOwner(port: number, protocol: 'tcp' | 'udp'): string | undefined {
  try {
    const state = STATES[protocol]
    const inodes = new Set([
      ...findSocketInodes(`/proc/net/${protocol}`, state, port),
      ...findSocketInodes(`/proc/net/${protocol}6`, state, port),
    ])
    const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
    const pid = pids.find((candidate) => ownsSocket(candidate, inodes))
    return pid === undefined ? undefined : `${processName(pid)} (pid ${pid})`
  } catch {
    return undefined
  }
}

/**
 * Returns the inodes of the sockets in a `/proc/net` table that match a state and local port. The
 * columns are sl, local address (hex), remote address, state, queues, timers, retransmits, uid,
 * timeout and inode.
 */
function findSocketInodes(file: string, state: string, port: number): readonly string[] {
  const portSuffix = `:${port.toString(16).toUpperCase().padStart(4, '0')}`
  return readTextOrEmpty(file)
    .split('\n')
    .map((line) => line.trim().split(/ +/))
    .filter((columns) => columns[1]?.endsWith(portSuffix) === true && columns[3] === state)
    .filter((columns) => !RESOLVED_SOCKET.test(columns[1] ?? ''))
    .flatMap((columns) => columns[9] ?? [])
}

function ownsSocket(pid: string, inodes: ReadonlySet<string>): boolean {
  try {
    const directory = `/proc/${pid}/fd`
    return readdirSync(directory).some((fd) => {
      const match = /^socket:\[(\d+)\]$/.exec(readTarget(`${directory}/${fd}`))
      return match?.[1] !== undefined && inodes.has(match[1])
    })
  } catch {
    // The process belongs to another user or has just exited.
    return false
  }
}

/**
 * Returns the target of a file descriptor's symlink, or '' if the descriptor was closed after the
 * directory was listed.
 */
function readTarget(link: string): string {
  try {
    return readlinkSync(link)
  } catch {
    return ''
  }
}

/**
 * Suffix of the process name that Node reports in `/proc/PID/comm` (`node-MainThread` or
 * `MainThread`). Such a name does not identify the program, so the command line is used instead.
 */
const NODE_THREAD_NAME = 'MainThread'

function processName(pid: string): string {
  const name = readTextOrEmpty(`/proc/${pid}/comm`)
  if (!name.endsWith(NODE_THREAD_NAME)) return name
  const [program = ''] = readTextOrEmpty(`/proc/${pid}/cmdline`).split('\0')
  return program.split('/').at(-1) || name
}
