import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../../src/core/auth/ids.ts'
import { PASSED } from '../../../../src/core/health/check.ts'
import { newWriteId } from '../../../../src/core/store/ids.ts'
import { keysUnder } from '../../../../src/core/store/write.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { asObjects } from '../../../../src/kernel/json.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { ref } from '../../../core/registry/build.ts'
import { MemoryStore } from '../../../engine/memory-store.ts'
import { REFUSED } from '../../../sim/prober.ts'
import { HttpFixture } from '../fixture.ts'

type State = 'primary' | 'replica' | 'down'

const INSTANCE = '/nacos/v1/ns/instance?serviceName=db&port=5432&ephemeral=false&ip=10.0.0.'
const REINSTATE = 'DELETE /cairn/v1/service/superseded?serviceName=db&ip=10.0.0.1&port=5432'

class Fixture extends HttpFixture {
  /** Sets the states of the databases and returns their roles `seconds` later. */
  async roles(states: readonly State[], seconds = 2): Promise<readonly unknown[]> {
    for (const [i, role] of states.entries()) {
      const behavior = role === 'down' ? REFUSED : { afterMs: 1, finding: { ...PASSED, role } }
      this.prober.targets.set(`10.0.0.${i + 1}:5432`, behavior)
    }
    for (let i = 0; i < seconds * 10; i++) {
      this.clock.pass(100)
      await new Promise(setImmediate)
    }
    const { instances } = await this.checks()
    const sorted = asObjects(instances).toSorted((a, b) =>
      String(a['ip']) < String(b['ip']) ? -1 : 1,
    )
    return sorted.map(({ role }) => role)
  }

  checks(): Promise<Record<string, unknown>> {
    return this.json('GET /cairn/v1/service/checks?serviceName=db')
  }
}

/** Returns a server whose first database has been superseded by the second. */
async function afterFailover(store = new MemoryStore()): Promise<Fixture> {
  const fixture = new Fixture({}, store)
  const metadata = encodeURIComponent('{"dns.route":"role=primary"}')
  await fixture.text('POST /nacos/v1/ns/service', `serviceName=db&metadata=${metadata}`)
  await fixture.text('PUT /cairn/v1/service/check?serviceName=db', 'check={"type":"postgres"}')
  for (const n of [1, 2]) await fixture.text(`POST ${INSTANCE}${n}`)
  expect(await fixture.roles(['primary', 'replica'])).toEqual(['primary', 'replica'])
  expect(await fixture.roles(['down', 'primary'])).toEqual([null, 'primary'])
  return fixture
}

async function storedRecords(store: MemoryStore): Promise<readonly string[]> {
  const { entries } = await store.read(keysUnder('primary/'))
  return entries.map(({ key, value }) => `${key} ${value}`)
}

test('a superseded primary stays out after a restart and after registering again', async () => {
  const store = new MemoryStore()
  await (await afterFailover(store))[Symbol.asyncDispose]()
  expect(await storedRecords(store)).toEqual([
    'primary/public/DEFAULT_GROUP/db {"primary":"10.0.0.2:5432","term":2,"superseded":["10.0.0.1:5432"]}',
  ])
  await using fixture = new Fixture({}, store)
  expect(await fixture.roles([], 0)).toEqual([null, null])
  expect(await fixture.checks()).toMatchObject({
    rolesKnown: false,
    recordedPrimary: '10.0.0.2:5432',
    superseded: ['10.0.0.1:5432'],
  })
  expect(await fixture.roles(['primary', 'down'])).toEqual(['superseded', null])
  await fixture.text(`DELETE ${INSTANCE}1`)
  await fixture.text(`POST ${INSTANCE}1&clusterName=other`)
  expect(await fixture.roles(['primary', 'down'])).toEqual(['superseded', null])
})

test('an operator clears a mark, which is audited and idempotent', async () => {
  await using fixture = await afterFailover()
  expect(await fixture.json(REINSTATE)).toMatchObject({ address: '10.0.0.1:5432', changed: true })
  expect(await fixture.json(REINSTATE)).toMatchObject({ changed: false })
  expect(fixture.member.audit.list(internalGrant({ action: 'admin' }))).toMatchObject([
    { what: 'superseded_cleared', subject: 'public/DEFAULT_GROUP/db 10.0.0.1:5432' },
  ])
  expect(await fixture.roles(['primary', 'down'])).toEqual(['primary', null])
  expect(await fixture.checks()).toMatchObject({ superseded: ['10.0.0.2:5432'] })
  expect(await fixture.text(REINSTATE.replace('=db', '=other'))).toMatch(/^404 /)
  expect(await fixture.text(REINSTATE.replace('5432', 'x'))).toMatch(/^400 /)
})

test.each([
  ['reader@public', [200, 403, 403, 403]],
  ['writer@other', [403, 403, 403, 403]],
  ['writer@public', [200, 200, 200, 200]],
])('%s reads checks, clears a mark, sets and removes a check: %j', async (role, expected) => {
  await using fixture = await afterFailover()
  const { accountAdmin } = fixture.member
  const admin = internalGrant({ action: 'admin' })
  const [password, roles] = ['secret34', [parseRoleName(role)]]
  await accountAdmin.create(admin, {
    name: parseAccountName('ann'),
    password,
    roles,
    isAdmin: false,
  })
  await accountAdmin.create(admin, {
    name: parseAccountName('ops'),
    password,
    roles,
    isAdmin: true,
  })
  await accountAdmin.setAdmin(admin, ANONYMOUS, false)
  const statuses = []
  for (const route of [
    'GET /cairn/v1/service/checks?serviceName=db',
    REINSTATE,
    `PUT /cairn/v1/service/check?serviceName=db&dryRun=true&check=${encodeURIComponent('{"type":"tcp"}')}`,
    'DELETE /cairn/v1/service/check?serviceName=db',
  ]) {
    statuses.push((await fixture.request(route, undefined, { username: 'ann', password })).status)
  }
  expect(statuses).toEqual(expected)
  const marks = fixture.member.roles.records.find(ref('db'))?.record.superseded
  expect(marks).toEqual(expected[1] === 200 ? [] : ['10.0.0.1:5432'])
})

test('a recorded primary that was deregistered is superseded by the next one', async () => {
  await using fixture = await afterFailover()
  await fixture.roles(['replica', 'primary'])
  await fixture.text(`DELETE ${INSTANCE}2`)
  expect(await fixture.roles(['primary', 'primary'])).toEqual(['primary'])
  await fixture.text(`POST ${INSTANCE}2`)
  expect(await fixture.roles([])).toEqual(['primary', 'superseded'])
})

test('roles expire while health checks are switched off', async () => {
  await using fixture = await afterFailover()
  await fixture.text('PUT /nacos/v1/ns/operator/switches?entry=check&value=false')
  expect(await fixture.roles([], 3)).toEqual([null, null])
})

test('the record is deleted with its service', async () => {
  const store = new MemoryStore()
  await using fixture = await afterFailover(store)
  for (const n of [1, 2]) await fixture.text(`DELETE ${INSTANCE}${n}`)
  expect(await storedRecords(store)).toHaveLength(1)
  expect(await fixture.text('DELETE /nacos/v1/ns/service?serviceName=db')).toBe('ok')
  expect(await storedRecords(store)).toEqual([])
})

test('a record is deleted if an older release has deleted its service', async () => {
  const store = new MemoryStore()
  await using fixture = await afterFailover(store)
  const value = '{"primary":"a:1","term":1,"superseded":[]}'
  const changes = [{ key: 'primary/public/DEFAULT_GROUP/gone', value }]
  await store.commit({ id: newWriteId(new SeededRng(9)), expect: [], changes })
  await fixture.roles([], 61)
  expect(await storedRecords(store)).toEqual([expect.stringContaining('/db ')])
})
