import { expect, test } from 'vitest'
import { buildStatusReport } from '../../../src/app/cli/status/report.ts'

test.each([
  ['disk_full', 'disk_full', 'error'],
  ['broken_zone', 'zone_broken', 'warning'],
])('%s is listed once, also for a server of 0.4.0', (counted, code, status) => {
  const overview = { services: 1, counts: { [counted]: 1 } }
  const problems = [{ code, severity: status }]
  const old = buildStatusReport({}, overview, { health: { problems: [] } })
  expect(old).toMatchObject({ status, problems })
  const current = buildStatusReport({}, { ...overview, problems }, { health: { problems } })
  expect(current).toMatchObject({ status, problems })
})
