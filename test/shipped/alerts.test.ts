import { spawnSync } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { SLOW_MS } from '../support/eventually.ts'
import { renderRules } from '../../src/app/cli/prometheus/rules.ts'
import { hasProgram, notice } from '../support/databases/process.ts'
import { IS_LONG } from '../support/long.ts'
import { makeDirectory } from '../support/server.ts'
import { ALERT_CASES, degraded, membersUp, onMembers, ownProblem, problem } from './alert-cases.ts'
import { PAY_LABELS, present, PROBLEM_ALERT_CASES } from './problem-alert-cases.ts'

const CASES = [
  ...ALERT_CASES,
  ...PROBLEM_ALERT_CASES,
  withTargetLabels('disk_low', ['a']),
  withTargetLabels('etcd_full', ['a', 'b']),
]
const RUNBOOK = 'https://wiki.example.com/alerts'
const SHIPPED = new URL('../../grafana/alerts/', import.meta.url)
const rules = readFileSync(new URL('cairn.rules.yml', SHIPPED), 'utf8')
const names = [...rules.matchAll(/- alert: (\w+)/g)].map(([, name = '']) => name)
const HAS_PROMTOOL = hasProgram('promtool')
const NOTICE = notice(HAS_PROMTOOL, 'promtool')

const DB = 'namespace="prod",group="shop",service="db"'
const PAY = 'namespace="7f3c",group="shop",service="pay"'
const C_IS_DOWN = onMembers(problem('member_down', 'member="c"'), 1, 1)
const STALL = await present('writes_stalled')
const LATE_STALL = await present('writes_stalled', '_x5 1x9')
const NO_WRITES = onMembers('cairn_store_reachable', 0, 0)
const SERVFAILS = 'cairn_dns_responses_total{rcode="SERVFAIL"} 0+9x20'
const FAILED_DB = [
  `cairn_service_down{${DB}} 1`,
  `cairn_name_status{${DB},extra_name="db-read",status="down",reason="no_replica"} 1`,
]

/** Returns what a member reports when it reaches neither etcd nor its two peers. */
function alone(member: string, peers: readonly string[]): readonly string[] {
  const own = `instance="${member}"`
  return [
    `cairn_store_reachable{${own}} 0`,
    `cairn_cluster_tolerated_failures{${own}} 0`,
    `cairn_roles_unknown{${own}} 1`,
    `cairn_checks_cut_off{${own}} 1`,
    `cairn_service_down{${own},${DB}} 1`,
    `cairn_name_status{${own},${DB},status="down",reason="roles_unknown"} 1`,
    `cairn_dns_responses_total{${own},rcode="SERVFAIL"} 0+9x20`,
    ...peers.flatMap((peer) => [
      `${problem('member_down', `${own},member="${peer}"`)} 1`,
      `${problem('no_quorum', `${own},member="${peer}"`)} 1`,
      `cairn_peer_connections{${own},peer="${peer}"} 0`,
    ]),
  ]
}

/** A site's own labels on its scrape targets change neither the number of alerts nor their text. */
function withTargetLabels(code: string, members: readonly string[]) {
  const plain = PROBLEM_ALERT_CASES.find(({ entry }) => entry === code) ?? expect.unreachable(code)
  const firing = members.flatMap((member) =>
    reportedBy(member, plain.firing).map((line) => {
      return line.replace(/\}(?= \d+$)/, `,area="east",group="room-${member}"}`)
    }),
  )
  return { ...plain, firing }
}

function reportedBy(member: string, series: readonly string[]): readonly string[] {
  return series.map((line) => line.replace('{', `{instance="${member}",`))
}

/** Incidents with several symptoms, and all alerts that fire after ten minutes. */
const INCIDENTS: readonly (readonly [string, readonly string[], ...string[]])[] = [
  ['all names of a service are down', FAILED_DB, 'CairnServiceDown critical'],
  [
    'a contest',
    [...FAILED_DB, `cairn_role_conflicts{${DB},kind="contested"} 2`],
    'CairnContestedPrimary critical',
  ],
  [
    'only a superseded primary is left',
    [...FAILED_DB, `cairn_role_conflicts{${DB},kind="superseded"} 1`],
    'CairnServiceDown critical',
  ],
  [
    'the successor of a running superseded primary fails',
    [`cairn_service_down{${DB}} 0x4 1x9`, `cairn_role_conflicts{${DB},kind="superseded"} 1`],
    'CairnServiceDown critical',
    'CairnSupersededPrimary critical',
  ],
  [
    'a host is off',
    [
      ...membersUp(2, 0),
      ...C_IS_DOWN,
      ...onMembers(problem('etcd_down', 'member="c"'), 1, 1),
      ...onMembers('cairn_peer_connections{peer="c"}', 0, 0),
    ],
    'CairnMemberDead critical',
  ],
  ['a larger cluster loses a host', [...membersUp(2, 1), ...C_IS_DOWN], 'CairnMemberDead warning'],
  [
    'a member is isolated, and Prometheus still reaches it',
    [
      ...membersUp(2, 0).map((series) => series.replace(/^(up.*) 0$/, '$1 1')),
      ...C_IS_DOWN,
      `cairn_service_down{${DB}} 0`,
      ...alone('c', ['a', 'b']),
    ],
    'CairnMemberDead critical',
  ],
  [
    'a member of a larger cluster is isolated, and rejects the writes of its clients',
    [...membersUp(2, 1), ...C_IS_DOWN, ...alone('c', ['a', 'b'])],
    'CairnMemberCannotWrite critical',
    'CairnMemberDead warning',
  ],
  [
    'a member reaches etcd, but no peer',
    [
      ...membersUp(3, 0),
      ...C_IS_DOWN,
      ...onMembers('cairn_peer_connections{peer="c"}', 0, 0),
      'cairn_peer_connections{instance="c",peer="a"} 0',
    ],
    'CairnMemberDead critical',
  ],
  [
    'a host is off, and the other two cannot connect',
    [...membersUp(2, 0), ...C_IS_DOWN, 'cairn_peer_connections{peer="b"} 0'],
    'CairnMemberDead critical',
    'CairnPeerLost warning',
  ],
  [
    'the last member does not take over the floating address',
    [
      ...onMembers('up', 1, 0, 0),
      ...alone('a', ['b', 'c']),
      `${problem('floating_address_unheld')} 1`,
    ],
    'CairnNoMajority critical',
    'CairnFloatingAddressUnheld critical',
  ],
  [
    'two hosts are off',
    [...onMembers('up', 1, 0, 0), ...alone('a', ['b', 'c'])],
    'CairnNoMajority critical',
  ],
  [
    'a second host fails later',
    [
      ...onMembers('up', 1, '1x4 0x9', 0),
      'cairn_store_reachable 1x4 0x9',
      'cairn_cluster_tolerated_failures 0',
      `${problem('member_down', 'member="b"')} 0x4 1x9`,
      `${problem('member_down', 'member="c"')} 1`,
    ],
    'CairnMemberDead critical',
    'CairnNoMajority critical',
  ],
  [
    'a bad path to the leader stalls writes',
    [
      ...membersUp(3, 0),
      ...['a', 'b', 'c'].flatMap((member) => reportedBy(member, STALL)),
      ...onMembers(problem('member_down', 'member="a"'), 0, '0 1x9', '0 1x9'),
      `${problem('etcd_down', 'member="b"')} 0 1x9`,
    ],
    'CairnClusterProblem critical',
  ],
  [
    'writes stall after a host has failed',
    [...membersUp(2, 0), ...C_IS_DOWN, ...LATE_STALL],
    'CairnMemberDead critical',
    'CairnClusterProblem critical',
  ],
  [
    'writes stall after an etcd has failed',
    [...membersUp(3, 0), `${problem('etcd_down', 'member="c"')} 1`, ...LATE_STALL],
    'CairnEtcdDown critical',
    'CairnClusterProblem critical',
  ],
  [
    'a host is still off when a stall ends',
    [...membersUp(2, 0), ...C_IS_DOWN, ...(await present('writes_stalled', '1x4 stale'))],
    'CairnMemberDead critical',
  ],
  [
    'a host is off, and stalls are too short for their alert',
    [
      ...membersUp(2, 0),
      ...C_IS_DOWN,
      ...(await present('writes_stalled', `${'1 stale '.repeat(5)}1`)),
    ],
    'CairnMemberDead critical',
  ],
  [
    'a dead host takes a service down',
    [...FAILED_DB, `cairn_service_problems{${DB},problem="host_down",subject="h"} 1`],
    'CairnServiceDown critical',
  ],
  [
    'a dead host degrades a service',
    [`${degraded('h:80')} 1`, `cairn_service_problems{${PAY},problem="host_down",subject="h"} 1`],
    'CairnHostDown warning',
  ],
  [
    'a broken replica degrades a service',
    [
      `${degraded('h:80').replace(PAY, PAY_LABELS)} 1`,
      ...(await present('replica_broken', '1', { subject: 'h:80' })),
    ],
    'CairnServiceProblem warning',
  ],
  [
    'a certificate has expired',
    [
      ...(await present('certificate_expired', '1', { subject: 'dns.tls_cert' })),
      'cairn_tls_certificate_expiry_timestamp_seconds{setting="dns.tls_cert"} 60',
    ],
    'CairnClusterProblem critical',
  ],
  [
    'the certificate of a standalone server has expired',
    await present('certificate_expired', '1', { isStandalone: true }),
    'CairnClusterProblem critical',
  ],
  ['etcd is full', [...NO_WRITES, ...(await present('etcd_full'))], 'CairnClusterProblem critical'],
  [
    'etcd has lost its data',
    [...NO_WRITES, ...(await present('data_lost'))],
    'CairnClusterProblem critical',
  ],
  [
    'the etcd of servers that do not describe their problems is full',
    [...NO_WRITES, `${problem('etcd_full')} 1`],
    'CairnNoMajority critical',
  ],
  ['a problem has paused within its delay', await present('disk_low', '1x6 stale 1x9')],
  [
    'members of two releases word a problem differently',
    [...STALL, ...reportedBy('b', STALL).map((line) => line.replace('time out', 'stall'))],
    'CairnClusterProblem critical',
  ],
  [
    'the only upstream is dead',
    [`${ownProblem('forwarding_down')} 1`, SERVFAILS],
    'CairnForwardingDown critical',
  ],
  [
    'a server keeps crashing',
    [`${ownProblem('crash_loop')} 1x8 stale`, SERVFAILS],
    'CairnCrashLoop critical',
  ],
  [
    'a full disk stops etcd',
    [...membersUp(3, 0), `${ownProblem('disk_full')} 1`, `${problem('etcd_down', 'member="a"')} 1`],
    'CairnDiskFull critical',
  ],
  ['an operator restarts a server every minute', ['process_start_time_seconds 0+60x30']],
  ['a backup hangs', [`${ownProblem('backup_overdue')} 1`], 'CairnBackupFailed warning'],
  ['only Prometheus misses a member', membersUp(2, 1), 'CairnDown critical'],
  ['all members are off', onMembers('up', 0, 0, 0), 'CairnDown critical'],
  [
    'the only server dies during incidents of services',
    [
      'up 1x4 0x9',
      'cairn_service_down{service="a"} 1x4 stale',
      'cairn_name_status{service="b",extra_name="r",status="down"} 1x4 stale',
      'cairn_role_conflicts{service="c",kind="contested"} 2x4 stale',
      'cairn_role_conflicts{service="d",kind="superseded"} 1x4 stale',
      'cairn_primary_unconfirmed{service="e"} 1x4 stale',
    ],
    'CairnDown critical',
    'CairnServiceDown critical',
    'CairnExtraNameDown critical',
    'CairnContestedPrimary critical',
    'CairnSupersededPrimary critical',
    'CairnPrimaryUnconfirmed critical',
  ],
  [
    'the only server stops while a host is down',
    ['up 1x6 0x9', 'cairn_service_problems{problem="host_down",subject="10.0.0.7"} 1x6 stale'],
    'CairnDown critical',
    'CairnHostDown warning',
  ],
  [
    'a service recovers while the only server restarts',
    ['up 1x4 0 1x9', `cairn_service_down{${DB}} 1x4 stale 0x9`],
  ],
  ['only another job is scraped', ['up{job="other"} 1'], 'CairnDown critical'],
  ['a service of another job is down', [`cairn_service_down{job="other",${DB}} 1`]],
]

function labelsOf(text: string): Record<string, string> {
  return Object.fromEntries([...text.matchAll(/(\w+)="([^"]*)"/g)].map((match) => match.slice(1)))
}

/** Returns a promtool test that expects exactly the given `NAME SEVERITY` alerts at a minute. */
function scenario(name: string, lines: readonly string[], minute: number, all: readonly string[]) {
  const hasUp = lines.some((line) => /^up\b/.test(line))
  const input = [...lines, ...(hasUp ? [] : ['up 1'])].map((line) => {
    const [, metric, own = '', values = ''] = /^(\w+)(\{.*\})? (.+)$/.exec(line) ?? []
    const labels = Object.entries({ job: 'cairn', instance: 'a', ...labelsOf(own) })
    const series = `${metric}{${labels.map(([key, value]) => `${key}="${value}"`).join()}}`
    return { series, values: /^[\d.]+$/.test(values) ? `${values}x${minute}` : values }
  })
  const samples = all.map((alert) => {
    const [alertname, severity] = alert.split(' ')
    return { labels: `{alertname="${alertname}",severity="${severity}"}`, value: 1 }
  })
  const expr = 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
  const query = { expr, eval_time: `${minute}m`, exp_samples: samples }
  return { name, interval: '1m', input_series: input, promql_expr_test: [query] }
}

/** Runs promtool tests against the rules as `cairn prometheus rules` prints them. */
function runPromtool(tests: readonly object[]): string {
  const folder = makeDirectory()
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'rules.yml'), renderRules('cairn', RUNBOOK))
  // JSON is YAML.
  writeFileSync(join(folder, 'tests.yml'), JSON.stringify({ rule_files: ['rules.yml'], tests }))
  const args = ['test', 'rules', 'tests.yml']
  // With its small heap, promtool would spend much of its time collecting garbage.
  const env = { ...process.env, GOGC: '1000', GOMAXPROCS: '1' }
  const { stdout, stderr } = spawnSync('promtool', args, { cwd: folder, env, encoding: 'utf8' })
  return stdout + stderr
}

test('every alert has a case', () => {
  expect([...new Set(CASES.map(({ alert }) => alert))].toSorted()).toEqual(names.toSorted())
})

const SLOW = { timeout: SLOW_MS }

test.skipIf(!IS_LONG || !HAS_PROMTOOL)(`every alert fires, and stays quiet ${NOTICE}`, SLOW, () => {
  const tests = CASES.flatMap((each) => {
    const { alert, entry = alert, firing, quiet, summary, labels = '', minute = 3 } = each
    const all = { job: 'cairn', severity: 'warning', ...labelsOf(labels) }
    const annotations = { summary, runbook_url: `${RUNBOOK}#${entry.toLowerCase()}` }
    const expected = [{ exp_labels: all, exp_annotations: annotations }]
    return [
      {
        ...scenario(`${entry} fires`, firing, minute, [`${alert} ${all.severity}`]),
        alert_rule_test: [{ eval_time: `${minute}m`, alertname: alert, exp_alerts: expected }],
      },
      scenario(`${entry} stays quiet`, quiet, minute, []),
    ]
  })
  expect(runPromtool(tests)).toContain('SUCCESS')
})

test.skipIf(!IS_LONG || !HAS_PROMTOOL)(`an incident fires one alert ${NOTICE}`, () => {
  const tests = INCIDENTS.map(([name, series, ...alerts]) => scenario(name, series, 10, alerts))
  expect(runPromtool(tests)).toContain('SUCCESS')
})

test('the printed rules select only their job, and link to the given runbook', () => {
  const printed = renderRules('east', RUNBOOK)
  const exprs = printed.replaceAll(/^ +(?:#|- record).*\n|annotations:[^]*?runbook_url/gm, '')
  expect(exprs.match(/\b(?:cairn[_:][\w:]+|up)(?![\w:]|\{job="east"[,}])/g)).toBeNull()
  const pages = [...printed.matchAll(/runbook_url: (\S+)#/g)].map(([, url]) => url)
  expect(new Set(pages)).toEqual(new Set([RUNBOOK]))
})

test('a job may be named like a metric', () => {
  const expected = renderRules('job-name', RUNBOOK).replaceAll('job-name', 'cairn_east')
  expect(renderRules('cairn_east', RUNBOOK)).toBe(expected)
})

test('the Alertmanager example names only alerts and problems that exist', () => {
  const example = readFileSync(new URL('alertmanager.yml', SHIPPED), 'utf8')
  const used = [...example.matchAll(/Cairn(?:\(([\w|]+)\)|(\w+))/g)].flatMap(([, list, one]) =>
    (list ?? one ?? '').split('|').map((name) => `Cairn${name}`),
  )
  expect(used).toContain('CairnRaftLag')
  expect(used.filter((name) => !names.includes(name))).toEqual([])
  const codes = [...example.matchAll(/problem =~? "?([\w|]+)/g)].flatMap(([, list = '']) =>
    list.split('|'),
  )
  const labelled = new Set(CASES.map(({ labels = '' }) => labelsOf(labels)['problem']))
  expect(codes).toContain('no_quorum')
  expect(codes.filter((code) => !labelled.has(code))).toEqual([])
})
