import { CLASS, formatRecord, TYPE, type ResourceRecord, type Update } from './messages.ts'
import {
  APEX,
  isApexNs,
  isSameName,
  isSameZone,
  serialOf,
  soaOf,
  withZoneSerial,
  type Zone,
} from './zone.ts'

export interface Outcome {
  readonly rcode: string
  readonly isSigned: boolean
  readonly zone: Zone
}

export interface Step {
  readonly update: Update
  /** BIND's zone before the update. Cairn's differs at most in the case of names. */
  readonly before: Zone
  readonly cairnBefore: Zone
  readonly cairn: Outcome
  readonly bind: Outcome
}

interface IntendedDifference {
  /** The first cell of its row in docs/reference/update-differences.md. */
  readonly name: string
  readonly explains: (step: Step) => boolean
}

export const DIFFERENCES: readonly IntendedDifference[] = [
  {
    name: 'The zone section does not name one stored zone',
    explains: (step) =>
      !isSameName(step.update.zones.map(({ name }) => name).join(), APEX) &&
      rejects(step, 'cairn', 'NOTIMP') &&
      rejects(step, 'bind', 'NOTAUTH', 'FORMERR', 'REFUSED'),
  },
  {
    name: 'A record of DNSSEC, including DS, is added',
    explains: (step) => refusesAddition(step, ({ type }) => type === TYPE.DS),
  },
  {
    name: 'An added name has a `*` that is not its whole first label',
    explains: (step) =>
      refusesAddition(step, ({ name }) => name.replace(/^\*\./, '').includes('*')),
  },
  {
    name: 'A CNAME points to its own name',
    explains: (step) =>
      refusesResult(
        step,
        ({ name, type, data }) => type === TYPE.CNAME && isSameName(name, data.join()),
      ),
  },
  {
    name: 'A name would lie below a DNAME',
    explains: (step) => refusesResult(step, ({ name }) => isBelowDname(name, step.bind.zone)),
  },
  {
    name: 'A name below the apex would have both DNAME and NS records',
    explains: (step) =>
      refusesResult(step, (it) => it.type === TYPE.DNAME && isDelegated(it.name, step.bind.zone)),
  },
  {
    name: "One of the zone's own name servers would lie in the zone, without an address",
    explains: (step) =>
      rejects(step, 'bind', 'REFUSED') &&
      step.cairn.rcode === 'NOERROR' &&
      step.cairn.zone.some((it) => isApexNs(it) && lacksAddress(it.data.join(), step.cairn.zone)),
  },
  {
    name: 'A prerequisite lists the same value twice',
    explains(step) {
      const values = step.update.prerequisites.filter((record) => record.class === CLASS.IN)
      const distinct = new Set(values.map((record) => formatRecord(record).toLowerCase()))
      return rejects(step, 'bind', 'NXRRSET') && distinct.size < values.length
    },
  },
  {
    name: 'A record with an invalid class or data comes with another error',
    explains(step) {
      const { prerequisites, changes } = step.update
      const isUnmet =
        rejects(step, 'cairn', 'NXDOMAIN', 'NXRRSET', 'YXDOMAIN', 'YXRRSET') &&
        prerequisites.slice(1).some((it) => it.class !== CLASS.IN)
      const isNotZone =
        rejects(step, 'cairn', 'NOTZONE') && [...prerequisites, ...changes].some(isOutside)
      // BIND leaves its response unsigned only if it could not parse the message.
      return rejects(step, 'bind', 'FORMERR') && !step.bind.isSigned && (isUnmet || isNotZone)
    },
  },
  {
    name: 'Several added SOA records raise the serial by 2³¹ or more in total',
    explains: (step) =>
      rejects(step, 'bind', 'SERVFAIL') &&
      rejects(step, 'cairn', 'REFUSED') &&
      step.update.changes.filter((it) => it.type === TYPE.SOA && it.class === CLASS.IN).length > 1,
  },
  {
    name: 'An added TTL is 2³¹ s or more',
    explains({ before, cairn, bind }) {
      const zeroed = bind.zone.map((it) => (it.ttl < 2 ** 31 ? it : { ...it, ttl: 0 }))
      // A TTL that was already 0 is no change, and raises no serial.
      const isUnchanged = changesOnlySerial(before, { ...bind, zone: zeroed })
      const expected = isUnchanged ? before : zeroed
      const hasLargeTtl = !isSameZone(zeroed, bind.zone)
      return hasLargeTtl && cairn.rcode === bind.rcode && isSameZone(cairn.zone, expected)
    },
  },
  {
    name: 'An update changes only the case of a name',
    explains: (step) =>
      [step.cairn, step.bind].every((outcome) => changesOnlySerial(step.before, outcome)) &&
      step.update.changes.some((it) => it.class === CLASS.IN && changesCase(it, step)),
  },
]

function changesOnlySerial(before: Zone, { rcode, zone }: Outcome): boolean {
  return rcode === 'NOERROR' && isSameZone(withZoneSerial(zone, serialOf(soaOf(before))), before)
}

/** Returns whether a server had the added record's name, or its value, in another spelling. */
function changesCase(added: ResourceRecord, { before, cairnBefore }: Step): boolean {
  return [...before, ...cairnBefore].some(
    (old) =>
      old.type === added.type &&
      (differsInCase(old.name, added.name) ||
        differsInCase(formatRecord(old), formatRecord(added))),
  )
}

function differsInCase(a: string, b: string): boolean {
  return a !== b && isSameName(a, b)
}

function isDelegated(name: string, zone: Zone): boolean {
  return zone.some((it) => it.type === TYPE.NS && !isApexNs(it) && isSameName(it.name, name))
}

/** Returns whether a server has answered with one of the codes, and has changed nothing. */
function rejects(step: Step, server: 'cairn' | 'bind', ...rcodes: readonly string[]): boolean {
  return rcodes.includes(step[server].rcode) && isSameZone(step[server].zone, step.before)
}

function refusesAddition(step: Step, matches: (record: ResourceRecord) => boolean): boolean {
  const additions = step.update.changes.filter((record) => record.class === CLASS.IN)
  return rejects(step, 'cairn', 'REFUSED') && additions.some(matches)
}

/** Returns whether Cairn has refused an update that has left a matching record in BIND's zone. */
function refusesResult(step: Step, matches: (record: ResourceRecord) => boolean): boolean {
  return rejects(step, 'cairn', 'REFUSED') && step.bind.zone.some(matches)
}

function isBelow(name: string, ancestor: string): boolean {
  return name.toLowerCase().endsWith(`.${ancestor.toLowerCase()}`)
}

function isOutside({ name }: ResourceRecord): boolean {
  return !isSameName(name, APEX) && !isBelow(name, APEX)
}

function isBelowDname(name: string, zone: Zone): boolean {
  return zone.some((record) => record.type === TYPE.DNAME && isBelow(name, record.name))
}

function lacksAddress(host: string, zone: Zone): boolean {
  const isAddress = ({ name, type }: ResourceRecord): boolean =>
    isSameName(name, host) && (type === TYPE.A || type === TYPE.AAAA)
  return isBelow(host, APEX) && !zone.some(isAddress)
}
