/**
 * One row for each rule that matches, and one for each of its conditions that keeps it from
 * matching. The outcomes come from real traces, so the rows also test the first step.
 */
import { expect, test } from 'vitest'
import { PSEUDO_TYPE, TYPE } from '../../../src/core/dns/protocol.ts'
import type { NameSource } from '../../../src/core/dns/stored/name-source.ts'
import { emptyService } from '../../../src/core/registry/state.ts'
import { describeOutcome, type UpstreamFact } from '../../../src/core/risks/name-outcome.ts'
import type { AliasEnd } from '../../../src/core/risks/name-view.ts'
import {
  findClientRisk,
  findNameRisks,
  type OutcomeChange,
} from '../../../src/core/risks/risk-rules.ts'
import type { Risk } from '../../../src/core/risks/risk.ts'
import { ref } from '../registry/build.ts'

/** A name, followed by the names to which it leads. */
type Trace = readonly AliasEnd[]

const NAME = 'db.corp.'
const WILDCARD = '*.corp.'
const TYPES = { ...TYPE, ALIAS: PSEUDO_TYPE.ALIAS }
const NO_ZONE: NameSource = { kind: 'none', apex: '' }
const CORP: NameSource = { kind: 'stored', apex: 'corp.' }
const NEW_ZONE: NameSource = { kind: 'stored', apex: NAME }
const FILE: NameSource = { kind: 'file', apex: 'corp.' }

/** Takes sets such as `A` or `CNAME web.`. */
function records(sets: string, name = NAME, owner = name): AliasEnd {
  const parsed = sets.split(', ').map((set) => {
    const [type = '', value = '1'] = set.split(' ')
    return { type: TYPES[type as keyof typeof TYPES], ttl: 60, values: [value] }
  })
  return { kind: 'record', name, owner, sets: parsed }
}

/** Takes the address types and host names of the healthy instances, or `down`. */
function service(healthy: string, name = NAME): AliasEnd {
  const words = healthy.split(' ')
  return {
    kind: 'service',
    name,
    service: emptyService(ref('web')),
    extraName: undefined,
    isUp: healthy !== 'down',
    failsOpen: false,
    addressTypes: words.flatMap((word) => (word === 'A' || word === 'AAAA' ? TYPE[word] : [])),
    targets: words.filter((word) => word.endsWith('.')),
    hasOnlyHosts: false,
    isLocalOnly: false,
  }
}

const missing = (name = NAME): AliasEnd => ({ kind: 'missing', name })
const outside = (name = NAME): AliasEnd => ({ kind: 'outside', name })
const delegated = (owner = NAME, name = NAME): AliasEnd => ({ kind: 'delegated', name, owner })
const wildcard = (sets: string): AliasEnd => records(sets, NAME, WILDCARD)
const hidden = (name: string): AliasEnd => ({ kind: 'missing', name, isHidden: true })
const aliasOf = (target: AliasEnd): Trace => [records(`CNAME ${target.name}`), target]
const web = (healthy: string): Trace => aliasOf(service(healthy, 'web.'))
const hosts = (...ends: AliasEnd[]): Trace => [
  service(ends.map(({ name }) => name).join(' ')),
  ...ends,
]
const LOOP: Trace = [records(`CNAME ${NAME}`), { kind: 'loop', name: NAME }]

interface Site {
  readonly name?: string
  readonly zones?: readonly [before: NameSource, after: NameSource]
  readonly upstream?: Readonly<Record<string, UpstreamFact>>
  readonly isForwarding?: boolean
  readonly hasTransfers?: boolean
  readonly hasSecondary?: boolean
  readonly hadRecords?: boolean
  readonly keepsWildcard?: boolean
}

function changeOf(
  before: Trace | AliasEnd,
  after: Trace | AliasEnd,
  site: Site = {},
): OutcomeChange {
  const { name = NAME, isForwarding = true, upstream = {} } = site
  const beyond = { isForwarding, findTarget: (target: string) => upstream[target] }
  return {
    name,
    before: describeOutcome([before].flat(), beyond),
    after: describeOutcome([after].flat(), beyond),
  }
}

function format({ kind, target, types = [] }: Risk): string {
  return [kind, target, ...types].filter(Boolean).join(' ')
}

const ADDS_ZONE = [NO_ZONE, NEW_ZONE] as const
const KNOWN = { [NAME]: [TYPE.A, TYPE.MX] }
const TRANSFERS: Site = { zones: [CORP, CORP], hasTransfers: true }
const CHILD_ZONE: Site = { zones: [CORP, NEW_ZONE], hasSecondary: true, hadRecords: true }
const NEW_WILDCARD = [outside(WILDCARD), records('A', WILDCARD)] as const

test.for<readonly [string, Trace | AliasEnd, Trace | AliasEnd, string, Site?]>([
  ['a new delegation', missing(), delegated(), 'delegation_unresolved'],
  ['the same for resolvers', missing(), delegated(), '', { isForwarding: false }],
  ['an old delegation', delegated(), delegated(), ''],
  ['a name below a new delegation', missing(), delegated('corp.'), ''],

  [
    'a zone over an upstream domain',
    outside(),
    records('SOA'),
    'hides_domain',
    { zones: ADDS_ZONE, upstream: KNOWN },
  ],
  [
    'a zone for an unknown domain',
    outside(),
    records('SOA'),
    '',
    { zones: ADDS_ZONE, upstream: { [NAME]: 'denied' } },
  ],
  [
    'a zone over names of a file',
    missing(),
    records('SOA'),
    'hides_domain corp.',
    { zones: [FILE, NEW_ZONE], hadRecords: true },
  ],
  ['a zone beside the names of a file', missing(), records('SOA'), '', { zones: [FILE, NEW_ZONE] }],

  [
    'a record over an upstream name',
    outside(),
    records('A'),
    'hides_answer MX',
    { upstream: KNOWN },
  ],
  ['a CNAME over an upstream name', outside(), web('A'), 'hides_answer', { upstream: KNOWN }],
  [
    'an ALIAS over an upstream name',
    outside(),
    [records('ALIAS web.'), service('A', 'web.')],
    'hides_answer MX',
    { upstream: KNOWN },
  ],
  [
    'a record for a name without upstream records',
    outside(),
    records('A'),
    '',
    { upstream: { [NAME]: [] } },
  ],
  [
    'a record in a new zone',
    outside(),
    records('A'),
    '',
    { zones: [NO_ZONE, CORP], upstream: KNOWN },
  ],

  [
    'a wildcard over an upstream domain',
    ...NEW_WILDCARD,
    'hides_answer',
    { name: WILDCARD, upstream: { 'corp.': [] } },
  ],
  [
    'a wildcard over an upstream wildcard',
    ...NEW_WILDCARD,
    'hides_answer',
    { name: WILDCARD, upstream: { 'corp.': [], [WILDCARD]: [TYPE.A] } },
  ],
  [
    'a wildcard for an unknown domain',
    ...NEW_WILDCARD,
    '',
    { name: WILDCARD, upstream: { 'corp.': 'denied' } },
  ],
  [
    'a wildcard in a new zone',
    ...NEW_WILDCARD,
    '',
    { name: WILDCARD, zones: [NO_ZONE, CORP], upstream: { 'corp.': [] } },
  ],

  ['a TXT record under a wildcard', wildcard('A'), records('TXT'), `hides_answer ${WILDCARD} A`],
  ['an address under a wildcard', wildcard('A'), records('A 2'), ''],
  [
    'a TXT record under a wildcard alias',
    [wildcard('CNAME web.'), service('AAAA', 'web.')],
    records('TXT'),
    `hides_answer ${WILDCARD} AAAA`,
  ],
  [
    "a name out of its wildcard's reach",
    wildcard('A'),
    missing(),
    `hides_answer ${WILDCARD} A`,
    { keepsWildcard: true },
  ],
  ['a name whose wildcard is deleted', wildcard('A'), missing(), ''],

  ['a deleted record', records('A'), missing(), 'name_in_use'],
  ['a deleted service', service('down'), missing(), 'name_in_use'],
  ['a record that falls to the upstream', records('A'), outside(), 'name_in_use'],
  ['a record that falls to a wildcard', records('A'), wildcard('A 2'), 'name_in_use'],
  ['a record that falls to an equal wildcard', records('A'), wildcard('A, TXT'), ''],
  ['a record that falls below a delegation', records('A'), delegated('corp.'), 'name_in_use'],
  ['the same for resolvers', records('A'), delegated('corp.'), '', { isForwarding: false }],
  ['a deleted delegation that no host followed', delegated(), missing(), ''],
  [
    'a deleted delegation for resolvers',
    delegated(),
    missing(),
    'name_in_use',
    { isForwarding: false },
  ],
  ['a deleted alias that was broken', aliasOf(missing('x.')), missing(), ''],
  [
    'a deleted service with one dead host name',
    hosts(missing('x.'), records('A', 'y.')),
    missing(),
    'name_in_use',
  ],

  ['the last address record', records('A, TXT'), records('TXT'), 'name_in_use A AAAA'],
  ['the last AAAA record', records('A, AAAA'), records('A'), 'name_in_use AAAA'],
  [
    'an alias of a service that is down, replaced by TXT',
    web('down'),
    records('TXT'),
    'name_in_use A AAAA',
  ],
  ['a name that had no address', records('MX, TXT'), records('TXT'), ''],

  ['a new loop', missing(), LOOP, 'alias_loop'],
  ['an old loop', LOOP, LOOP, ''],
  ['a deleted target', web('A'), aliasOf(missing('web.')), 'alias_without_target web.'],
  [
    'a deleted target that was down',
    web('down'),
    aliasOf(missing('web.')),
    'alias_without_target web.',
  ],
  [
    'a target that loses its address',
    aliasOf(records('A', 'x.')),
    aliasOf(records('TXT', 'x.')),
    'alias_without_target x.',
  ],
  [
    'a target that is delegated',
    aliasOf(records('A', 'x.')),
    aliasOf(delegated('x.', 'x.')),
    'alias_without_target x.',
  ],
  ['a new alias of a missing name', missing(), aliasOf(missing('x.')), 'alias_without_target x.'],
  [
    'a new alias of a name that the upstream denies',
    missing(),
    aliasOf(outside('x.')),
    'alias_without_target x.',
    { upstream: { 'x.': 'denied' } },
  ],
  ['a new alias of a TXT record', missing(), aliasOf(records('TXT', 'x.')), ''],
  ['an alias that stays broken', aliasOf(missing('x.')), aliasOf(missing('x.')), ''],
  [
    'a broken alias with another mistake',
    aliasOf(missing('x.')),
    aliasOf(missing('y.')),
    'alias_without_target y.',
  ],
  [
    'one of two host names',
    hosts(records('A', 'x.'), records('A', 'y.')),
    hosts(missing('x.'), records('A', 'y.')),
    'alias_without_target x.',
  ],
  [
    'the last host name that worked',
    hosts(missing('x.'), records('A', 'y.')),
    hosts(missing('x.')),
    'alias_without_target x.',
  ],

  ['the last healthy instance', service('A'), service('down'), 'no_healthy_instance'],
  ['the same behind an alias', web('A'), web('down'), 'no_healthy_instance web.'],
  ['a service that stays down', service('down'), service('down'), ''],
  ['a new service that waits for its checks', missing(), service('down'), ''],

  ['IPv6 in place of IPv4', service('A'), service('AAAA'), 'address_lost A'],
  ['a short host name in place of an address', service('A'), service('srv-only'), 'address_lost A'],
  ['the last IPv6 address behind an alias', web('A AAAA'), web('A'), 'address_lost AAAA'],
  ['an address, replaced by an alias without one', records('A'), web('AAAA'), 'address_lost A'],
  ['a further address type', service('A'), service('A AAAA'), ''],
  [
    'an outside target without IPv6',
    records('AAAA'),
    aliasOf(outside('x.')),
    'address_lost AAAA',
    { upstream: { 'x.': [TYPE.A] } },
  ],
  ['an outside target of which nothing is known', records('AAAA'), aliasOf(outside('x.')), ''],

  [
    "an ALIAS's last static address",
    [records('A, ALIAS web.'), service('A', 'web.')],
    [records('ALIAS web.'), service('A', 'web.')],
    'secondaries_unserved',
    TRANSFERS,
  ],
  [
    'a CNAME, replaced by an ALIAS',
    web('A'),
    [records('ALIAS web.'), service('A', 'web.')],
    'secondaries_unserved',
    TRANSFERS,
  ],
  [
    'the same without transfers',
    web('A'),
    [records('ALIAS web.'), service('A', 'web.')],
    '',
    { zones: [CORP, CORP] },
  ],
  [
    'the same outside zones',
    web('A'),
    [records('ALIAS web.'), service('A', 'web.')],
    '',
    { hasTransfers: true },
  ],
  ['a new ALIAS', missing(), [records('ALIAS web.'), service('A', 'web.')], '', TRANSFERS],
  [
    "a zone that takes a secondary's records",
    missing(),
    records('SOA'),
    'secondaries_unserved corp.',
    CHILD_ZONE,
  ],
  ['the same without records', missing(), records('SOA'), '', { ...CHILD_ZONE, hadRecords: false }],
  [
    'the same without a secondary',
    missing(),
    records('SOA'),
    '',
    { ...CHILD_ZONE, hasSecondary: false },
  ],
])('for every client: %s', ([, before, after, expected, site = {}]) => {
  const [zoneBefore, zoneAfter] = site.zones ?? [NO_ZONE, NO_ZONE]
  const risks = findNameRisks(changeOf(before, after, site), {
    zoneBefore,
    zoneAfter,
    isForwarding: site.isForwarding ?? true,
    hasTransfers: site.hasTransfers === true,
    hasSecondary: () => site.hasSecondary === true,
    hadRecords: () => site.hadRecords === true,
    remains: () => site.keepsWildcard === true,
    findUpstream: (name) => site.upstream?.[name],
  })
  expect(risks.map(format).join(', ')).toBe(expected)
})

type Pair = readonly [before: Trace | AliasEnd, after: Trace | AliasEnd]
const STAYS_UP: Pair = [service('A AAAA'), service('A AAAA')]

test.each<readonly [string, Pair, Pair, string]>([
  ["a site's last instance", [service('A'), service('down')], STAYS_UP, 'site_unserved'],
  ['the same behind an alias', [web('A'), web('down')], [web('A'), web('A')], 'site_unserved web.'],
  [
    "a site's first instance, which is still pending",
    [service('down'), service('down')],
    STAYS_UP,
    '',
  ],
  [
    'the last instance of all sites',
    [service('A'), service('down')],
    [service('A'), service('down')],
    '',
  ],
  ["a site's last IPv6 address", [service('A AAAA'), service('A')], STAYS_UP, 'address_lost AAAA'],
  [
    'the last IPv6 address of all sites',
    [service('A AAAA'), service('A')],
    [service('A AAAA'), service('A')],
    '',
  ],
  [
    'a name that moves into a view',
    [records('A'), aliasOf(hidden('web.'))],
    [records('A'), web('A')],
    'target_hidden web.',
  ],
  ['a new alias within a view', [missing(), aliasOf(hidden('web.'))], [missing(), web('A')], ''],
  [
    'an alias that moves between two hidden services',
    [aliasOf(hidden('x.')), aliasOf(hidden('web.'))],
    [aliasOf(service('A', 'x.')), web('A')],
    '',
  ],
  [
    'an alias that becomes a plain record',
    [web('AAAA'), records('A')],
    [web('A'), records('A')],
    '',
  ],
])('for a site or a view: %s', (_, restricted, unrestricted, expected) => {
  const risk = findClientRisk(changeOf(...restricted), changeOf(...unrestricted))
  expect(risk === undefined ? '' : format(risk)).toBe(expected)
})
