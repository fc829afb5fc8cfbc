import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../../src/core/auth/ids.ts'
import { PASSED } from '../../../../src/core/health/check.ts'
import {
  DEFAULT_CLUSTER,
  instanceKey,
  parseHost,
  parsePort,
} from '../../../../src/core/registry/ids.ts'
import { findConflicts } from '../../../../src/core/registry/roles.ts'
import { findService } from '../../../../src/core/registry/state.ts'
import { newWriteId } from '../../../../src/core/store/ids.ts'
import { keysUnder } from '../../../../src/core/store/write.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { asObject, asObjects } from '../../../../src/kernel/json.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { ref } from '../../../core/registry/build.ts'
import { MemoryStore } from '../../../engine/memory-store.ts'
import { HOOK } from '../../../engine/notify/notifier-fixture.ts'
import { REFUSED } from '../../../sim/prober.ts'
import { HttpFixture } from '../fixture.ts'

type State = 'primary' | 'replica' | 'down' | 'locked'

const LOCKED = { outcome: 'failed', error: 'postgres_28P01', denial: 'login' } as const
const PRIMARY = '/cairn/v1/service/primary?serviceName=db'
const NAME = `PUT ${PRIMARY}&port=5432&ip=10.0.0.`

const INSTANCE = '/nacos/v1/ns/instance?serviceName=db&port=5432&ephemeral=false&ip=10.0.0.'
const REINSTATE = 'DELETE /cairn/v1/service/superseded?serviceName=db&ip=10.0.0.1&port=5432'

class Fixture extends HttpFixture {
  /** Sets the states of the databases and returns their roles `seconds` later. */
  async roles(states: readonly State[], seconds = 2): Promise<readonly unknown[]> {
    for (const [i, role] of states.entries()) {
      const evidence = { timeline: `${i + 1}`, position: `0/${i + 1}0` }
      const finding =
        role === 'down'
          ? REFUSED.finding
          : role === 'locked'
            ? LOCKED
            : { ...PASSED, role, evidence }
      this.prober.targets.set(`10.0.0.${i + 1}:5432`, { afterMs: 1, finding })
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

  /** Returns the addresses of the healthy instances. */
  async healthy(): Promise<readonly unknown[]> {
    const { instances } = await this.checks()
    return asObjects(instances).flatMap(({ ip, healthy }) => (healthy === true ? [ip] : []))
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

/** Returns a server whose second database was the primary when the first claimed the role too. */
async function inContest(store = new MemoryStore()): Promise<Fixture> {
  const fixture = await afterFailover(store)
  await fixture.roles(['replica', 'primary'])
  expect(await fixture.roles(['primary', 'primary'])).toEqual(['contested', 'contested'])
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

test('an unrelated claimant is pointed out, although the primary is down and Cairn has restarted', async () => {
  const store = new MemoryStore()
  const claim = async (fixture: Fixture, n: number, lineage: string): Promise<void> => {
    const finding = {
      ...PASSED,
      role: 'primary',
      lineage,
      evidence: { systemId: lineage },
    } as const
    fixture.prober.targets.set(`10.0.0.${n}:5432`, { afterMs: 1, finding })
    await fixture.roles([])
  }
  {
    await using before = await afterFailover(store)
    await before.roles(['replica', 'primary'])
    await claim(before, 2, '71')
  }
  await using fixture = new Fixture({}, store)
  await fixture.roles(['down', 'down'])
  await claim(fixture, 1, '99')
  const { servers } = await fixture.json(`GET ${PRIMARY}`)
  expect(
    asObjects(servers).map(({ role, systemId, isUnrelated }) => [role, systemId, isUnrelated]),
  ).toEqual([
    ['contested', '71', undefined],
    ['contested', '99', true],
  ])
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
  ['reader@public', [200, 200, 403, 403, 403, 403]],
  ['writer@other', [403, 403, 403, 403, 403, 403]],
  ['writer@public', [200, 200, 200, 200, 200, 200]],
])(
  '%s reads checks and evidence, names a primary, clears a mark, sets and removes a check: %j',
  async (role, expected) => {
    await using fixture = await afterFailover()
    const { accountAdmin } = fixture.member
    const admin = internalGrant({ action: 'admin' })
    const password = 'walnut34'
    const roles = [parseRoleName(role)]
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
      `GET ${PRIMARY}`,
      `${NAME}2`,
      REINSTATE,
      `PUT /cairn/v1/service/check?serviceName=db&dryRun=true&check=${encodeURIComponent('{"type":"tcp"}')}`,
      'DELETE /cairn/v1/service/check?serviceName=db&accept=db.nacos',
    ]) {
      statuses.push((await fixture.request(route, undefined, { username: 'ann', password })).status)
    }
    expect(statuses).toEqual(expected)
    const marks = fixture.member.roles.records.find(ref('db'))?.record.superseded
    expect(marks).toEqual(expected[3] === 200 ? [] : ['10.0.0.1:5432'])
  },
)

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

test('a contest outlasts failures and a restart, and shows the evidence of a dead rival', async () => {
  const store = new MemoryStore()
  await (await inContest(store))[Symbol.asyncDispose]()
  await using fixture = new Fixture({}, store)
  expect(await fixture.roles(['primary', 'down'], 10)).toEqual(['contested', 'contested'])
  expect(await fixture.json(`GET ${PRIMARY}`)).toMatchObject({
    state: 'contested',
    recordedPrimary: '10.0.0.2:5432',
    servers: [
      { address: '10.0.0.2:5432', order: 1, error: 'refused', timeline: '2', position: '0/20' },
      { address: '10.0.0.1:5432', order: 2, reports: 'primary', timeline: '1' },
    ],
  })
  expect(await fixture.roles(['primary', 'replica'])).toEqual(['primary', 'replica'])
})

test('of two operators who name different winners at once, one is refused', async () => {
  await using fixture = await inContest()
  const replies = await Promise.all([fixture.text(`${NAME}1`), fixture.text(`${NAME}2`)])
  expect(replies[0]).toContain('"changed":true')
  expect(replies[1]).toMatch(/^409 .*has already named 10.0.0.1:5432/)
  expect(await fixture.roles([])).toEqual(['primary', 'superseded'])
  expect(await fixture.json(`${NAME}1`)).toMatchObject({ changed: false })
  expect(fixture.member.audit.list(internalGrant({ action: 'admin' }))).toMatchObject([
    { what: 'primary_named', subject: 'public/DEFAULT_GROUP/db 10.0.0.1:5432' },
  ])
  expect(await fixture.json(`${NAME}2&force=true`)).toMatchObject({ superseded: ['10.0.0.1:5432'] })
  expect(await fixture.roles([])).toEqual(['superseded', 'primary'])
})

test('a replica, a stranger or a rival of a working primary cannot be named', async () => {
  await using fixture = await afterFailover()
  expect(await fixture.text(`${NAME}1`)).toMatch(/^409 .*is the working primary/)
  expect(await fixture.text(`${NAME}9&force=true`)).toMatch(/^409 .*not a checked instance/)
  await fixture.roles(['replica', 'primary'])
  expect(await fixture.text(`${NAME}1&force=true`)).toMatch(/^409 .*is a replica/)
  expect(await fixture.text(`${NAME}1`.replace('=db', '=other'))).toMatch(/^404 /)
})

test("an operator's removal of a rival ends a contest, and supersedes the rival", async () => {
  await using fixture = await inContest()
  await fixture.text(`DELETE ${INSTANCE}2`)
  expect(await fixture.roles([])).toEqual(['primary'])
  await fixture.text(`POST ${INSTANCE}2`)
  expect(await fixture.roles([])).toEqual(['primary', 'superseded'])
})

test.each([
  ['an operator', '', ['primary']],
  ['a unit', '&ownUnit=true', ['contested']],
])('a rival is pruned by %s', async (_, params, expected) => {
  await using fixture = await afterFailover()
  const apply = (...instances: string[]): Promise<unknown> => {
    const route = `PUT /cairn/v1/service/definition?serviceName=db&owner=o&prune=true${params}`
    return fixture.text(route, `definition=${JSON.stringify({ instances })}`)
  }
  await apply('10.0.0.1:5432', '10.0.0.2:5432')
  await fixture.roles(['replica', 'primary'])
  await fixture.roles(['primary', 'primary'])
  await apply('10.0.0.1:5432')
  expect(await fixture.roles([])).toEqual(expected)
})

test('a contest and its alert outlast rivals that deregister themselves', async () => {
  await using fixture = await inContest()
  const service = ref('db')
  const key = instanceKey('persistent', parseHost('10.0.0.2'), parsePort('5432'), DEFAULT_CLUSTER)
  await fixture.member.naming.deregister(
    internalGrant({ action: 'write', service }, '10.0.0.2'),
    key,
  )
  expect(await fixture.roles([])).toEqual(['contested'])
  await fixture.text(`DELETE ${INSTANCE}1&ownUnit=true`)
  expect(await fixture.roles([], 10)).toEqual([])
  const { roles } = findService(fixture.member.registry.snapshot, service) ?? {}
  expect(findConflicts(roles)).toMatchObject([{ kind: 'contested', keys: { length: 2 } }])
  expect(await fixture.json(`GET ${PRIMARY}`)).toMatchObject({
    servers: [{ isRegistered: false }, { isRegistered: false }],
  })
})

test('a primary that rejects the login stays healthy for an hour, also across a restart', async () => {
  const store = new MemoryStore()
  {
    await using first = await afterFailover(store)
    expect(await first.roles(['locked', 'locked'], 10)).toEqual([null, 'primary'])
  }
  await using fixture = new Fixture({}, store)
  expect(await fixture.roles(['locked', 'locked'], 10)).toEqual([null, 'primary'])
  expect(await fixture.healthy()).toEqual(['10.0.0.2'])
  expect(await fixture.json(`GET ${PRIMARY}`)).toMatchObject({ state: 'unconfirmed' })
  fixture.clock.pass(3_500_000)
  expect(await fixture.roles([])).toEqual([null, 'primary'])
  fixture.clock.pass(100_000)
  expect(await fixture.roles([])).toEqual([null, null])
  expect(await fixture.healthy()).toEqual([])
  expect(await fixture.roles(['down', 'primary'])).toEqual([null, 'primary'])
})

test('a primary that missed a check is not kept, but still contests a claim', async () => {
  await using fixture = await afterFailover()
  await fixture.roles(['replica', 'down'])
  expect(await fixture.roles(['replica', 'locked'])).toEqual(['replica', null])
  expect(await fixture.roles(['primary', 'locked'])).toEqual(['contested', 'contested'])
})

test('a change of primary is a webhook event and a history entry with both addresses', async () => {
  await using fixture = await afterFailover()
  const events: unknown[] = []
  fixture.webhook = ({ body }) => {
    events.push(...asObjects(asObject(JSON.parse(body))['events']))
    return { status: 200, text: '' }
  }
  fixture.member.notifier?.setStatic([{ ...HOOK, events: ['primary_changed'] }])
  await fixture.roles(['replica', 'down'], 5)
  await fixture.roles(['primary', 'down'], 5)
  expect(events).toMatchObject([
    { event: 'primary_changed', ip: '10.0.0.1', previous: { ip: '10.0.0.2', port: 5432 } },
  ])
  const history = await fixture.json('GET /cairn/v1/service/history?serviceName=db')
  const changes = asObjects(history['changes']).filter(({ what }) => what === 'changed')
  const edits = [{ field: 'primary', from: '10.0.0.2:5432', to: '10.0.0.1:5432' }]
  expect(changes).toContainEqual(expect.objectContaining({ subject: 'service', edits }))
  const texts = changes.map(({ text }) => text)
  expect(texts).toContain('role lost (was primary)')
  expect(texts).toContain('role: replica')
  expect(texts.join()).not.toContain('failing')
})
