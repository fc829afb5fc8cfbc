import { expect, test } from 'vitest'
import {
  parseMemberReport,
  type ClusterFacts,
  type MemberReport,
  type ServerFacts,
} from '../../../src/core/problems/facts.ts'
import { assessCluster } from '../../../src/core/problems/health.ts'
import {
  buildRaftView,
  type EtcdMemberStatus,
  type EtcdStatus,
} from '../../../src/core/cluster/raft-status.ts'
import { serverFault } from '../../../src/core/problems/server-faults.ts'
import { ref } from '../registry/build.ts'

const DAY = 86_400_000
const STATUS: EtcdStatus = {
  leader: 'a',
  term: 1,
  index: 1,
  applied: 1,
  version: '3.4.23',
  fileBytes: 10,
  usedBytes: 10,
  quotaBytes: 100,
  isFull: false,
}

interface Change {
  /** Null makes the member a witness. */
  readonly server?: Partial<ServerFacts> | null
  readonly report?: Partial<MemberReport>
  readonly etcd?: Partial<EtcdMemberStatus>
  readonly status?: Partial<EtcdStatus>
}
type Changes = Readonly<Record<string, Change>>

function assess(changes: Changes, names = 'abc', facts: Partial<ClusterFacts> = {}) {
  const all = Array.from(names, (name) => ({ name, host: `${name}.test`, ...changes[name] }))
  const servers = all.flatMap(({ name, host, server, report }): ServerFacts[] => {
    const said = { ...parseMemberReport({ name }), ...report }
    return server === null
      ? []
      : [{ name, host, state: 'UP', version: '0.4.0', report: said, ...server }]
  })
  const members = Array.from(all, ({ name, host, etcd, status }) => {
    return { id: name, name, host, isLearner: false, status: { ...STATUS, ...status }, ...etcd }
  })
  return assessCluster({ now: 0, raft: buildRaftView(members), servers, ...facts })
}

const everyone = (change: Change): Changes => ({ a: change, b: change, c: change })
const NO_ETCD: Change = { etcd: { status: undefined } }
const OFF: Change = { ...NO_ETCD, server: { state: 'DOWN', report: undefined } }
const LEADERLESS: Change = { status: { leader: undefined }, report: { canWrite: false } }
const STALLED: Change = { report: { areWritesStalled: true } }
const ownCertificate = (endsAt: number, startsAt = -999 * DAY): Change => ({
  report: { certificates: { 'cluster.cert': { startsAt, endsAt } } },
  etcd: { certificate: { startsAt, endsAt } },
})

test.each([
  ['a', 'Healthy: tolerates no failure'],
  ['abc', 'Healthy: tolerates the loss of 1 member'],
  ['abcd', 'Healthy: tolerates the loss of 1 member'],
  ['abcde', 'Healthy: tolerates the loss of 2 members'],
])('the members %s are %s', (names, verdict) => {
  expect(assess({}, names)).toMatchObject({ verdict, problems: [] })
})

test.each([
  ['UP', 'Needs attention', 'member_unfit'],
  ['SUSPICIOUS', 'Needs attention', 'member_unfit'],
  ['DOWN', 'Degraded', 'member_down'],
] as const)('an unfit member that is %s and does not reply gives %s', (state, verdict, code) => {
  const health = assess({ c: { server: { state, report: undefined } } }, 'abc', { unfit: ['c'] })
  expect(health.verdict).toContain(verdict)
  expect(health.problems).toMatchObject([{ code, members: ['c'] }])
})

test('a server behind a cut is not taken for lost', () => {
  const changes: Changes = { b: { server: { state: 'DOWN' } }, c: { server: null } }
  const { status, problems } = assess(changes, 'abc', { splitOff: ['b'] })
  expect(status).toBe('degraded')
  expect(problems).toMatchObject([{ code: 'servers_cut', members: ['b'] }])
})

test.each<[string, Changes, string, readonly string[]]>([
  ['a witness', { c: { server: null } }, 'healthy 1', []],
  [
    'an older member',
    {
      a: { report: { settings: { x: '1' } } },
      b: { report: { settings: { x: '1' } } },
      c: { server: { report: undefined, version: '0.3.0' } },
    },
    'degraded 1',
    ['versions_differ a,b,c'],
  ],
  [
    'a missing CA key',
    { b: { report: { ca: 'missing_key' } } },
    'degraded 1',
    ['ca_key_missing b'],
  ],
  [
    'two trusted CAs',
    { a: { report: { ca: 'replacing' } }, b: { report: { ca: 'missing_key' } } },
    'degraded 1',
    ['ca_replacement_unfinished a'],
  ],
  ['a dead etcd', { c: NO_ETCD }, 'degraded 0', ['etcd_down c']],
  ['a dead witness', { c: { ...NO_ETCD, server: null } }, 'degraded 0', ['etcd_down c']],
  ['a stopped host', { c: OFF }, 'degraded 0', ['member_down c']],
  ['a stopped server', { c: { server: { state: 'DOWN' } } }, 'degraded 1', ['member_down c']],
  [
    'a member that is cut off from etcd',
    { c: { report: { canWrite: false } } },
    'degraded 1',
    ['member_cannot_write c'],
  ],
  [
    'a learner that never started',
    { c: { server: null, etcd: { status: undefined, isLearner: true, name: '' } } },
    'degraded 0',
    ['etcd_learner c.test'],
  ],
  [
    'no quorum',
    { a: LEADERLESS, b: OFF, c: OFF },
    'failing 0',
    ['no_quorum b,c', 'member_down b', 'member_down c'],
  ],
  [
    'no leader, before the members notice',
    everyone({ status: { leader: undefined } }),
    'failing 0',
    ['no_quorum '],
  ],
  [
    'lost data',
    { b: { report: { canWrite: false, isDataLost: true } } },
    'failing 0',
    ['data_lost b'],
  ],
  [
    'a full etcd',
    everyone({ status: { isFull: true, fileBytes: 100 }, report: { canWrite: false } }),
    'failing 0',
    ['etcd_full '],
  ],
  ['timeouts on most members', { b: STALLED, c: STALLED }, 'failing 0', ['writes_stalled a']],
  [
    'timeouts behind a bad path to the leader',
    { a: NO_ETCD, b: STALLED },
    'failing 0',
    ['writes_stalled a', 'etcd_down a'],
  ],
  [
    "that path from the leader's side",
    { a: STALLED, b: OFF, c: OFF },
    'failing 0',
    ['writes_stalled a', 'member_down b', 'member_down c'],
  ],
  [
    'timeouts on the only running server beside a witness',
    { a: STALLED, b: OFF, c: { server: null } },
    'failing 0',
    ['writes_stalled a', 'member_down b'],
  ],
  [
    'timeouts on a follower that reaches nobody',
    { a: OFF, b: OFF, c: STALLED },
    'degraded 0',
    ['member_down a', 'member_down b'],
  ],
  ["a leader's blocked client port", { a: NO_ETCD }, 'degraded 0', ['etcd_down a']],
  ['a bad path to a follower', { c: { ...NO_ETCD, ...STALLED } }, 'degraded 0', ['etcd_down c']],
  [
    "that path from the follower's side",
    { a: NO_ETCD, b: NO_ETCD, c: STALLED },
    'degraded 0',
    ['etcd_down a', 'etcd_down b'],
  ],
  ['an etcd at 79% of its quota', { b: { status: { fileBytes: 79 } } }, 'healthy 1', []],
  [
    'an etcd at 80% of its quota',
    { b: { status: { fileBytes: 80 } } },
    'degraded 1',
    ['etcd_nearly_full b'],
  ],
  ['an unknown quota', { b: { status: { quotaBytes: undefined } } }, 'healthy 1', []],
  [
    'a password that etcd refuses',
    everyone({ report: { isRefusedByEtcd: true, canWrite: false } }),
    'failing 0',
    ['etcd_refuses a,b,c'],
  ],
  [
    'one member with an old password',
    { b: { report: { isRefusedByEtcd: true, canWrite: false } } },
    'degraded 1',
    ['etcd_refuses b'],
  ],
  [
    'refused compaction',
    everyone({ report: { isCompactionRefused: true } }),
    'degraded 1',
    ['compaction_refused a,b,c'],
  ],
  ['certificates with 15 days left', everyone(ownCertificate(15 * DAY)), 'healthy 1', []],
  [
    'certificates with 13 days left',
    everyone(ownCertificate(13 * DAY)),
    'degraded 1',
    ['certificate_expiring a,b,c'],
  ],
  [
    'a short-lived certificate that is due for renewal',
    { a: ownCertificate(DAY, -2 * DAY) },
    'healthy 1',
    [],
  ],
  [
    'a short-lived certificate that was renewed after the report',
    {
      a: {
        report: { ...ownCertificate(DAY, -2 * DAY).report, ca: 'ready' },
        etcd: { certificate: { startsAt: -999 * DAY, endsAt: 3 * DAY } },
      },
    },
    'healthy 1',
    [],
  ],
  [
    'a witness with 29 days left',
    { c: { ...ownCertificate(29 * DAY), server: null } },
    'degraded 1',
    ['certificate_expiring c'],
  ],
  [
    'an expired witness',
    { c: { server: null, etcd: { status: undefined, isCertificateExpired: true } } },
    'degraded 0',
    ['certificate_expired c'],
  ],
  [
    'expired certificates while writes still work',
    everyone({ ...ownCertificate(-1), ...NO_ETCD }),
    'degraded 0',
    ['certificate_expired a,b,c'],
  ],
  [
    'a forwarder on one member',
    { a: { report: { settings: { 'dns.forward': '1' } } } },
    'degraded 1',
    ['setting_differs b,c'],
  ],
  [
    'a zone on one member',
    { c: { report: { zones: { 'a.test.': '1' } } } },
    'degraded 1',
    ['zone_differs a,b'],
  ],
])('%s', (_, changes, verdict, expected) => {
  const { status, toleratedFailures, problems } = assess(changes)
  expect(`${status} ${toleratedFailures}`).toBe(verdict)
  expect(problems.map(({ code, members }) => `${code} ${members.join()}`)).toEqual(expected)
})

test('a difference names the setting and the command, but no digest', () => {
  const { problems } = assess({ a: { report: { settings: { 'dns.forward': 'DIGEST' } } } })
  expect(problems).toMatchObject([
    {
      message: 'The setting dns.forward differs on b, c from a.',
      advice:
        'To keep the version of b, run `cairn cluster sync b && systemctl restart cairn` as root ' +
        'on each other member in turn. To keep that of a instead, run as root on b, c',
      command: 'cairn cluster sync a && systemctl restart cairn',
    },
  ])
  expect(JSON.stringify(problems)).not.toContain('DIGEST')
})

const floating = (isHeld: boolean, hasKeepalived = true): Change => ({
  report: { floating: { address: '10.0.0.53', isHeld, hasKeepalived } },
})
const BACKUPS = everyone(floating(false))

test.each<[string, Changes, readonly string[]]>([
  ['one holder', { ...BACKUPS, b: floating(true) }, []],
  ['no holder', BACKUPS, ['floating_address_unheld ']],
  ['a dead holder', { ...BACKUPS, a: OFF }, ['member_down a', 'floating_address_unheld ']],
  ['a silent member', { ...BACKUPS, a: { server: { report: undefined } } }, []],
  [
    'two holders',
    { ...everyone(floating(true)), b: floating(false) },
    ['floating_address_shared a,c'],
  ],
  [
    'a holder that hands over',
    {
      ...BACKUPS,
      a: {
        report: {
          ...floating(true).report,
          faults: [serverFault('not_ready', '', 'it is stopping')],
        },
      },
      b: floating(true),
    },
    ['not_ready a'],
  ],
  [
    'no keepalived',
    { ...BACKUPS, a: floating(true), c: floating(false, false) },
    ['keepalived_down c'],
  ],
])('the problems of a floating address with %s', (_, changes, expected) => {
  const { problems } = assess(changes)
  expect(problems.map(({ code, members }) => `${code} ${members.join()}`)).toEqual(expected)
})

test('a member that is refused for its expired certificate is told to rejoin, not to rescue', () => {
  const report = { ...ownCertificate(-1).report, ca: 'missing_key', canWrite: false } as const
  const { problems } = assess({ a: OFF, b: OFF, c: { ...NO_ETCD, report } })
  const commands = problems.map(({ command }) => command)
  expect(commands).toContain('cairn cluster remove c && cairn cluster token c')
  expect(commands).not.toContain('cairn cluster rescue')
})

test('two members are not safe, but do not stop a script that waits between joins', () => {
  expect(assess({}, 'ab')).toMatchObject({
    status: 'healthy',
    verdict: 'Not safe: tolerates no failure',
    problems: [{ code: 'two_members' }],
  })
})

test('without a quorum, the status warns of database names and advises no removal', () => {
  const { verdict, problems } = assess({ a: LEADERLESS, b: OFF, c: OFF })
  expect(verdict).toContain('database names can fail')
  expect(problems.map(({ advice }) => advice).join()).not.toContain('cluster remove')
})

test('a full disk precedes the failure of etcd that it causes', () => {
  const report = parseMemberReport({ faults: [{ code: 'disk_full' }, { code: 'from_the_future' }] })
  expect(assess({ c: { ...NO_ETCD, report } }).problems).toMatchObject([
    { code: 'disk_full', members: ['c'] },
    { code: 'etcd_down' },
  ])
})

test('a fault that all members report is one problem', () => {
  const report = parseMemberReport({ faults: [{ code: 'forwarding_down', subject: '10.0.0.2' }] })
  expect(assess(everyone({ report }))).toMatchObject({
    status: 'healthy',
    verdict: 'Needs attention: tolerates the loss of 1 member',
    problems: [{ members: ['a', 'b', 'c'], subjects: ['10.0.0.2'] }],
  })
})

test('two members without contact are one problem', () => {
  const { problems } = assess({
    b: { report: { lostPeers: ['c'] } },
    c: { report: { lostPeers: ['b'] } },
  })
  expect(problems).toMatchObject([{ message: 'Member b has lost contact with c.' }])
})

test.each([
  [['b'], 1],
  [['b', 'c'], 0],
])('if %j cannot reach an instance, %i members may fail', (members, toleratedFailures) => {
  const unreached = [{ ref: ref('db'), addresses: ['10.0.0.1:1'], members, cause: 'timed out' }]
  const databases = {
    rejectedMonitors: [],
    blindMonitors: [],
    blockedMonitors: [],
    unknownSources: [],
    missingWrites: [],
    staleReplicas: [],
    brokenReplicas: [],
    withoutRoles: [],
  }
  const services = {
    ...databases,
    failedHosts: [],
    drainedNewcomers: [],
    unchecked: [],
    unreached,
    sharedTargets: [],
    busy: [],
  }
  expect(assess({}, 'abc', { services })).toMatchObject({
    toleratedFailures,
    problems: [{ code: 'check_overruled', members }],
  })
})

test('the settings of a member of 0.12.0 include those that it lists apart', () => {
  const sent = { settings: { 'dns.ttl': '1' }, formerDefaults: { 'dns.forward_order': '2' } }
  expect(parseMemberReport(sent).settings).toEqual({ 'dns.ttl': '1', 'dns.forward_order': '2' })
})
