import { expect, test } from 'vitest'
import { readOperation } from '../support/linearizability.ts'
import { emptyHistory, type History, type RecordedOperation, type Registration } from './history.ts'
import { judge } from './judges.ts'
import { coverageOf, formatCoverage, formatReport } from './report.ts'
import { drawKinds, drawSchedule, FAULT_KINDS, faultKinds, type Fault } from './schedule.ts'
import {
  drawSite,
  OUTSIDE_DOMAIN,
  SITE_WORDS,
  UPSTREAMS,
  wordsOf,
  STANDBY,
  WEB_HOSTS,
  type Site,
} from './site.ts'

// All times in this file are seconds.
type Span = readonly [start: number, end: number]

const SITE: Site = { layout: 'three', timing: 'short', features: ['names', 'forwarding'] }
const OPTIONS = { seed: 7, minutes: 40, clients: 8, site: SITE, isStarved: false }
const ADDRESS = '10.100.0.1'

const period = ([start, end]: Span) => ({ start: start * 1_000, end: end * 1_000 })
const times = ([start, end]: Span): number[] =>
  Array.from({ length: end - start + 1 }, (_, i) => (start + i) * 1_000)

function historyOf(parts: Partial<History>): History {
  const counterWrites = times([1, 500]).map((time) => ({ member: 'b', time, value: time }) as const)
  return { ...emptyHistory(drawSchedule(OPTIONS, [])), counterWrites, ...parts }
}

function put(span: Span, value: string, result: RecordedOperation['result']): RecordedOperation {
  return { key: 'k', member: 'a', condition: 'always', value, result, ...period(span) }
}

function read(time: number, value: string): RecordedOperation {
  return { ...readOperation('k', value, time * 1_000), member: 'a' }
}

/** Member a's answers, one per second. */
function answers(span: Span, addresses: readonly string[] | undefined, service = 'app') {
  return times(span).map((start) => {
    return { member: 'a', service, via: 'A', start, end: start, addresses } as const
  })
}

/** A client that member b confirms until the end of `span`, when it crashes or deregisters. */
function client(kind: Registration['client'], span: Span, how: 'crash' | 'leave'): Registration {
  const { start, end: stop } = period(span)
  const confirmations = times(span).map((time) => ({ member: 'b', time }) as const)
  const end = how === 'crash' ? { time: stop } : ({ time: stop, member: 'b' } as const)
  return { service: 'app', address: ADDRESS, client: kind, start, confirmations, stop, end }
}

const LEFT = [client('http', [0, 100], 'leave')]
const CUT: Fault = {
  kind: 'cut',
  members: ['a'],
  peers: ['b', 'c'],
  direction: 'both',
  ...period([90, 200]),
}
const KILL: Fault = { kind: 'kill', members: ['c'], programs: ['server'], ...period([90, 400]) }
const STALLS: Fault = {
  kind: 'stalls',
  members: ['b'],
  stallMs: 4_000,
  calmMs: 2_000,
  ...period([0, 200]),
}
const HOSTS_OFF: Fault = { kind: 'hosts-off', members: [], hosts: WEB_HOSTS, ...period([50, 200]) }
const statuses = (subject: string) =>
  times([100, 150]).map((time) => {
    const problems = [{ code: 'any', subjects: [subject] }]
    return { member: 'a', time, isReady: true, problems } as const
  })
const withSite = (site: Partial<Site>) =>
  drawSchedule({ ...OPTIONS, site: { ...SITE, ...site } }, [])
const LONG = withSite({ timing: 'long' })
const ON_A = { members: ['a'], ...period([90, 200]) } as const
const HOST_OFF: Fault = { ...HOSTS_OFF, hosts: WEB_HOSTS.slice(0, 1) }
const problemAt = (time: number, code: string): History['statuses'] => [
  {
    member: 'a',
    time: time * 1_000,
    isReady: true,
    problems: [{ code, subjects: [], message: '' }],
  },
]
const upstreamsDown = (count: number): Fault[] => {
  const servers = UPSTREAMS[OUTSIDE_DOMAIN]?.slice(0, count) ?? []
  return [{ ...ON_A, kind: 'upstream-down', members: [], servers, manner: 'silent' }]
}
const failing = (call: string): Fault[] => [{ ...ON_A, kind: 'call', call, error: 'EIO' }]
const CRASH: History['crashes'] = [{ member: 'a', time: 100_000 }]
/** The second client leaves while the first, on member b, has not been confirmed for 2 s. */
const handoverDuringPause = (member: 'b' | 'c'): Partial<History> => ({
  registrations: [
    { ...client('grpc', [0, 90], 'crash'), stop: 300_000, end: { time: 300_000 } },
    client('grpc', [9, 92], 'leave'),
  ],
  faults: [{ ...KILL, kind: 'pause', members: [member] }],
  answers: answers([93, 99], []),
})

test.each<[string, readonly string[], Partial<History>]>([
  [
    'a write that was given up applies before the next',
    [],
    { operations: [put([1, 4], '1', 'unknown'), read(5, '1'), put([6, 7], '2', 'applied')] },
  ],
  [
    'a write that was given up applies after the next',
    ['undone'],
    { operations: [put([1, 4], '1', 'unknown'), put([5, 6], '2', 'applied'), read(7, '1')] },
  ],
  [
    'an acknowledged write vanishes',
    ['lost'],
    { operations: [put([1, 2], '1', 'applied'), put([3, 4], '2', 'applied'), read(5, '1')] },
  ],
  [
    'a conditional write ignores its condition',
    ['linearizable'],
    { operations: [{ ...put([1, 2], '1', 'applied'), condition: 'exists' }] },
  ],
  [
    'a member returns an overwritten config',
    ['stale'],
    { counterReads: [{ member: 'a', time: 20_000, value: 10_000 }] },
  ],
  [
    'a member goes back to an older config',
    ['stale'],
    { counterReads: [10_000, 9_000].map((value) => ({ member: 'a', time: 10_000, value })) },
  ],
  ['a new instance is not there yet', [], { registrations: LEFT, answers: answers([0, 2], []) }],
  ['one answer omits it', ['missing'], { registrations: LEFT, answers: answers([50, 50], []) }],
  [
    'an answer omits it after another member has died',
    ['missing'],
    { registrations: LEFT, faults: [KILL], answers: answers([95, 95], []) },
  ],
  [
    'a deregistered instance stays',
    ['dead'],
    { registrations: LEFT, answers: answers([100, 110], [ADDRESS]) },
  ],
  [
    'another client holds the address',
    [],
    {
      registrations: [...LEFT, client('grpc', [50, 200], 'leave')],
      answers: answers([100, 190], [ADDRESS]),
    },
  ],
  [
    'a crashed HTTP client stays for 15 s',
    [],
    { registrations: [client('http', [0, 9], 'crash')], answers: answers([9, 24], [ADDRESS]) },
  ],
  [
    'a crashed HTTP client stays for as long as a member is down',
    ['dead'],
    {
      registrations: [client('http', [0, 90], 'crash')],
      faults: [KILL],
      answers: answers([90, 135], [ADDRESS]),
    },
  ],
  [
    'a crashed gRPC client stays without a cause',
    ['dead'],
    { registrations: [client('grpc', [0, 9], 'crash')], answers: answers([9, 20], [ADDRESS]) },
  ],
  [
    'a gRPC client stays for 40 s after it was redirected and crashed',
    [],
    {
      registrations: [{ ...client('grpc', [0, 9], 'crash'), wasExpectedToMove: true }],
      answers: answers([9, 49], [ADDRESS]),
    },
  ],
  [
    'a gRPC client stays for five minutes after it crashed beside a member',
    [],
    {
      registrations: [client('grpc', [0, 95], 'crash')],
      faults: [KILL],
      answers: answers([95, 395], [ADDRESS]),
    },
  ],
  ...(['a', 'other'] as const).map((subject): [string, string[], Partial<History>] => [
    `an isolated member is outdated, and a problem names "${subject}"`,
    subject === 'a' ? [] : ['silent'],
    {
      registrations: [client('persistent', [0, 100], 'leave')],
      faults: [CUT],
      answers: answers([100, 150], [ADDRESS]),
      statuses: statuses(subject),
    },
  ]),
  [
    'the standby replaces dead hosts',
    [],
    { faults: [HOSTS_OFF], answers: answers([60, 90], [STANDBY], 'shop') },
  ],
  [
    'dead hosts stay',
    ['dead', 'missing', 'silent'],
    { faults: [HOSTS_OFF], answers: answers([60, 90], WEB_HOSTS, 'shop') },
  ],
  ...[60, 100].map((start): [string, string[], Partial<History>] => [
    `a host that dies ${start} s after a peer began to stall stays for 14 s`,
    start === 60 ? [] : ['dead'],
    {
      faults: [STALLS, { ...HOST_OFF, ...period([start, 200]) }],
      answers: answers([start, start + 14], WEB_HOSTS, 'shop'),
    },
  ]),
  [
    'an instance is omitted while a stalling peer confirms it',
    ['missing'],
    { registrations: LEFT, faults: [{ ...STALLS, start: 5_000 }], answers: answers([99, 99], []) },
  ],
  ...(['b', 'c'] as const).map((lastAsked): [string, string[], Partial<History>] => [
    `an HTTP client that crashed on member ${lastAsked} stays for 80 s while b is overloaded`,
    lastAsked === 'b' ? [] : ['dead'],
    {
      registrations: [{ ...client('http', [0, 100], 'crash'), lastAsked }],
      faults: [STALLS],
      answers: answers([179, 180], [ADDRESS]),
    },
  ]),
  [
    'the name of a database returns its replica',
    ['dead', 'missing'],
    {
      primaries: [{ address: '10.0.0.41', start: 0 }],
      answers: answers([20, 21], ['10.0.0.42'], 'db'),
    },
  ],
  ['a member does not answer', ['available'], { answers: answers([30, 40], undefined) }],
  ['a server crashes', ['available'], { crashes: [{ member: 'a', time: 1_000 }] }],
  [
    'two of three members accept no write',
    ['available'],
    { faults: [KILL], counterWrites: [], answers: answers([200, 200], []) },
  ],
  ...[60, 70].map((end): [string, string[], Partial<History>] => [
    `a crashed HTTP client is listed ${end - 30} s after the other holder has left`,
    end === 60 ? [] : ['dead'],
    {
      registrations: [client('http', [0, 9], 'crash'), client('grpc', [0, 30], 'leave')],
      answers: [
        {
          member: 'a',
          service: 'app',
          via: 'list',
          ...period([end, end]),
          addresses: [],
          unhealthy: [ADDRESS],
        },
      ],
    },
  ]),
  ['a shared address goes with the paused member of its holder', [], handoverDuringPause('b')],
  ['a shared address goes while another member is paused', ['missing'], handoverDuringPause('c')],
  [
    'a dead host stays for three long intervals',
    [],
    { schedule: LONG, faults: [HOST_OFF], answers: answers([60, 140], WEB_HOSTS, 'shop') },
  ],
  [
    'a dead host leaves and returns within three long intervals',
    ['dead'],
    {
      schedule: LONG,
      faults: [HOST_OFF],
      answers: [
        ...answers([60, 70], WEB_HOSTS, 'shop'),
        ...answers([71, 99], WEB_HOSTS.slice(1), 'shop'),
        ...answers([100, 105], WEB_HOSTS, 'shop'),
      ],
    },
  ],
  [
    'hosts leave because they reject one member',
    ['dead', 'missing'],
    {
      faults: [{ ...ON_A, kind: 'hosts-reject', manner: 'reset' }],
      answers: answers([100, 105], [STANDBY], 'shop'),
    },
  ],
  [
    'a lone server without ports keeps a dead host',
    ['silent'],
    {
      schedule: withSite({ layout: 'one' }),
      faults: [HOST_OFF, { ...ON_A, kind: 'no-ports', start: 0 }],
      answers: answers([60, 90], WEB_HOSTS, 'shop'),
    },
  ],
  [
    'a drained host stays',
    ['dead'],
    {
      drains: [
        { service: 'shop', address: '10.0.0.21', ...period([49, 91]), certain: period([50, 90]) },
      ],
      answers: answers([55, 56], WEB_HOSTS, 'shop'),
    },
  ],
  [
    'the survivor beside a witness gives no answer',
    ['available'],
    {
      schedule: withSite({ layout: 'witness' }),
      faults: [{ ...KILL, members: ['b'] }],
      answers: answers([120, 130], undefined, 'unknown'),
    },
  ],
  [
    'outside names fail with one of two upstream servers',
    ['available'],
    { faults: upstreamsDown(1), answers: answers([95, 105], undefined, OUTSIDE_DOMAIN) },
  ],
  [
    'outside names fail with both upstream servers',
    [],
    { faults: upstreamsDown(2), answers: answers([95, 105], undefined, OUTSIDE_DOMAIN) },
  ],
  [
    'DNS fails with a call that it needs',
    [],
    { faults: failing('sendmmsg'), answers: answers([95, 105], undefined, 'shop') },
  ],
  [
    'DNS fails with another call',
    ['available'],
    { faults: failing('connect'), answers: answers([95, 105], undefined, 'shop') },
  ],
  ['a failed sync ends the server', [], { faults: failing('fsync'), crashes: CRASH }],
  ['another call ends it', ['available'], { faults: failing('statfs'), crashes: CRASH }],
  ['a problem follows a fault', [], { faults: [CUT], statuses: problemAt(220, 'peer_lost') }],
  ['that problem stays', ['alarm'], { faults: [CUT], statuses: problemAt(260, 'peer_lost') }],
  ['a member is still unfit', [], { faults: [CUT], statuses: problemAt(260, 'member_unfit') }],
  ['it stays unfit', ['alarm'], { faults: [CUT], statuses: problemAt(320, 'member_unfit') }],
  ['equal versions are said to differ', ['alarm'], { statuses: problemAt(99, 'versions_differ') }],
  [
    'the site implies a problem',
    [],
    { schedule: withSite({ features: ['previous'] }), statuses: problemAt(99, 'versions_differ') },
  ],
])('if %s, the judges %j object', (_title, judges, parts) => {
  const found = new Set(judge(historyOf(parts)).map((finding) => finding.judge))
  expect([...found].toSorted()).toEqual(judges)
})

test('a report has the seed, the preceding faults and the offending history', () => {
  const operations = [put([95, 98], '1', 'unknown'), put([99, 99], '2', 'applied'), read(110, '1')]
  const history = historyOf({ operations, faults: [CUT] })
  expect(formatReport(history, judge(history))).toMatch(
    /UNDONE.*at 90.00 s: cut a for 110 s.*put 1: unknown.*read 1.*Seed 7 .*: 1 finding/s,
  )
})

test('a seed always gives the same schedule, in which faults of every kind overlap', () => {
  const kinds = faultKinds(SITE)
  const { faults } = drawSchedule(OPTIONS, kinds)
  expect(drawSchedule(OPTIONS, kinds).faults).toEqual(faults)
  expect(new Set(faults.map(({ kind }) => kind))).toEqual(new Set(kinds))
  expect(faults.some(({ start }, i) => start < (faults[i - 1]?.end ?? 0))).toBe(true)
})

test('a hundred seeds draw every feature and every kind of fault', () => {
  const words = Array.from({ length: 100 }, (_, seed) => {
    const site = drawSite(seed)
    return [...wordsOf(site), ...drawKinds(seed, site)]
  })
  expect(new Set(words.flat())).toEqual(new Set([...SITE_WORDS, ...FAULT_KINDS]))
})

test('a site has what was asked for, unless that is impossible', () => {
  const words = wordsOf(drawSite(1, ['five', 'long', 'ipv6', 'no-auth']))
  expect(words).toEqual(expect.arrayContaining(['five', 'long', 'ipv6']))
  expect(words).not.toContain('auth')
  expect(() => drawSite(1, ['one', 'floating'])).toThrow('cannot have')
})

test('a summary counts the runs with each feature, fault and call, and names the rest', () => {
  const runs = [{ faults: [CUT, CUT] }, { schedule: LONG, failedCalls: ['statfs:EIO'] }]
  expect(formatCoverage(runs.map((parts) => coverageOf(historyOf(parts), [])))).toMatch(
    /three 2, short 1, long 1.*covered: one,.*Faults: cut 1\n.*kill.*Calls: statfs:EIO 1\n/s,
  )
})

test.each([
  ['dns_failing', []],
  ['disk_low', ['silent']],
])('while a failing call silences DNS, the problem %s gives the findings %j', (code, expected) => {
  const history = historyOf({
    faults: [{ kind: 'call', call: 'sendmmsg', error: 'EPERM', ...ON_A }],
    answers: answers([100, 150], undefined),
    statuses: [{ member: 'a', time: 140_000, isReady: true, problems: [{ code, subjects: [] }] }],
  })
  expect(judge(history).map((finding) => finding.judge)).toEqual(expected)
})
