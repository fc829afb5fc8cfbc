import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { OPERATOR_ACCOUNT } from '../../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { MemoryStore } from '../../../engine/memory-store.ts'
import { HttpFixture } from '../fixture.ts'
import { as, securedFixture } from '../secured-fixture.ts'

const API = '/cairn/v1'
const OPERATOR = internalGrant({ action: 'admin' }, '', OPERATOR_ACCOUNT)
const CHANGES = [
  `POST ${API}/record?name=a.lan&values=10.0.0.1`,
  `PUT ${API}/record?name=a.lan&values=10.0.0.1`,
  `DELETE ${API}/record?name=a.lan`,
  `POST ${API}/records/import?content=10.0.0.1+a`,
  `POST ${API}/zone?name=lan`,
  `PUT ${API}/zone?name=lan&serial=1`,
  `POST ${API}/zone/key?name=k&zones=lan`,
  `PUT ${API}/zone/key?name=k&types=A`,
  `DELETE ${API}/zone/key?name=k`,
  `DELETE ${API}/zone?name=lan`,
  `DELETE ${API}/records/lock?`,
]
const READS = ['records', 'records/export', 'records/history', 'zones', 'zone/keys'].map(
  (path) => `GET ${API}/${path}?`,
)

async function statusesOf(
  fixture: HttpFixture,
  requests: readonly string[],
  login = '',
): Promise<number[]> {
  const statuses = new Set<number>()
  for (const request of requests)
    statuses.add((await fixture.request(`${request}&${login}`)).status)
  return [...statuses]
}

test('no role gains records through its wildcards', async () => {
  const roles = { star: '*', all: '*:*:*', typed: '*:*:*/*', named: '*:*:naming/record/*' }
  await using fixture = await securedFixture(roles)
  for (const user of [...Object.keys(roles).map(as), '']) {
    expect(await statusesOf(fixture, [...CHANGES, ...READS], user)).toEqual([403])
    // Further denials would be delayed.
    fixture.clock.pass(30_000)
  }
  expect(await statusesOf(fixture, [...CHANGES, ...READS], as('ops'))).toEqual([200])
})

test('a permission covers its names, and more is needed for PTRs, wildcards and delegations', async () => {
  await using fixture = await securedFixture({ lab: 'dev:*:*' })
  const { accessToken } = await fixture.json('POST /nacos/v1/auth/login', as('ops'))
  const admin = (request: string): Promise<string> =>
    fixture.text(`${request}&accessToken=${String(accessToken)}`)
  const allow = (names: string, action = 'rw'): Promise<string> =>
    admin(`POST ${API}/roles/rights?role=role-of-lab&resource=record/${names}&action=${action}`)
  const add = async (query: string): Promise<number> =>
    (await fixture.request(`POST ${API}/record?${query}&${as('lab')}`)).status
  await admin(`POST ${API}/zone?name=lan`)
  await admin(`POST ${API}/record?name=secret.lan&values=10.0.0.9`)
  for (const names of ['*.LAB.lan.', 'one.lan', 'web*.lan']) await allow(names)
  await allow('read.lan', 'r')
  const cases = {
    'name=a.lab.lan&values=10.0.0.1': 200,
    'name=*.x.lab.lan&values=10.0.0.1': 200,
    'name=sub.lab.lan&type=NS&values=ns.example': 200,
    'name=one.lan&values=10.0.0.1': 200,
    'name=lab.lan&values=10.0.0.1': 403,
    'name=read.lan&values=10.0.0.1': 403,
    'name=evil%5C.lab.lan&values=10.0.0.1': 403,
    'name=one.lan&type=NS&values=ns.example': 403,
    'name=web1.lan&type=DNAME&values=example': 403,
    'name=b.lab.lan&values=10.0.0.2&reverse=true': 403,
  }
  for (const [query, status] of Object.entries(cases))
    expect([query, await add(query)]).toEqual([query, status])
  await allow('*.10.in-addr.arpa')
  expect(await add('name=b.lab.lan&values=10.0.0.2&reverse=true')).toBe(200)
  const zoneFile = encodeURIComponent('x.lab.lan. 60 SOA a. b. 1 1 1 1 1')
  const denied = [
    `POST ${API}/zone?name=x.lab.lan`,
    `POST ${API}/records/import?content=${zoneFile}`,
    `GET ${API}/records/export?zone=lan`,
  ]
  expect(await statusesOf(fixture, denied, as('lab'))).toEqual([403])
  for (const request of READS.slice(0, 3)) {
    const text = await fixture.text(`${request}${as('lab')}`)
    expect([text.includes('a.lab.lan'), text.includes('secret')]).toEqual([true, false])
  }
  expect(await admin(`GET ${API}/roles?`)).toContain(
    '{"resource":"record/*.lab.lan","action":"rw"}',
  )
  await admin(`DELETE ${API}/roles/rights?role=role-of-lab&resource=record/one.lan&action=rw`)
  expect(await add('name=one.lan&values=10.0.0.2')).toBe(403)
})

test("a stranger's administrator stays locked out, also after a restart", async () => {
  const store = new MemoryStore()
  await using open = new HttpFixture({}, store)
  await open.text('GET /livez')
  await open.member.records.lock.observe(true)
  expect(await statusesOf(open, CHANGES)).toEqual([403])
  await open.text(`POST ${API}/users?${as('evil')}&admin=true`)
  await open.text(`POST ${API}/access/close`)
  await using closed = new HttpFixture({}, store)
  expect(await statusesOf(closed, CHANGES, as('evil'))).toEqual([403])
  expect(await closed.text(`${CHANGES[0]}&${as('evil')}`)).toContain('cairn record unlock')
  // Enabling authentication that is already enabled proves nothing about its administrators.
  await closed.member.anonymousAccess.close(OPERATOR, undefined)
  expect(closed.member.records.lock.isLocked).toBe(true)
  await closed.member.records.lock.lift(OPERATOR)
  expect(await statusesOf(closed, CHANGES, as('evil'))).toEqual([200])
})

test('the operator key lifts the lock by enabling authentication, and not before', async () => {
  await using fixture = new HttpFixture()
  await fixture.text('GET /livez')
  const { records, anonymousAccess } = fixture.member
  await records.lock.observe(true)
  expect(() => records.lock.lift(OPERATOR)).toThrow('anyone could change')
  await anonymousAccess.close(OPERATOR, undefined)
  await records.lock.observe(false)
  expect(records.lock.isLocked).toBe(false)
})

test('a write with outdated expectations changes nothing, and the history has both values', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(`POST ${API}/zone?name=lan`)
  await fixture.text(`POST ${API}/record?name=a.lan&values=10.0.0.1`)
  const expected = encodeURIComponent(
    '{"A":{"values":["10.0.0.1"],"ttl":60,"reverse":[],"short":false,"note":null}}',
  )
  const put = `PUT ${API}/record?name=a.lan&expected=${expected}&values=`
  expect(await fixture.json(`${put}10.0.0.3&dryRun=true`)).toMatchObject({ changed: true })
  expect(await statusesOf(fixture, [`${put}10.0.0.2`, `${put}10.0.0.3`])).toEqual([200, 409])
  const { changes } = await fixture.json(`GET ${API}/records/history`)
  expect(changes).toMatchObject([
    {
      name: 'a.lan.',
      type: 'A',
      from: '10.0.0.1 (TTL 60)',
      to: '10.0.0.2 (TTL 60)',
      by: '127.0.0.1',
    },
    { from: '', to: '10.0.0.1 (TTL 60)' },
    { name: 'lan.', type: 'zone', from: '' },
  ])
  expect(await fixture.json(`GET ${API}/access/changes`)).toMatchObject({
    changes: [{ what: 'zone_set' }],
  })
  expect(await fixture.json(`GET ${API}/history`)).toMatchObject({ changes: [] })
})

test('an import and the deletion of a zone outlast the idle timeout', async () => {
  const store = new MemoryStore()
  await using fixture = new HttpFixture({}, store)
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  await fixture.request(`POST ${API}/zone?name=lan`)
  const commit = store.commit.bind(store)
  let socket: Socket | undefined
  const onRequest = (message: unknown): void => void ({ socket } = message as { socket: Socket })
  subscribe('http.server.request.start', onRequest)
  onTestFinished(() => void unsubscribe('http.server.request.start', onRequest))
  store.commit = (write) => {
    socket?.emit('timeout')
    return commit(write)
  }
  const imported = await fetch(`${url}${API}/records/import?content=10.0.0.1+a`, { method: 'POST' })
  const deleted = await fetch(`${url}${API}/zone?name=lan`, { method: 'DELETE' })
  expect([imported.status, deleted.status]).toEqual([200, 200])
})

test('a new host gets what its domain has, as far as its author may', async () => {
  await using fixture = await securedFixture({ desk: 'dev:*:*' })
  const { accessToken } = await fixture.json('POST /nacos/v1/auth/login', as('ops'))
  const admin = `accessToken=${String(accessToken)}`
  const right = 'role=role-of-desk&resource=record/*.lan&action=rw'
  await fixture.text(`POST ${API}/roles/rights?${right}&${admin}`)
  const add = async (name: string, more: string, login = admin): Promise<unknown> => {
    const text = await fixture.text(`POST ${API}/record?name=${name}&values=${more}&${login}`)
    return /"to":"(.*?)"/.exec(text)?.[1] ?? text.slice(0, 3)
  }
  expect(await add('a.lan', '10.0.0.1')).toBe('10.0.0.1 (TTL 60)')
  expect(await add('b.lan', '10.0.0.2&short=true', as('desk'))).toBe('403')
  await fixture.text(`POST ${API}/records/import?content=10.0.0.5+nas&domain=lan&${admin}`)
  expect([
    await add('c.lan', '10.0.0.3'),
    await add('d.lan', '10.0.0.5&short=false'),
    await add('e.lan', '10.0.0.6', as('desk')),
    await add('wpad.lan', '10.0.0.7&short=true', as('desk')),
    await add('g.other', '10.0.0.8'),
  ]).toEqual([
    '10.0.0.3 (TTL 60, reverse, short name)',
    '10.0.0.5 (TTL 60)',
    '10.0.0.6 (TTL 60)',
    '403',
    '10.0.0.8 (TTL 60)',
  ])
})
