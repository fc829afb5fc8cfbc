import { expect, test } from 'vitest'
import { formatStatus } from '../../../src/app/cli/status/format.ts'
import type { StatusReport } from '../../../src/app/cli/status/report.ts'

const REPORT: StatusReport = {
  status: 'error',
  verdict: 'Healthy: tolerates the loss of 1 member',
  services: { total: 700, down: 600, degraded: 0, stopped: 0 },
  problems: [
    {
      code: 'disk_full',
      severity: 'error',
      message: 'A word. '.repeat(15),
      advice: 'Run',
      command: 'df',
      area: 'cluster',
      effect: '',
      members: [],
      subjects: [],
    },
  ],
  names: Array.from({ length: 500 }, (_, n) => ({
    name: n === 0 ? 'a;b' : `\u001B[2Jproviders:${'long.'.repeat(30)}`,
    group: 'DEFAULT_GROUP',
    namespace: '7f3c',
    namespaceName: 'Shop',
    extraName: undefined,
    status: 'down',
    reasons: ['expired'],
    since: '1970-01-01T00:00:00Z',
  })),
  isOpen: false,
}

test('a large outage fits the terminal, with names, ages and a safe command', () => {
  const text = formatStatus(REPORT, { width: 110, hasColor: false, now: 240_000 })
  const lines = text.split('\n')
  expect(lines.length).toBeLessThanOrEqual(24)
  expect(lines.filter((line) => line.length > 110 || /\p{Cc}/u.test(line))).toEqual([])
  expect(text).toMatch(/^a;b in Shop +down +4 min +the last instance stopped/m)
  expect(text).toContain(
    "For 592 more: cairn service list\nFor the instances: cairn why 'a;b' --namespace 7f3c",
  )
})

test.each([
  ['shop', 'shop'],
  ['shop.api', 'shop.api --namespace public'],
])('the suggested command finds the service %s', (name, args) => {
  const names = REPORT.names.map((service) => ({ ...service, name, namespace: 'public' }))
  const text = formatStatus({ ...REPORT, names }, { width: 100, hasColor: false, now: 0 })
  expect(text.split('\n')).toContain(`For the instances: cairn why ${args}`)
})

test('colour marks the status', () => {
  expect(formatStatus(REPORT, { width: 100, hasColor: true, now: 0 })).toContain('\u001B[31mdown')
})

test.each([
  [100, 0, 'Something needs repair now.'],
  [100, 1, 'Users are affected.'],
  [Infinity, 0, 'Something needs repair now.'],
])('an error at the width %s with %s services down begins with %j', (width, down, headline) => {
  const report = { ...REPORT, status: 'error' as const, services: { ...REPORT.services, down } }
  expect(formatStatus(report, { width, hasColor: false, now: 0 }).split('\n')[0]).toBe(headline)
})
