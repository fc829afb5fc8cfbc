import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { HttpFixture } from './fixture.ts'

const ADMIN = internalGrant({ action: 'admin' })
const ann = parseAccountName('ann')
const READER = parseRoleName('reader@prod')

/**
 * Starts a server that requires authentication and sends a long poll as `ann`, who lacks
 * permission.
 */
async function refusedPoll(): Promise<{
  world: HttpFixture
  poll: Promise<readonly [status: number, text: string]>
  isAnswered: () => boolean
}> {
  const world = new HttpFixture()
  await world.text('POST /nacos/v1/cs/configs', 'tenant=prod&dataId=a&group=g&content=c')
  const { accountAdmin, sessions, access } = world.member
  const roles = [parseRoleName('reader@dev')]
  await accountAdmin.create(ADMIN, { name: ann, password: 'secret34', roles, isAdmin: false })
  const ops = { name: parseAccountName('ops'), password: 'secret12', roles: [], isAdmin: true }
  await accountAdmin.create(ADMIN, ops)
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  const { token = '' } = await sessions.login('ann', 'secret34', 'a')
  const list = encodeURIComponent('a\u0002g\u0002old\u0002prod\u0001')
  const headers = { 'long-pulling-timeout': '30000', accesstoken: token }
  let isAnswered = false
  const poll = world
    .request('POST /nacos/v1/cs/configs/listener', `Listening-Configs=${list}`, headers)
    .then(({ status, text }) => {
      isAnswered = true
      return [status, text] as const
    })
  await expect.poll(() => access.denialCounts).toContainEqual(['http', 'no_right', 1])
  return { world, poll, isAnswered: () => isAnswered }
}

test('a denied long poll reports a change as soon as permission is granted', async () => {
  const { world, poll } = await refusedPoll()
  await world.member.accountAdmin.assignRole(ADMIN, ann, READER)
  world.clock.pass(0)
  expect(await poll).toEqual([200, 'a%02g%02prod%01\n'])
  await world[Symbol.asyncDispose]()
})

test('unrelated permission changes do not end a denied poll, which avoids a retry loop', async () => {
  const { world, poll, isAnswered } = await refusedPoll()
  const { accountAdmin } = world.member
  await accountAdmin.assignRole(ADMIN, ann, parseRoleName('reader@test'))
  await accountAdmin.assignRole(ADMIN, parseAccountName('ops'), READER)
  world.clock.pass(9_999)
  expect((await world.request('GET /livez')).status).toBe(200)
  expect(isAnswered()).toBe(false)
  world.clock.pass(1)
  expect((await poll)[0]).toBe(403)
  await world[Symbol.asyncDispose]()
})
