import { expect, test } from 'vitest'
import { buildStatusReport } from '../../../src/app/cli/status/report.ts'

test.each([
  ['disk_full', 'disk_full', 'error'],
  ['broken_zone', 'zone_broken', 'warning'],
])('%s is listed once, also for a server of 0.4.0', (counted, code, status) => {
  const overview = { services: 1, needs: [], counts: { [counted]: 1 } }
  const me = { canSave: true } as never
  const problems = [{ code, severity: status }]
  const old = buildStatusReport(me, overview as never, { health: { problems: [] } } as never)
  expect(old).toMatchObject({ status, problems })
  const current = buildStatusReport(
    me,
    { ...overview, problems } as never,
    { health: { problems } } as never,
  )
  expect(current).toMatchObject({ status, problems })
})
