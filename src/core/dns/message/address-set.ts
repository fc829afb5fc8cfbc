import { hasPrefix, parseIPv4, parseIPv6 } from '../../../kernel/ip.ts'
import type { DnsClient } from './client.ts'

interface Net4 {
  readonly base: number
  readonly mask: number
}

interface Net6 {
  readonly base: Uint8Array
  readonly bits: number
}

/** A set of IP networks given in CIDR notation, with allocation-free membership tests. */
export class AddressSet {
  readonly #v4: readonly Net4[]
  readonly #v6: readonly Net6[]

  /** Ignores invalid networks. */
  constructor(cidrs: readonly string[]) {
    const parsed = cidrs.map(parseCidr).filter((net) => net !== undefined)
    this.#v4 = parsed.filter((net) => 'mask' in net)
    this.#v6 = parsed.filter((net) => 'bits' in net)
  }

  has({ v4, isV6, v6 }: Pick<DnsClient, 'v4' | 'isV6' | 'v6'>): boolean {
    if (!isV6) {
      for (const { base, mask } of this.#v4) if ((v4 & mask) === base) return v4 >= 0
      return false
    }
    for (const { base, bits } of this.#v6) if (hasPrefix(v6, base, bits)) return true
    return false
  }

  /** Like `has`, for an address as text. It may have a zone ID, or be IPv4-mapped. Allocates. */
  hasAddress(text: string): boolean {
    const [address = ''] = text.replace(/^::ffff:(?=.*\.)/, '').split('%')
    const v6 = parseIPv6(address)
    const v4 = parseIPv4(address) ?? -1
    return this.has({ v4, isV6: v6 !== undefined, v6: v6 ?? new Uint8Array(16) })
  }
}

/** Parses a network such as `10.0.0.0/8` or `fe80::/10`, or a single address. */
function parseCidr(text: string): Net4 | Net6 | undefined {
  const match = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text)
  const address = match?.[1] ?? ''
  const v4 = parseIPv4(address)
  const bits = Number(match?.[2] ?? (v4 === undefined ? 128 : 32))
  if (v4 !== undefined) {
    if (bits > 32) return undefined
    // JavaScript treats a shift by 32 as a shift by 0.
    const mask = bits === 0 ? 0 : -1 << (32 - bits)
    return { base: v4 & mask, mask }
  }
  const base = parseIPv6(address)
  return base === undefined || bits > 128 ? undefined : { base, bits }
}
