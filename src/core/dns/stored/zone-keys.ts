/** The storage format of the TSIG keys for dynamic updates. */
import { invalid } from '../../../kernel/errors.ts'
import { asString, asStrings, parseRecordJson } from '../../../kernel/json.ts'
import { tryParse } from '../../../kernel/try-parse.ts'
import type { EntryChange } from '../../store/write.ts'
import { parseName } from '../name.ts'
import { shorten } from '../rdata/token-reader.ts'
import { DNS_PREFIX } from './storage-format.ts'
import { parseRecordType } from './values.ts'
import { parseTsigSecret, type TsigSecret } from '../transfer/tsig-secret.ts'

export const KEY_PREFIX: string = `${DNS_PREFIX}key/`

const SECRET_BYTES_MIN = 16
/** Needs no quoting in the settings of any client. */
const KEY_NAME = /^(?=.{1,128}$)\w[\w-]{0,62}(?:\.[\w-]{1,63})*$/

export interface ZoneKey {
  /** `[ALGORITHM:]BASE64`. */
  readonly secret: string
  /** Never empty: a key ends with its last zone. */
  readonly zones: readonly string[]
  /** Patterns as in a role's rights for records. Empty for all names of the zones. */
  readonly names: readonly string[]
  /** Mnemonics. Empty for all types. */
  readonly types: readonly string[]
  readonly mayTransfer: boolean
}

/** Returns the name in lower case and without a final dot. */
export function parseKeyName(text: string): string {
  const name = text.toLowerCase().replace(/\.$/, '')
  if (KEY_NAME.test(name)) return name
  const message = `"${shorten(text)}" is not a key name: use a DNS name, such as dhcp`
  throw invalid(message, { reason: 'bad_key_name', values: [shorten(text)] })
}

export function parseKeySecret(text: string): Required<TsigSecret> {
  return parseTsigSecret(text, SECRET_BYTES_MIN)
}

/** The key is undefined if it was deleted. */
export function readZoneKey({ key, value }: EntryChange): readonly [string, ZoneKey | undefined] {
  const name = key.slice(KEY_PREFIX.length)
  if (value === undefined) return [name, undefined]
  // A parser's message could quote the secret.
  const json = tryParse(() => parseRecordJson(value)) ?? {}
  const secret = asString(json['secret'])
  const [zones = [], names = [], types = []] = ['zones', 'names', 'types'].map((list) =>
    asStrings(json[list]),
  )
  if (parseKeyName(name) !== name) throw invalid('invalid key')
  parseKeySecret(secret)
  for (const zone of zones) parseName(zone)
  for (const type of types) parseRecordType(type)
  return [name, { ...json, secret, zones, names, types, mayTransfer: json['mayTransfer'] === true }]
}

/** Throws if a pattern of the key cannot match any name of its zones. */
export function checkKeyPatterns({ zones, names }: Pick<ZoneKey, 'zones' | 'names'>): void {
  for (const pattern of names) {
    const end = `${pattern.slice(pattern.lastIndexOf('*') + 1)}.`
    const fits = (zone: string): boolean =>
      end === zone || end.endsWith(`.${zone}`) || (pattern.includes('*') && zone.endsWith(end))
    if (zones.some(fits)) continue
    const message = `${pattern} matches no name in ${zones.join(' or ')}: write it in full`
    throw invalid(message, { reason: 'pattern_outside', values: [pattern, zones.join(', ')] })
  }
}

/** Describes the keys that a restore brings back. The arguments map store keys to values. */
export function listRevivedKeys(
  current: ReadonlyMap<string, string>,
  backup: ReadonlyMap<string, string>,
): readonly string[] {
  return [...backup].flatMap(([key, value]) => {
    const [name, saved] = tryParse(() => readZoneKey({ key, value })) ?? []
    if (saved === undefined || current.get(key) === value) return []
    return `the zone key ${name} for ${saved.zones.join(', ')}`
  })
}

/** Describes the keys that exist before a restore but not after it, or with another secret. */
export function listDroppedKeys(
  current: ReadonlyMap<string, string>,
  restored: ReadonlyMap<string, string>,
): readonly string[] {
  return [...current].flatMap(([key, value]) => {
    const [name, before] = tryParse(() => readZoneKey({ key, value })) ?? []
    const [, after] = tryParse(() => readZoneKey({ key, value: restored.get(key) })) ?? []
    return before === undefined || before.secret === after?.secret ? [] : `the zone key ${name}`
  })
}
