/** Reads the local addresses that Node omits, because it lists only interfaces with a carrier. */
import { closeSync, openSync, readSync } from 'node:fs'
import { SocketAddress } from 'node:net'
import { isResourceShortage } from '../../kernel/errors.ts'

/** A router's tables can take hundreds of megabytes, and seconds to print. */
const TABLE_BYTES_MAX = 2 ** 20
/** The kernel returns at most a page per read. */
const CHUNK_BYTES = 4_096
/** An IPv6 address with this flag cannot be bound yet. */
const IFA_F_TENTATIVE = 0x40

const oversizedTables = new Set<string>()

/**
 * Returns the single addresses that Linux treats as local. Returns none on another system. Throws
 * if the process has no free descriptor.
 */
export function readKernelAddresses(): readonly string[] {
  return [
    ...parseLocalHostRoutes(readTable('/proc/net/fib_trie')),
    ...parseIPv6Addresses(readTable('/proc/net/if_inet6')),
  ]
}

/** Returns the host routes of the table `local`. The routes of other tables cannot be bound. */
export function parseLocalHostRoutes(trie: string): readonly string[] {
  const table = trie.split(/^(?=\S)/m).find((text) => text.startsWith('Local:')) ?? ''
  const leaves = table.split('|-- ').filter((leaf) => /\/32 \S+ LOCAL/.test(leaf))
  return leaves.map((leaf) => leaf.slice(0, leaf.indexOf('\n')))
}

export function parseIPv6Addresses(table: string): readonly string[] {
  const rows = [...table.matchAll(/^([\da-f]{32}) \S+ \S+ \S+ (\S+)/gm)]
  return rows.flatMap(([, digits = '', flags = '']) => {
    if ((Number.parseInt(flags, 16) & IFA_F_TENTATIVE) !== 0) return []
    const address = digits.replaceAll(/.{4}(?!$)/g, '$&:')
    return new SocketAddress({ address, family: 'ipv6' }).address
  })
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
