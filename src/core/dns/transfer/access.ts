import { hasPrefix, ipv4ToBytes } from '../../../kernel/ip.ts'
import type { DnsClient } from '../message/client.ts'
import { nameKey } from '../name.ts'
import { isStoredKey, type TsigKey } from './tsig.ts'

/** Permits zone transfers to one network, optionally only with a specific TSIG key. */
export interface TransferRule {
  /** The network address, 4 or 16 octets. */
  readonly octets: Uint8Array
  /** The network's prefix length. */
  readonly bits: number
  /**
   * Name of the TSIG key that requests must be signed with, in lower-case wire format. If
   * undefined, any configured key is accepted, and unsigned requests are accepted if no keys are
   * configured.
   */
  readonly key: Uint8Array | undefined
  /** The address as text, if the rule is that of a listed secondary. */
  readonly secondary?: string
}

export interface TransferAccess {
  /**
   * Zones that are never transferred, namely those generated from the service registry. Each is a
   * lower-case wire name, as a string with one character per octet.
   */
  readonly withheld: ReadonlySet<string>
  readonly rules: readonly TransferRule[]
  readonly keys: readonly TsigKey[]
}

/**
 * Returns true if a rule permits the client to transfer the zone. If any TSIG keys are configured,
 * unsigned requests are refused. A stored key transfers only its own zones, from any address.
 */
export function mayTransfer(
  { withheld, rules, keys }: TransferAccess,
  zone: string,
  client: DnsClient,
  signedBy: TsigKey | undefined,
): boolean {
  if (signedBy !== undefined && isStoredKey(signedBy)) return signedBy.transferZones.includes(zone)
  if (withheld.has(zone) || (keys.length > 0 && signedBy === undefined)) return false
  return rules.some(
    (rule) =>
      isInNetwork(client, rule) &&
      (rule.key === undefined ||
        (signedBy !== undefined && nameKey(signedBy.name) === nameKey(rule.key))),
  )
}

/** Returns the address of the listed secondary that the client is, or undefined. */
export function findSecondary({ rules }: TransferAccess, client: DnsClient): string | undefined {
  return rules.find((rule) => rule.secondary !== undefined && isInNetwork(client, rule))?.secondary
}

function isInNetwork({ v4, isV6, v6 }: DnsClient, { octets, bits }: TransferRule): boolean {
  if (isV6) return octets.length === 16 && hasPrefix(v6, octets, bits)
  return v4 >= 0 && octets.length === 4 && hasPrefix(ipv4ToBytes(v4), octets, bits)
}
