import { formatName, parentName, prefixName } from '../../../src/core/dns/name.ts'
import { splitLabels } from '../../core/dns/split-labels.ts'
import type { ZoneRecord } from '../../../src/core/dns/zone-file/diagnostics.ts'
import { Xorshift32 } from './rng.ts'

export interface DiffQuery {
  readonly name: Uint8Array
  readonly type: number
  readonly wantsDnssec: boolean
}

/** Query types to test: the common ones and those with special handling. */
export const TYPES: ReadonlyMap<number, string> = new Map([
  [1, 'A'],
  [2, 'NS'],
  [5, 'CNAME'],
  [6, 'SOA'],
  [15, 'MX'],
  [16, 'TXT'],
  [28, 'AAAA'],
  [33, 'SRV'],
  [39, 'DNAME'],
  [43, 'DS'],
  [46, 'RRSIG'],
  [47, 'NSEC'],
  [48, 'DNSKEY'],
  [65, 'HTTPS'],
  [255, 'ANY'],
  [65_280, 'TYPE65280'],
])

const RRSIG = 46
const NSEC3 = 50
/** Maximum number of NSEC3 owner names to query. Servers must treat these names as nonexistent. */
const HASHED_MAX = 10

/**
 * Generates names in and around a zone: existing names, parents, children, wildcard matches,
 * siblings and unrelated names.
 */
export function* makeNames(
  records: readonly ZoneRecord[],
  count: number,
  seed: number,
): Generator<Uint8Array> {
  const random = new Xorshift32(seed)
  const named = records.filter(({ type }) => type !== NSEC3 && type !== RRSIG)
  const hashed = records.filter(({ type }) => type === NSEC3).slice(0, HASHED_MAX)
  const owners = [
    ...new Map([...named, ...hashed].map(({ owner }) => [formatName(owner), owner])).values(),
  ]
  // Yield each owner once, then random variations.
  for (let i = 0; i < count; i++) {
    const owner = owners[i] ?? random.pick(owners)
    yield i < owners.length ? owner : vary(owner, random)
  }
}

function vary(owner: Uint8Array, random: Xorshift32): Uint8Array {
  const label = `r${random.below(1000)}`
  const [first = '', ...rest] = splitLabels(owner)
  const parent = parentName(owner) ?? owner
  switch (random.below(7)) {
    case 0:
      return parent
    case 1:
      return longer([label], owner)
    case 2:
      return longer(['x', label], owner)
    case 3:
      return longer([label], parent)
    case 4:
      return first === '*' ? longer(['a', 'b'], parent) : longer([first.toUpperCase()], parent)
    case 5:
      return longer(['*'], random.below(2) === 0 ? owner : parent)
    default:
      return longer([`${first.slice(0, -1)}~`.slice(0, 63), ...rest], Uint8Array.of(0))
  }
}

/** Prepends labels to a name. Returns the name unchanged if the result would be too long. */
function longer(labels: readonly string[], name: Uint8Array): Uint8Array {
  const octets = labels.reduce((sum, label) => sum + 1 + label.length, 0)
  return octets + name.length > 255 ? name : prefixName(labels, name)
}

export function formatDiffQuery({ name, type, wantsDnssec }: DiffQuery): string {
  return `${formatName(name)} ${TYPES.get(type) ?? type}${wantsDnssec ? ' +dnssec' : ''}`
}

/** Encodes a query with an EDNS size of 1232 bytes, as resolvers do. */
export function packetOf({ name, type, wantsDnssec }: DiffQuery): Uint8Array {
  const flags = wantsDnssec ? 0x80 : 0
  const opt = [0, 0, 41, 1232 >> 8, 1232 & 255, 0, 0, flags, 0, 0, 0]
  const head = [0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 1]
  return Uint8Array.from([...head, ...name, type >> 8, type & 255, 0, 1, ...opt])
}
