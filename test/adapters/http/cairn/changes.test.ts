import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { HttpFixture } from '../fixture.ts'

const ADMIN = internalGrant({ action: 'admin' })
const INSTANCE = '/nacos/v1/ns/instance'
const ORDERS = 'serviceName=orders&ip=10.0.0.7&port=80'

interface Change {
  readonly id: string
  readonly what: string
  readonly name: string
  readonly by: string | null
}

async function changesOf(fixture: HttpFixture, query = ''): Promise<readonly Change[]> {
  const { changes } = await fixture.json(`GET /cairn/v1/changes?${query}`)
  return changes as readonly Change[]
}

async function kindsOf(fixture: HttpFixture, query = ''): Promise<string> {
  return (await changesOf(fixture, query)).map(({ what }) => what).join(' ')
}

test.each(['true', 'false'])(
  'instance changes are reported, newest first: ephemeral=%s',
  async (ephemeral) => {
    await using fixture = new HttpFixture()
    const who = `${ORDERS}&ephemeral=${ephemeral}`
    await fixture.text(`POST ${INSTANCE}?${who}`)
    await fixture.text(`PATCH ${INSTANCE}?${who}&weight=2`)
    await fixture.text(`PATCH ${INSTANCE}?${who}&enabled=false`)
    await fixture.text(`PATCH ${INSTANCE}?${who}&enabled=true`)
    await fixture.text(`POST /cairn/v1/instance/drain?${who}`)
    fixture.clock.pass(100)
    await fixture.text(`DELETE /cairn/v1/instance/drain?${who}`)
    await fixture.text(`DELETE ${INSTANCE}?${who}`)
    // The drain also removed the instance from DNS answers, which is not a separate change.
    expect(await kindsOf(fixture)).toBe('left undrained draining on off changed joined')
    const [last] = await changesOf(fixture)
    expect(last).toEqual({
      id: expect.any(String) as string,
      at: new Date(fixture.clock.wall()).toISOString(),
      subject: 'instance',
      what: 'left',
      namespace: 'public',
      group: 'DEFAULT_GROUP',
      name: 'orders',
      instance: '10.0.0.7:80',
      count: 1,
      by: '127.0.0.1',
    })
  },
)

test('heartbeat timeout, recovery and expiry are reported', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(`POST ${INSTANCE}?${ORDERS}`)
  fixture.clock.pass(16_000)
  await fixture.text(`PUT ${INSTANCE}/beat?${ORDERS}`)
  fixture.clock.pass(31_000)
  expect(await kindsOf(fixture)).toBe(
    'removed changed unhealthy changed healthy changed unhealthy joined',
  )
})

test('config and service changes are reported only to callers who may read them', async () => {
  await using fixture = new HttpFixture()
  await fixture.text('POST /nacos/v1/cs/configs', 'dataId=a&group=g&content=c')
  await fixture.text('POST /nacos/v1/cs/configs', 'dataId=a&group=g&content=d')
  await fixture.text('DELETE /nacos/v1/cs/configs?dataId=a&group=g')
  await fixture.text('POST /nacos/v1/ns/service?serviceName=pay')
  await fixture.text('DELETE /nacos/v1/ns/service?serviceName=pay')
  expect(await kindsOf(fixture)).toBe('removed joined deleted published published')
  expect(await kindsOf(fixture, 'serviceName=pay')).toBe('removed joined')
  expect(await kindsOf(fixture, 'serviceName=pay&groupName=other')).toBe('')
  expect(await kindsOf(fixture, 'namespaceId=other')).toBe('')

  const [, second] = await changesOf(fixture, 'limit=2')
  expect(await kindsOf(fixture, `before=${second?.id}`)).toBe('deleted published published')
  expect(await kindsOf(fixture, 'before=another-5')).toBe('')

  const { accountAdmin } = fixture.member
  const roles = [parseRoleName('client@shop')]
  const ann = { name: parseAccountName('ann'), password: 'walnut34', roles, isAdmin: false }
  await accountAdmin.create(ADMIN, ann)
  const ops = { name: parseAccountName('ops'), password: 'walnut12', roles: [], isAdmin: true }
  await accountAdmin.create(ADMIN, ops)
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  const login = 'username=ann&password=walnut34'
  expect((await fixture.request(`GET /cairn/v1/changes?${login}`)).status).toBe(403)
  await fixture.text(`POST ${INSTANCE}?${ORDERS}&namespaceId=shop&${login}`)
  const [joined] = await changesOf(fixture, `namespaceId=shop&${login}`)
  expect(joined).toMatchObject({ what: 'joined', by: 'ann' })
})
