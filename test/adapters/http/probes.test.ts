import { expect, test } from 'vitest'
import { HttpFixture } from './fixture.ts'

/** Health check paths of Nacos 1, 2 and 3. */
const HEALTH = ['v1/console/health', 'v2/console/health', 'v3/admin/core/state', 'actuator/health']
const BASES = [...HEALTH.map((path) => `/nacos/${path}`), '/v3/console/health']

test.each(BASES)('%s reports liveness and readiness', async (base) => {
  let ready = true
  let live = true
  await using fixture = new HttpFixture({
    readiness: () => ({ ready, reasons: [] }),
    livez: () => live,
  })
  const isGood = async (path: string): Promise<boolean> => {
    const { status } = await fixture.request(`GET ${base}/${path}`)
    expect(status === 200 || status >= 500).toBe(true)
    return status === 200
  }
  expect([await isGood('liveness'), await isGood('readiness')]).toEqual([true, true])
  ready = false
  expect([await isGood('liveness'), await isGood('readiness')]).toEqual([true, false])
  live = false
  expect([await isGood('liveness'), await isGood('readiness')]).toEqual([false, false])
})

test.each(['GET', 'HEAD'])('%s of the Nacos start page succeeds', async (method) => {
  await using fixture = new HttpFixture()
  for (const path of ['/nacos', '/nacos/']) {
    expect((await fixture.request(`${method} ${path}`)).status).toBe(200)
  }
})

test('the same metrics are served at the Nacos scrape path', async () => {
  const metrics = { contentType: 'text/plain; version=0.0.4', body: 'up 1\n' }
  await using fixture = new HttpFixture({ metrics: () => Promise.resolve(metrics) })
  for (const path of ['/metrics', '/nacos/actuator/prometheus']) {
    const { text, headers } = await fixture.request(`GET ${path}`)
    expect([text, headers['content-type']]).toEqual([metrics.body, metrics.contentType])
  }
})
