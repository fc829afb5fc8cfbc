import { expect, test } from 'vitest'
import { PASSED } from '../../../../src/core/health/check.ts'
import { HttpFixture } from '../fixture.ts'

const instanceAt = (host: number) => `serviceName=db&port=5432&ip=10.0.0.${host}`

/** Starts a database whose name falls back to the replicas. Its hosts count from 1. */
async function startDatabase(roles: readonly ('primary' | 'replica')[]): Promise<HttpFixture> {
  const http = new HttpFixture()
  const instances = roles.map((role, i) => {
    const address = `10.0.0.${i + 1}:5432`
    const evidence = { timeline: '1', position: '0/10' }
    http.prober.targets.set(address, { afterMs: 1, finding: { ...PASSED, role, evidence } })
    return address
  })
  const route = ['role=primary', 'role=replica']
  const definition = JSON.stringify({ instances, route, check: { type: 'postgres' } })
  await http.text('PUT /cairn/v1/service/definition', `serviceName=db&definition=${definition}`)
  for (let i = 0; i < 50; i++) {
    http.clock.pass(100)
    await new Promise(setImmediate)
  }
  expect(await http.text('GET /cairn/v1/service?serviceName=db')).toContain('"role":"primary"')
  return http
}

test('a working primary is deleted only after its drain, also if a replica would answer', async () => {
  await using http = await startDatabase(['primary', 'replica'])
  const remove = () => http.text(`DELETE /cairn/v1/instance?${instanceAt(1)}`)
  expect(await remove()).toMatch(/^409 .*primary_removed/)
  await http.text(`POST /cairn/v1/instance/drain?${instanceAt(1)}`)
  expect(await remove()).toContain('"isRefused":false')
})

test('a replica may be deleted, and then the primary as the only instance', async () => {
  await using http = await startDatabase(['primary', 'replica'])
  for (const host of [2, 1]) {
    const reply = await http.text(`DELETE /cairn/v1/instance?${instanceAt(host)}`)
    expect(reply).toContain('"isRefused":false')
  }
})
