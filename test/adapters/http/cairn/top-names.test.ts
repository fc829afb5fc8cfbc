import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../../src/core/auth/ids.ts'
import { parseMemberName } from '../../../../src/core/cluster/ids.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { HttpFixture } from '../fixture.ts'

const ADMIN = internalGrant({ action: 'admin' })
const PATH = 'GET /cairn/v1/dns/busiest'

function withNames(): HttpFixture {
  const fixture = new HttpFixture()
  const shop = { name: 'g@@cart', namespace: 'shop' }
  const orders = { name: 'DEFAULT_GROUP@@orders', namespace: 'public' }
  const names = [
    { name: 'orders.nacos', perSecond: 1_365.7, service: orders },
    { name: 'www.example', perSecond: 0.9956, service: undefined },
    { name: 'cart.g.shop.nacos', perSecond: 0.01106, service: shop },
  ]
  fixture.busiest = { seconds: 90.4, uncountedPerSecond: 0, names, silent: [parseMemberName('b')] }
  return fixture
}

const CART = {
  name: 'cart.g.shop.nacos',
  perSecond: 0.0111,
  service: { namespace: 'shop', group: 'g', name: 'cart' },
}

test('lists the most queried names with their rates and services', async () => {
  await using fixture = withNames()
  const orders = { namespace: 'public', group: 'DEFAULT_GROUP', name: 'orders' }
  const names = [
    { name: 'orders.nacos', perSecond: 1_370, service: orders },
    { name: 'www.example', perSecond: 0.996, service: null },
    CART,
  ]
  expect(await fixture.json(PATH)).toEqual({ seconds: 90, names, silentMembers: ['b'] })
  expect(await fixture.json(`${PATH}?limit=1`)).toEqual({
    seconds: 90,
    names: names.slice(0, 1),
    silentMembers: ['b'],
  })
  expect((await fixture.request(`${PATH}?limit=x`)).status).toBe(400)
})

test('a reader sees only the names of services that it may read', async () => {
  await using fixture = withNames()
  const { accountAdmin } = fixture.member
  const roles = [parseRoleName('reader@shop')]
  const ann = { name: parseAccountName('ann'), password: 'walnut34', roles, isAdmin: false }
  await accountAdmin.create(ADMIN, ann)
  const ops = { name: parseAccountName('ops'), password: 'walnut12', roles: [], isAdmin: true }
  await accountAdmin.create(ADMIN, ops)
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  const seenBy = (who: string): Promise<unknown> => fixture.json(`${PATH}?limit=1&${who}`)
  expect(await seenBy('username=ann&password=walnut34')).toMatchObject({ names: [CART] })
  expect(await seenBy('username=ops&password=walnut12')).toMatchObject({
    names: [{ name: 'orders.nacos' }],
  })
  expect((await fixture.request(PATH)).status).toBe(403)
})
