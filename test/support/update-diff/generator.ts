import { SeededRng } from '../../../src/kernel/rng.ts'
import {
  CLASS,
  counted,
  TYPE,
  u16,
  u32,
  type Rdata,
  type ResourceRecord,
  type Update,
} from './messages.ts'
import { APEX, deletionOf, isSameName, serialOf, soaOf, ZONE_SECTION, type Zone } from './zone.ts'

/** Few names, so that updates meet. Several lie below others, which may be empty or delegated. */
const OWNERS = [
  ...'ns a b x.a y.x.a * *.a a-*.b sub ns.sub _sip._tcp'.split(' '),
  'odd "\\;@$(\u0000\u00ff',
].map((name) => `${name}.${APEX}`)
const OUTSIDE = ['test.', 'a.outside.test.', 'xcorp.test.', '.']
const TARGETS = [
  `ns.${APEX}`,
  `a.${APEX}`,
  `ns.sub.${APEX}`,
  'ns1.outside.test.',
  'b.outside.test.',
]
const TTLS = [300, 300, 300, 60, 0, 86_400, 2 ** 31 - 1]
const META_TYPES = [TYPE.ANY, TYPE.AXFR, TYPE.MAILA, TYPE.MAILB]
const SERIAL_STEPS = [-1, 0, 1, 7, 2 ** 31 - 1, 2 ** 31 + 1]

const hex = (text: string): Buffer => Buffer.from(text, 'hex')
const targets = TARGETS.map((name) => [name])
const VALUES: ReadonlyMap<number, readonly Rdata[]> = new Map<number, readonly Rdata[]>([
  [TYPE.A, ['0a000001', '0a000002', '0a000003'].map((address) => [hex(address)])],
  [TYPE.AAAA, ['fd'.padEnd(32, '0'), 'ffff0a000001'.padStart(32, '0')].map((it) => [hex(it)])],
  [TYPE.NS, targets],
  [TYPE.CNAME, [...targets, [`${OWNERS.at(-1)}`]]],
  [TYPE.PTR, targets],
  [TYPE.DNAME, [['outside.test.'], ['elsewhere.test.']]],
  [TYPE.MX, [[u16(0), '.'], ...TARGETS.map((name) => [u16(10), name])]],
  [TYPE.SRV, TARGETS.map((name) => [u16(0, 5, 443), name])],
  [
    TYPE.TXT,
    [['ab'], ['AB'], ['a', 'b'], [''], ['" \\;\n\u0000\u00ff'], ['x'.repeat(255), 'y']].map(
      (texts) => [counted(...texts)],
    ),
  ],
  [TYPE.DHCID, ['ab', 'cd'].map((byte) => [hex(`000101${byte.repeat(32)}`)])],
  [TYPE.CAA, [[Buffer.concat([Buffer.of(0), counted('issue'), Buffer.from('ca.test')])]]],
  [TYPE.DS, [[hex(`30390d02${'ef'.repeat(32)}`)]]],
  [TYPE.PRIVATE, [[], [hex('c00c')]]],
])
/** The common types are listed several times. */
const TYPES = [
  ...VALUES.keys(),
  ...[TYPE.A, TYPE.A, TYPE.CNAME, TYPE.NS, TYPE.TXT].flatMap((type) => [type, type]),
  TYPE.SOA,
]

/** Draws updates that depend only on the seed and on the zones that it is shown. */
export class UpdateGenerator {
  readonly #rng: SeededRng
  #zone: Zone = []

  constructor(seed: number) {
    this.#rng = new SeededRng(seed)
  }

  next(zone: Zone): Update {
    this.#zone = zone
    const prerequisites = this.#repeat([0, 0, 0, 0, 1, 1, 1, 2, 3], () => this.#prerequisite())
    const changes = this.#repeat([0, 1, 1, 1, 2, 2, 3, 4, 8], () => this.#change())
    return {
      zones: this.#oneIn(60)
        ? this.#oddZoneSection()
        : [{ ...soaOf(zone), name: this.#case(APEX) }],
      prerequisites: prerequisites.map((record) => this.#disturb(record)),
      changes: changes.map((record) => this.#disturb(record)),
      isCompressed: this.#oneIn(2),
      hasEdns: this.#oneIn(4),
    }
  }

  /** Draws one of the five prerequisites of RFC 2136 §2.4, which more often holds than not. */
  #prerequisite(): readonly ResourceRecord[] {
    const present = this.#oneIn(4) ? this.#newRecord() : this.#knownRecord()
    const absent = this.#oneIn(6) ? this.#knownRecord() : this.#newRecord()
    return this.#pick([
      () => [withoutData(present, CLASS.ANY)],
      () => [withoutData(present, CLASS.ANY, TYPE.ANY)],
      () => [withoutData(absent, CLASS.NONE)],
      () => [withoutData(absent, CLASS.NONE, TYPE.ANY)],
      () => this.#values(present).map(withoutTtl),
    ])()
  }

  /** Returns the record's set, at times with a value missing, repeated or added. */
  #values(record: ResourceRecord): readonly ResourceRecord[] {
    const set = this.#setOf(record).toReversed()
    const other = this.#newRecord(record.name, record.type)
    return this.#pick([set, set, set, [record], [...set, record], [...set, other]])
  }

  /** Draws one of the four changes of RFC 2136 §2.5, or a sequence that clients send. */
  #change(): readonly ResourceRecord[] {
    const old = this.#oneIn(4) ? this.#newRecord() : this.#knownRecord()
    const sibling = this.#newRecord(old.name, old.type)
    return this.#pick([
      () => [this.#newRecord()],
      () => [this.#newRecord()],
      () => [this.#newRecord()],
      () => [this.#newRecord(old.name)],
      () => [sibling],
      () => [{ ...old, ttl: this.#pick(TTLS) }],
      () => [deletionOf(old)],
      () => this.#setOf(old).map(deletionOf),
      () => [withoutData(old, CLASS.ANY)],
      () => [withoutData(old, CLASS.ANY, TYPE.ANY)],
      () => [withoutData(old, CLASS.ANY), sibling],
      () => [withoutData(old, CLASS.ANY), this.#newRecord(old.name)],
      () => [sibling, deletionOf(old)],
      () => [deletionOf(old), old],
    ])()
  }

  #newRecord(owner?: string, type: number = this.#pick(TYPES)): ResourceRecord {
    const isAtApex = this.#oneIn(8) || (type === TYPE.SOA && !this.#oneIn(4))
    const name = owner ?? (isAtApex ? APEX : this.#pick(OWNERS))
    const data = type === TYPE.SOA ? this.#soaData() : this.#pick(VALUES.get(type) ?? [])
    return { name, type, class: CLASS.IN, ttl: this.#pick(TTLS), data }
  }

  #soaData(): Rdata {
    const serial = serialOf(soaOf(this.#zone)) + this.#pick(SERIAL_STEPS)
    const numbers = u32(serial, this.#pick([3_600, 7_200]), 600, 86_400, this.#pick([60, 5]))
    return [this.#pick(TARGETS), `admin.${APEX}`, numbers]
  }

  #knownRecord(): ResourceRecord {
    return this.#pick(this.#zone)
  }

  #setOf({ name, type }: ResourceRecord): readonly ResourceRecord[] {
    return this.#zone.filter((record) => record.type === type && isSameName(record.name, name))
  }

  /** Varies the case of a record's names, and rarely makes the record invalid. */
  #disturb(original: ResourceRecord): ResourceRecord {
    const data = original.data.map((it) => (typeof it === 'string' ? this.#case(it) : it))
    const record = { ...original, name: this.#case(original.name), data }
    if (!this.#oneIn(25)) return record
    return this.#pick([
      { ...record, name: this.#pick(OUTSIDE) },
      { ...record, class: this.#pick(Object.values(CLASS)) },
      { ...record, ttl: this.#pick([1, 2 ** 31, 2 ** 32 - 1]) },
      { ...record, type: this.#pick(META_TYPES), data: [] },
      { ...record, type: TYPE.A, data: this.#pick([[], [hex('0a0000')], [hex('0a00000100')]]) },
    ])
  }

  #oddZoneSection(): Update['zones'] {
    const zone = { name: APEX, type: TYPE.SOA, class: CLASS.IN }
    return this.#pick([
      [],
      [...ZONE_SECTION, ...ZONE_SECTION],
      [{ ...zone, type: TYPE.A }],
      [{ ...zone, name: `a.${APEX}` }],
      [{ ...zone, name: 'outside.test.' }],
    ])
  }

  #case(name: string): string {
    return this.#oneIn(12)
      ? name.replaceAll(/[a-m]/g, (it) => it.toUpperCase())
      : name.toLowerCase()
  }

  #repeat<T>(counts: readonly number[], draw: () => readonly T[]): readonly T[] {
    return Array.from({ length: this.#pick(counts) }, draw).flat()
  }

  #oneIn(count: number): boolean {
    return this.#rng.u32() % count === 0
  }

  #pick<T>(items: readonly T[]): T {
    const item = items[this.#rng.u32() % items.length]
    if (item === undefined) throw new Error('nothing to pick from')
    return item
  }
}

function withoutData(record: ResourceRecord, klass: number, type = record.type): ResourceRecord {
  return { name: record.name, type, class: klass, ttl: 0, data: [] }
}

function withoutTtl(record: ResourceRecord): ResourceRecord {
  return { ...record, ttl: 0 }
}
