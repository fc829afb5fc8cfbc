import { latin1, lowerName, parseName } from '../../../core/dns/name.ts'
import type { TransferAccess, TransferRule } from '../../../core/dns/transfer/access.ts'
import type { TsigKey } from '../../../core/dns/transfer/tsig.ts'
import { parseIpBytes } from '../../../kernel/ip.ts'
import type { Settings } from '../../settings/settings.ts'
import { parseTsigSecret } from '../../../core/dns/transfer/tsig-secret.ts'

/** Builds the zone transfer ACL, which decides which clients may transfer which zones. */
export function transferAccess({ dns }: Settings): TransferAccess {
  const networks = dns.transferAllow.map(({ octets, bits }): TransferRule => {
    return { octets: Uint8Array.from(octets), bits, key: undefined }
  })
  const secondaries = dns.secondaries.map(({ address, key }): TransferRule => {
    const octets = parseIpBytes(address) ?? new Uint8Array()
    return {
      octets,
      bits: octets.length * 8,
      key: key === undefined ? undefined : keyNameOf(key),
      secondary: address,
    }
  })
  const live = [...dns.zone, ...dns.reverseZones]
  const withheld = new Set(live.map((zone) => latin1(lowerName(parseName(zone)))))
  return { withheld, rules: [...networks, ...secondaries], keys: keysOf(dns) }
}

function keysOf(dns: Settings['dns']): readonly TsigKey[] {
  return Array.from(dns.tsigKeys, ([name, secret]) => {
    return { name: keyNameOf(name), ...parseTsigSecret(secret, 0) }
  })
}

/** Returns a TSIG key name in lowercase wire format, as signatures use it. */
export function keyNameOf(text: string): Uint8Array {
  return lowerName(parseName(text))
}
