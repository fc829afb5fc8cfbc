import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { HttpFixture } from '../fixture.ts'

const WEIGHTS = 'PUT /cairn/v1/service/weights'

interface InstanceRow {
  readonly ip: string
  readonly weight: number
  readonly share: number
}

/** Registers instances whose weight is the last byte of their address. Odd ones are persistent. */
async function withInstances(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  for (const number of [1, 2, 3]) {
    const who = `serviceName=orders&ip=10.0.0.${number}&port=80&weight=${number}`
    await fixture.text(`POST /nacos/v1/ns/instance?${who}&ephemeral=${number % 2 === 0}`)
  }
  return fixture
}

/** Builds a request body from changes written as `ip from to`. */
function bodyOf(...changes: readonly string[]): string {
  const weights = changes.map((change) => {
    const [number, from, to] = change.split(' ').map(Number)
    return { ip: `10.0.0.${number}`, port: 80, cluster: 'DEFAULT', from, to }
  })
  return JSON.stringify({ namespaceId: '', serviceName: 'orders', weights })
}

async function weightsOf(fixture: HttpFixture): Promise<readonly number[]> {
  const { instances } = await fixture.json('GET /cairn/v1/service?serviceName=orders')
  return (instances as readonly InstanceRow[]).map(({ weight }) => weight)
}

test('several weights change at once, and the answer has the new shares', async () => {
  await using fixture = await withInstances()
  const { instances } = await fixture.json(WEIGHTS, bodyOf('1 1 5', '2 2 3', '3 3 2'))
  expect(instances).toMatchObject([
    { ip: '10.0.0.1', weight: 5, share: 0.5 },
    { ip: '10.0.0.2', weight: 3, share: 0.3 },
    { ip: '10.0.0.3', weight: 2, share: 0.2 },
  ])
})

test.each([
  ['ephemeral', ['2 1 5', '1 1 4']],
  ['persistent', ['3 1 5', '1 1 4']],
  ['gone', ['1 1 4', '9 1 5']],
])('nothing changes if any expected weight is stale: %s', async (_, changes) => {
  await using fixture = await withInstances()
  const { status, text } = await fixture.request(WEIGHTS, bodyOf(...changes))
  expect(status).toBe(409)
  expect(JSON.parse(text)).toMatchObject({ code: 'conflict' })
  expect(await weightsOf(fixture)).toEqual([1, 2, 3])
})

test.each([
  ['', 400],
  ['{}', 400],
  ['{"serviceName":"orders","weights":[{"ip":"10.0.0.1","port":80,"to":5}]}', 400],
  [bodyOf('1 1 10001'), 400],
  [bodyOf(...Array.from({ length: 101 }, (_, i) => `${i} 1 2`)), 413],
  ['x'.repeat(200_000), 413],
])('%.40s is refused', async (body, status) => {
  await using fixture = await withInstances()
  expect((await fixture.request(WEIGHTS, body)).status).toBe(status)
  expect(await weightsOf(fixture)).toEqual([1, 2, 3])
})

test('a reader cannot change weights or metadata', async () => {
  await using fixture = await withInstances()
  const { accountAdmin } = fixture.member
  const admin = internalGrant({ action: 'admin' })
  const roles = [parseRoleName('reader@public')]
  const ann = { name: parseAccountName('ann'), password: 'walnut34', roles, isAdmin: false }
  await accountAdmin.create(admin, ann)
  const ops = { name: parseAccountName('ops'), password: 'walnut12', roles: [], isAdmin: true }
  await accountAdmin.create(admin, ops)
  await accountAdmin.setAdmin(admin, ANONYMOUS, false)
  const login = { username: 'ann', password: 'walnut34' }
  expect((await fixture.request(WEIGHTS, bodyOf('1 1 5'), login)).status).toBe(403)
  const metadata = JSON.stringify({ serviceName: 'orders', from: {}, to: { a: 'b' } })
  const changed = await fixture.request('PUT /cairn/v1/service/metadata', metadata, login)
  expect(changed.status).toBe(403)
  expect(
    (await fixture.request('GET /cairn/v1/service?serviceName=orders', undefined, login)).status,
  ).toBe(200)
})
