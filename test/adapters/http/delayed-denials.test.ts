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
  fixture: HttpFixture
  poll: Promise<readonly [status: number, text: string]>
  isAnswered: () => boolean
}> {
  const fixture = new HttpFixture()
  await fixture.text('POST /nacos/v1/cs/configs', 'tenant=prod&dataId=a&group=g&content=c')
  const { accountAdmin, sessions, access } = fixture.member
  const roles = [parseRoleName('reader@dev')]
  await accountAdmin.create(ADMIN, { name: ann, password: 'walnut34', roles, isAdmin: false })
  const ops = { name: parseAccountName('ops'), password: 'walnut12', roles: [], isAdmin: true }
  await accountAdmin.create(ADMIN, ops)
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  const { token = '' } = await sessions.login('ann', 'walnut34', 'a')
  const list = encodeURIComponent('a\u0002g\u0002old\u0002prod\u0001')
  const headers = { 'long-pulling-timeout': '30000', accesstoken: token }
  let isAnswered = false
  const poll = fixture
    .request('POST /nacos/v1/cs/configs/listener', `Listening-Configs=${list}`, headers)
    .then(({ status, text }) => {
      isAnswered = true
      return [status, text] as const
    })
  await expect.poll(() => access.denialCounts).toContainEqual(['http', 'no_right', 1])
  return { fixture, poll, isAnswered: () => isAnswered }
}

test('a denied long poll reports a change as soon as permission is granted', async () => {
  const { fixture, poll } = await refusedPoll()
  await fixture.member.accountAdmin.assignRole(ADMIN, ann, READER)
  fixture.clock.pass(0)
  expect(await poll).toEqual([200, 'a%02g%02prod%01\n'])
  await fixture[Symbol.asyncDispose]()
})

test('unrelated permission changes do not end a denied poll, which avoids a retry loop', async () => {
  const { fixture, poll, isAnswered } = await refusedPoll()
  const { accountAdmin } = fixture.member
  await accountAdmin.assignRole(ADMIN, ann, parseRoleName('reader@test'))
  await accountAdmin.assignRole(ADMIN, parseAccountName('ops'), READER)
  fixture.clock.pass(9_999)
  expect((await fixture.request('GET /livez')).status).toBe(200)
  expect(isAnswered()).toBe(false)
  fixture.clock.pass(1)
  expect((await poll)[0]).toBe(403)
  await fixture[Symbol.asyncDispose]()
})
