import { expect, test } from 'vitest'
import { EXAMPLES } from './readme-examples.ts'
import { HttpFixture } from './fixture.ts'

test('every example matches its documented route', () => {
  expect(EXAMPLES.length).toBeGreaterThan(100)
  for (const { route, method, path } of EXAMPLES) {
    expect(route).toContain(method)
    expect(path, route).not.toBe('')
  }
})

test('the documented examples run in order, and each returns 200', async () => {
  await using fixture = new HttpFixture()
  // The examples about primaries use the service from the failover guide.
  const db = { instances: ['10.0.0.12:5432'], check: { type: 'postgres' }, route: 'role=primary' }
  const definition = new URLSearchParams({ definition: JSON.stringify(db) }).toString()
  await fixture.request('PUT /cairn/v1/service/definition?serviceName=db', definition)
  // The example about canaries uses the service from the canary guide.
  const web = { instances: ['10.0.0.21:8080'], split: { 'version=v2': 5 } }
  const canary = new URLSearchParams({ definition: JSON.stringify(web) }).toString()
  await fixture.request('PUT /cairn/v1/service/definition?serviceName=web', canary)
  const failed: string[] = []
  for (const { method, path, form } of EXAMPLES) {
    const { status, text } = await fixture.request(`${method} ${path}`, form)
    if (status !== 200) failed.push(`${method} ${path}: ${status} ${text}`)
  }
  expect(failed).toEqual([])
  expect(fixture.observed.filter((line) => line.includes('unmatched'))).toEqual([])
})
