import { parseIpBytes } from '../../kernel/ip.ts'
import { parseChoice } from '../../kernel/keywords.ts'
import { formatTomlString, stringType, type SettingType } from './value-types.ts'

/** An IP network in CIDR form, as an address and a prefix length. */
export interface Network {
  /** The address bytes, 4 for IPv4 or 16 for IPv6. */
  readonly octets: readonly number[]
  readonly bits: number
  /** The network as written in the settings, without brackets. */
  readonly text: string
}

export const NETWORK: SettingType<Network> = {
  ...stringType('an address or a network such as 192.0.2.0/24', readNetwork, ({ text }) =>
    formatTomlString(text),
  ),
  acceptsLocalhost: true,
}

/** Parses an address or a network in CIDR form. Returns undefined if it is invalid. */
export function readNetwork(written: string): Network | undefined {
  const text = written.replace(/^\[([^\]]*)\](?=\/|$)/, '$1')
  const [address = '', length, ...rest] = text.split('/')
  const bytes = parseIpBytes(address)?.values().toArray()
  if (bytes === undefined || rest.length > 0) return undefined
  const bitsMax = bytes.length * 8
  if (length === undefined) return { octets: bytes, bits: bitsMax, text }
  const bits = /^\d{1,3}$/.test(length) ? Number(length) : Number.NaN
  return bits <= bitsMax ? { octets: bytes, bits, text } : undefined
}

/** Returns the setting type for a network, or for a keyword that stands for several. */
export function networkOrKeyword(keyword: string): SettingType<string> {
  const parse = (text: string): string | undefined =>
    readNetwork(text)?.text ?? parseChoice(text, [keyword])
  return {
    ...stringType(`a network such as 10.0.0.0/8, or ${keyword}`, parse),
    acceptsLocalhost: true,
  }
}

/** Parses a space-separated list of built-in default networks. */
export function parseNetworks(text: string): readonly Network[] {
  return text.split(' ').flatMap((item) => readNetwork(item) ?? [])
}
