import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { HttpFixture } from '../fixture.ts'

const ADMIN = internalGrant({ action: 'admin' })
const INSTANCE = '/nacos/v1/ns/instance'
const PAST = 'GET /cairn/v1/service/history?serviceName=orders'
const ORDERS = 'serviceName=orders&ip=10.0.0.7&port=80'

interface PastInstance {
  readonly host: string
  readonly in: boolean
  readonly reason: string
}

async function stateAt(fixture: HttpFixture, at: number): Promise<string> {
  const { state, instances } = await fixture.json(`${PAST}&at=${new Date(at).toISOString()}`)
  const shown = (instances as readonly PastInstance[]).map((instance) => {
    return `${instance.host} ${instance.in ? 'in' : 'out'} ${instance.reason}`
  })
  return shown.join(', ') || String(state)
}

async function kindsOf(fixture: HttpFixture, request: string): Promise<readonly [string, unknown]> {
  const { changes, next } = await fixture.json(request)
  return [(changes as { what: string }[]).map(({ what }) => what).join(' '), next]
}

test('a weight change caused by an expiring override is reported as such', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(`POST ${INSTANCE}?${ORDERS}`)
  await fixture.json(`POST /cairn/v1/instance/override?${ORDERS}&weight=2&for=10s`)
  fixture.clock.pass(10_000)
  const { changes } = await fixture.json(`${PAST}&limit=1`)
  const ended = { weight: 1, weightBefore: 2, by: null, text: 'the override ended' }
  expect(changes).toMatchObject([{ what: 'reverted', ...ended }])
})

test('the history shows the DNS state at a past time, with reasons', async () => {
  await using fixture = new HttpFixture()
  const begin = fixture.clock.wall()
  fixture.clock.pass(10_000)
  await fixture.text(`POST ${INSTANCE}?${ORDERS}&ephemeral=false`)
  await fixture.text(`POST ${INSTANCE}?serviceName=orders&ip=10.0.0.8&port=80`)
  fixture.clock.pass(20_000)
  await fixture.text(`PATCH ${INSTANCE}?${ORDERS}&ephemeral=false&weight=2`)
  await fixture.text(`POST /cairn/v1/instance/drain?${ORDERS}&ephemeral=false&acceptAll=true`)
  fixture.clock.pass(60_000)
  await fixture.text(`DELETE ${INSTANCE}?${ORDERS}&ephemeral=false`)
  fixture.clock.pass(60_000)
  expect(await stateAt(fixture, begin)).toBe('too_old')
  expect(await stateAt(fixture, begin + 10_000)).toBe('10.0.0.7 in healthy, 10.0.0.8 in healthy')
  expect(await stateAt(fixture, begin + 28_000)).toBe('10.0.0.7 in healthy, 10.0.0.8 out silent')
  expect(await stateAt(fixture, begin + 80_000)).toBe('10.0.0.7 out drained')
  expect(await stateAt(fixture, begin + 90_000)).toBe('fail_open')
  const [words] = await kindsOf(fixture, PAST)
  expect(words).toBe('removed left removed changed draining changed unhealthy joined joined')
  const { changes } = await fixture.json(
    `${PAST}&at=${new Date(begin + 30_000).toISOString()}&limit=4`,
  )
  expect(changes).toMatchObject([
    { what: 'changed', edits: [{ field: 'status', from: 'degraded', to: 'down (all_unhealthy)' }] },
    { what: 'draining', by: '127.0.0.1' },
    { what: 'changed', instance: '10.0.0.7:80', weightBefore: 1, weight: 2, by: '127.0.0.1' },
    { what: 'unhealthy', instance: '10.0.0.8:80', reason: 'silent', by: null },
  ])
})

test('paging returns each change once, even with equal timestamps', async () => {
  await using fixture = new HttpFixture()
  for (let n = 1; n <= 25; n++) {
    if (n % 10 === 0) fixture.clock.pass(1_000)
    await fixture.text(`POST ${INSTANCE}?serviceName=orders&ip=10.0.0.${n}&port=80`)
  }
  const seen: string[] = []
  let before: string | null = ''
  for (let page = 0; page < 20 && before !== null; page++) {
    const { changes, next } = await fixture.json(`${PAST}&limit=3&before=${before}`)
    seen.push(...(changes as { instance: string }[]).map(({ instance }) => instance))
    before = next as string | null
  }
  expect(seen).toEqual(Array.from({ length: 25 }, (_, i) => `10.0.0.${25 - i}:80`))
})

test('namespace history has service and config changes, subject to permissions', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(`POST ${INSTANCE}?${ORDERS}`)
  await fixture.text('POST /nacos/v1/cs/configs', 'dataId=a&group=g&content=c')
  await fixture.text(`POST ${INSTANCE}?${ORDERS}&namespaceId=other`)
  expect(await kindsOf(fixture, 'GET /cairn/v1/history')).toEqual(['published joined', null])
  const { accountAdmin } = fixture.member
  const roles = [parseRoleName('client@shop')]
  const ann = { name: parseAccountName('ann'), password: 'walnut34', roles, isAdmin: false }
  await accountAdmin.create(ADMIN, ann)
  const ops = { name: parseAccountName('ops'), password: 'walnut12', roles: [], isAdmin: true }
  await accountAdmin.create(ADMIN, ops)
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  const login = 'username=ann&password=walnut34'
  expect((await fixture.request(`${PAST}&${login}`)).status).toBe(403)
  expect((await fixture.request(`GET /cairn/v1/history?${login}`)).status).toBe(403)
  expect((await fixture.request(`${PAST}&namespaceId=shop&${login}`)).status).toBe(200)
})

test.each(['at=yesterday', 'before=x', 'before=1-99999', 'limit=0', 'limit=1001', 'limit=a'])(
  'an invalid query is rejected: %s',
  async (query) => {
    await using fixture = new HttpFixture()
    expect((await fixture.request(`${PAST}&${query}`)).status).toBe(400)
  },
)

/** Returns the edits of the latest change, after checking that both change lists agree. */
async function latestEdits(fixture: HttpFixture): Promise<readonly string[]> {
  type Changes = readonly { readonly edits?: readonly Record<'field' | 'from' | 'to', string>[] }[]
  const [stored] = (await fixture.json(`${PAST}&limit=1`))['changes'] as Changes
  const [recent] = (await fixture.json('GET /cairn/v1/changes?limit=1'))['changes'] as Changes
  expect(recent?.edits).toEqual(stored?.edits)
  return (stored?.edits ?? []).map(({ field, from, to }) => `${field}|${from}|${to}`)
}

test('an instance update lists its fields, with values only for policy keys', async () => {
  await using fixture = new HttpFixture()
  const instance = `${INSTANCE}?${ORDERS}&ephemeral=false`
  await fixture.text(`POST ${instance}&weight=2&metadata=token=old,zone=a`)
  expect(await latestEdits(fixture)).toEqual([])
  await fixture.text(`PUT ${instance}&weight=5&metadata=token=new,zone=a,dns.standby=true`)
  expect(await latestEdits(fixture)).toEqual([
    'weight|2|5',
    'metadata.token||',
    'metadata.dns.standby||true',
  ])
  const many = Array.from({ length: 9 }, (_, i) => `${'k'.repeat(100)}${i}=v`).join()
  await fixture.text(`PUT ${instance}&weight=5&metadata=token=new,zone=a,dns.standby=true,${many}`)
  const long = `metadata.${'k'.repeat(70)}…||`
  expect(await latestEdits(fixture)).toEqual([...Array<string>(6).fill(long), 'more||3'])
})

test('a policy change lists its fields and its author, but no secret', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(`POST ${INSTANCE}?${ORDERS}&ephemeral=false`)
  const metadata = encodeURIComponent('{"dns.split":"version=v2:5"}')
  await fixture.text(
    `PUT /nacos/v1/ns/service?serviceName=orders&protectThreshold=0.3&metadata=${metadata}`,
  )
  expect(await latestEdits(fixture)).toEqual([
    'protectThreshold|0|0.3',
    'metadata.dns.split||version=v2:5',
  ])
  const setCheck = (check: object, more = ''): Promise<string> =>
    fixture.text(
      `PUT /cairn/v1/service/check?serviceName=orders&acceptAll=true${more}`,
      `check=${encodeURIComponent(JSON.stringify(check))}`,
    )
  await setCheck({ type: 'redis', password: 'first' })
  expect(await latestEdits(fixture)).toEqual(['check||REDIS'])
  await setCheck({ type: 'redis', password: 'second', fall: 5 })
  expect((await latestEdits(fixture)).toSorted()).toEqual(['check.fall||5', 'check.password||'])
  await setCheck({ type: 'none' }, '&clusterName=HZ')
  expect(await latestEdits(fixture)).toEqual(['clusters.HZ.check||NONE'])
  const { changes, route } = await fixture.json(
    `${PAST}&limit=1&at=${new Date(fixture.clock.wall()).toISOString()}`,
  )
  expect(changes).toMatchObject([{ by: expect.stringMatching(/./) as string }])
  // The same record holds the edits and the routing.
  expect(route).toMatchObject({ split: [{ selector: 'version=v2', percent: 5 }, { percent: 95 }] })
})
