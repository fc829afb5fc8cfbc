/** Reads what Node's list of addresses omits: interfaces without a carrier, routes and flags. */
import { closeSync, openSync, readSync } from 'node:fs'
import { SocketAddress } from 'node:net'
import { isResourceShortage } from '../../kernel/errors.ts'
import { formatIpBytes } from '../../kernel/ip.ts'

/** A router's tables can take hundreds of megabytes, and seconds to print. */
const TABLE_BYTES_MAX = 2 ** 20
/** The kernel returns at most a page per read. */
const CHUNK_BYTES = 4_096
/** Duplicate address detection runs or has failed. Only an optimistic address can then be bound. */
const IFA_F_TENTATIVE = 0x40
const IFA_F_OPTIMISTIC = 0x04

const RTF_GATEWAY = 0x0002
const RTF_REJECT = 0x0200

const oversizedTables = new Set<string>()

export interface KernelAddresses {
  /** The single addresses that Linux treats as local. */
  readonly local: readonly string[]
  /** The broadcast addresses of the IPv4 networks on interfaces that are up. */
  readonly broadcast: readonly string[]
}

/** Returns no addresses on another system than Linux. Throws without a free descriptor. */
export function readKernelAddresses(): KernelAddresses {
  const trie = readTable('/proc/net/fib_trie')
  const { usable } = parseIPv6Addresses(readTable('/proc/net/if_inet6'))
  const local = [...parseHostRoutes(trie, 'LOCAL'), ...usable]
  return { local, broadcast: parseHostRoutes(trie, 'BROADCAST') }
}

/** Returns the IPv6 addresses that cannot be bound. Throws without a free descriptor. */
export function readTentativeAddresses(): ReadonlySet<string> {
  const { usable, tentative } = parseIPv6Addresses(readTable('/proc/net/if_inet6'))
  return new Set(tentative).difference(new Set(usable))
}

/** Returns the networks that the host reaches without a gateway, in CIDR notation. */
export function readOnLinkRoutes(): readonly string[] {
  return parseOnLinkRoutes(readTable('/proc/net/route'), readTable('/proc/net/ipv6_route'))
}

export function parseOnLinkRoutes(v4Table: string, v6Table: string): readonly string[] {
  const v4 = splitRows(v4Table)
    .slice(1)
    .filter(([device = '', , , flags = '']) => isOnLink(device, flags))
    .map(([, network = '', , , , , , mask = '']) => {
      // The kernel prints both as little-endian numbers on the supported processors.
      const bits = Number.parseInt(mask, 16).toString(2).replaceAll('0', '').length
      return `${formatIpBytes(Uint8Array.fromHex(network).toReversed())}/${bits}`
    })
  const v6 = splitRows(v6Table)
    .filter((row) => isOnLink(row[9] ?? '', row[8] ?? ''))
    .map(([network = '', bits = '']) => {
      return `${formatIpBytes(Uint8Array.fromHex(network))}/${Number.parseInt(bits, 16)}`
    })
  return [...v4, ...v6]
}

function splitRows(table: string): readonly (readonly string[])[] {
  return table
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => line.trim().split(/\s+/))
}

/** A route that drops its packets has the device `*` or `lo`. */
function isOnLink(device: string, flags: string): boolean {
  const isDirect = (Number.parseInt(flags, 16) & (RTF_GATEWAY | RTF_REJECT)) === 0
  return isDirect && device !== 'lo' && device !== '*'
}

/** Returns the host routes of the table `local`. The routes of other tables cannot be bound. */
export function parseHostRoutes(trie: string, type: 'LOCAL' | 'BROADCAST'): readonly string[] {
  const table = trie.split(/^(?=\S)/m).find((text) => text.startsWith('Local:')) ?? ''
  const route = new RegExp(`/32 \\S+ ${type}`)
  const leaves = table.split('|-- ').filter((leaf) => route.test(leaf))
  return leaves.map((leaf) => leaf.slice(0, leaf.indexOf('\n')))
}

export function parseIPv6Addresses(table: string): Record<'usable' | 'tentative', string[]> {
  const usable: string[] = []
  const tentative: string[] = []
  for (const [, digits = '', flags = ''] of table.matchAll(/^([\da-f]{32}) \S+ \S+ \S+ (\S+)/gm)) {
    const state = Number.parseInt(flags, 16) & (IFA_F_TENTATIVE | IFA_F_OPTIMISTIC)
    const address = digits.replaceAll(/.{4}(?!$)/g, '$&:')
    const list = state === IFA_F_TENTATIVE ? tentative : usable
    list.push(new SocketAddress({ address, family: 'ipv6' }).address)
  }
  return { usable, tentative }
}

/** Returns '' if the file is absent or hidden, or has ever been too large. */
function readTable(path: string): string {
  if (oversizedTables.has(path)) return ''
  try {
    const fd = openSync(path, 'r')
    using _ = { [Symbol.dispose]: () => closeSync(fd) }
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES)
    let text = ''
    while (text.length <= TABLE_BYTES_MAX) {
      const length = readSync(fd, chunk)
      if (length === 0) return text
      text += chunk.toString('latin1', 0, length)
    }
    oversizedTables.add(path)
  } catch (error) {
    if (isResourceShortage(error)) throw error
  }
  return ''
}
