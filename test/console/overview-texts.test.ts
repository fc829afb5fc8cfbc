import { afterEach, expect, test } from 'vitest'
import { headlineOf } from '../../src/console/pages/overview/headline.ts'
import { overviewTexts } from '../../src/console/pages/overview/texts.ts'
import { describeEdits } from '../../src/console/components/edit-texts.ts'
import { instanceTexts } from '../../src/console/components/feed-texts.ts'
import { setLanguage } from '../../src/console/i18n.ts'

const LOST = {
  code: 'no_instance',
  level: 'bad',
  namespace: 'public',
  group: 'DEFAULT_GROUP',
  name: 'billing',
  instance: '10.0.0.7:8080',
  count: 0,
  of: 0,
  since: new Date(2026, 0, 5, 9, 41).toISOString(),
} as const
const DEAD = { ...LOST, code: 'no_healthy', instance: null, count: 1, of: 1 } as const

afterEach(() => setLanguage('en'))

test('a service without instances is reported with the time and the last address', () => {
  setLanguage('en')
  const { summary, detail } = overviewTexts().problems.no_instance
  expect(summary(LOST)).toBe(
    '{name} has been down since 09:41: it lost its last instance after a heartbeat timeout',
  )
  expect(detail(LOST)).toBe('The instance was 10.0.0.7:8080. DNS returns no addresses.')
  setLanguage('zh')
  const chinese = overviewTexts().problems.no_instance
  expect(chinese.summary(LOST)).toBe('{name} 自 09:41 起故障：因心跳超时失去了最后一个实例')
  expect(chinese.detail(LOST)).toBe('该实例是 10.0.0.7:8080。DNS 没有可返回的地址。')
})

test('a service whose heartbeats are denied is reported with the reason', () => {
  setLanguage('en')
  const { summary, detail } = overviewTexts().problems.no_instance
  const refused = { ...LOST, refused: 'none' } as const
  expect(summary(refused)).toBe(
    '{name} has been down since 09:41: it lost its last instance because heartbeats were rejected',
  )
  expect(detail(refused)).toBe(
    'The instance was 10.0.0.7:8080 (no credentials). DNS returns no addresses.',
  )
})

test.each(['no_healthy', 'unhealthy'] as const)('%s describes what DNS returns', (code) => {
  setLanguage('en')
  const { detail } = overviewTexts().problems[code]
  expect(detail({ ...DEAD, code, dnsAnswer: 'fail_open' })).toBe(
    'DNS still returns unhealthy instances as a fallback.',
  )
  expect(detail({ ...DEAD, code, dnsAnswer: 'empty' })).toBe('DNS returns no addresses.')
})

test('a problem of an extra name does not call the whole service down', () => {
  const extra = { ...DEAD, reasons: ['no_replica'], extraName: 'db-read' } as const
  setLanguage('en')
  const { no_healthy: down, degraded } = overviewTexts().problems
  expect(down.summary(extra)).toBe('The name db-read of {name} is down')
  expect(degraded.summary(extra)).toBe('The name db-read of {name} is degraded')
  expect(down.summary({ ...DEAD, reasons: ['no_replica'] })).toBe('{name} is down')
  setLanguage('zh')
  expect(overviewTexts().problems.no_healthy.summary(extra)).toBe('{name} 的域名 db-read 故障')
})

test('the headline counts the services with the worst status', () => {
  setLanguage('en')
  const counts = { no_healthy: 600, no_instance: 2, unhealthy: 1 }
  expect(headlineOf({ counts: { open: 1 }, problems: [] })).toEqual([
    'Everything is healthy',
    'good',
  ])
  expect(headlineOf({ counts, problems: [] })).toEqual(['602 services are down', 'bad'])
  expect(headlineOf({ counts: { unhealthy: 1 }, problems: [] })[0]).toBe('One service is degraded')
})

test('the removal text mentions missed heartbeats, and the address if there is only one', () => {
  setLanguage('en')
  const { removed } = instanceTexts()
  expect(removed(1, '10.0.0.7:8080')).toBe('10.0.0.7:8080 removed after heartbeat timeout')
  expect(removed(4, null)).toBe('4 instances removed after heartbeat timeout')
  setLanguage('zh')
  expect(instanceTexts().removed(1, '10.0.0.7:8080')).toBe('10.0.0.7:8080 心跳超时，已移除')
})

test('the headline names a problem of the server in both languages', () => {
  const texts = { message: 'The disk of c is full.', effect: '', advice: '', command: '' }
  const problems = [
    {
      code: 'disk_full',
      area: 'server',
      severity: 'error',
      members: ['c'],
      subjects: [],
      ...texts,
    },
  ] as const
  expect(headlineOf({ counts: {}, problems })).toEqual(['The disk of c is full', 'bad'])
  setLanguage('zh')
  expect(headlineOf({ counts: {}, problems })[0]).toBe('c 的磁盘已满')
})

test('an update is described by its fields', () => {
  const edits = [
    { field: 'weight', from: '2', to: '5' },
    { field: 'metadata.dns.split', from: '', to: 'version=v2:5' },
    { field: 'check.timeoutMs', from: '', to: '2000' },
    { field: 'clusters.HZ.check.password', from: '', to: '' },
    { field: 'more', from: '', to: '3' },
  ]
  expect(describeEdits(edits)).toBe(
    'weight 2 → 5, traffic split none → version=v2:5, check timeout none → 2 s, ' +
      'health check password in cluster HZ changed, 3 more',
  )
  setLanguage('zh')
  expect(describeEdits(edits.slice(0, 1))).toBe('权重 2 → 5')
})
