import { expect, test } from 'vitest'
import { PASSED, type ProbeResult } from '../../../../src/core/health/check.ts'
import { HttpFixture } from '../fixture.ts'

const evidence = { timeline: '1', position: '0/10' }
const FINDINGS = {
  primary: { ...PASSED, role: 'primary', evidence },
  replica: { ...PASSED, role: 'replica', evidence },
  down: { outcome: 'failed', error: 'refused' },
  writable: PASSED,
  readOnly: { outcome: 'failed', error: 'read_only' },
} satisfies Record<string, ProbeResult>

type Server = keyof typeof FINDINGS

const PAIR: readonly Server[] = ['primary', 'replica']
const POSTGRES = { check: { type: 'postgres' } }
const BY_ROLE = { ...POSTGRES, route: 'role=primary' }
const READ_ONLY = { type: 'mysql', user: 'monitor', query: "show variables like 'read_only'" }
const REFUSAL = ['writes_to_replica db.nacos']

const addressesOf = (servers: readonly Server[]) => servers.map((_, i) => `10.0.0.${i + 1}:5432`)

function define(http: HttpFixture, definition: object, more = ''): Promise<string> {
  const json = encodeURIComponent(JSON.stringify(definition))
  const form = `serviceName=db&owner=git&prune=true&definition=${json}${more}`
  return http.text('PUT /cairn/v1/service/definition', form)
}

async function startDatabase(servers: readonly Server[], policy: object): Promise<HttpFixture> {
  const http = new HttpFixture()
  const instances = addressesOf(servers)
  for (const [i, server] of servers.entries())
    http.prober.targets.set(instances[i] ?? '', { afterMs: 1, finding: FINDINGS[server] })
  expect(await define(http, { instances, ...policy })).toContain('"isRefused":false')
  for (let i = 0; i < 100; i++) {
    http.clock.pass(100)
    await new Promise(setImmediate)
  }
  return http
}

/** Returns the kind and name of each risk that refuses. */
function listRefusals(reply: string): readonly string[] {
  expect(reply).toContain('"isRefused":')
  const risks = reply.matchAll(/"kind":"(\w+)","name":"([^"]+)"[^{}]*"refuses":true/g)
  return [...new Set(Array.from(risks, ([, kind, name]) => `${kind} ${name}`))]
}

test.each<readonly [string, readonly Server[], object, object, readonly string[]]>([
  ['the route is removed', PAIR, BY_ROLE, POSTGRES, REFUSAL],
  ['the route and the check are removed', PAIR, BY_ROLE, {}, REFUSAL],
  ['the route selects all', PAIR, BY_ROLE, { ...POSTGRES, route: '*' }, REFUSAL],
  ['the route selects replicas', PAIR, BY_ROLE, { ...POSTGRES, route: 'role=replica' }, REFUSAL],
  ['the replica may recover', ['primary', 'down'], BY_ROLE, POSTGRES, REFUSAL],
  [
    'an extra name loses its role',
    PAIR,
    { ...BY_ROLE, names: { write: 'role=primary' } },
    { ...BY_ROLE, names: { write: '*' } },
    ['writes_to_replica write.nacos'],
  ],
  [
    'the check reports no roles',
    PAIR,
    BY_ROLE,
    { route: 'role=primary' },
    ['no_healthy_instance db.nacos'],
  ],
  ['the read_only query is removed', ['writable', 'readOnly'], { check: READ_ONLY }, {}, REFUSAL],
  [
    'the read_only query stays',
    ['writable', 'readOnly'],
    { check: READ_ONLY },
    { check: READ_ONLY, ttl: '5s' },
    [],
  ],
  ['the primary is alone', ['primary'], BY_ROLE, POSTGRES, []],
  ['the primary is down', ['down', 'replica'], BY_ROLE, POSTGRES, REFUSAL],
  ['the writable server is down', ['down', 'readOnly'], { check: READ_ONLY }, {}, REFUSAL],
  ['all servers are writable', ['primary', 'primary'], BY_ROLE, POSTGRES, []],
  [
    'the name moves to a new database during an outage',
    ['down', 'replica'],
    BY_ROLE,
    { ...POSTGRES, instances: ['10.0.0.9:5432'] },
    [],
  ],
  [
    'a name for reads has fallen back to the primary',
    ['primary', 'down'],
    { ...BY_ROLE, names: { read: ['role=replica', 'role=primary'] } },
    { ...BY_ROLE, names: { read: '*' } },
    [],
  ],
  ['the name returns replicas', PAIR, { ...POSTGRES, route: 'role=replica' }, POSTGRES, []],
  ['the replica goes too', PAIR, BY_ROLE, { ...POSTGRES, instances: ['10.0.0.1:5432'] }, []],
  [
    'the route gains a fallback',
    PAIR,
    BY_ROLE,
    { ...POSTGRES, route: ['role=primary', 'role=replica'] },
    [],
  ],
])('the refusals of a database if %s', async (_, servers, before, after, expected) => {
  await using http = await startDatabase(servers, before)
  const reply = await define(http, { instances: addressesOf(servers), ...after }, '&dryRun=true')
  expect(listRefusals(reply)).toEqual(expected)
})

test('a role route is removed once its name is accepted', async () => {
  await using http = await startDatabase(PAIR, BY_ROLE)
  const definition = { instances: addressesOf(PAIR), ...POSTGRES }
  expect(await define(http, definition)).toMatch(/^409 .*writes_to_replica/)
  expect(await define(http, definition, '&accept=db.nacos')).toContain('"isRefused":false')
})

test('a drained replica keeps a role route in place, because its undrain has no guard', async () => {
  await using http = await startDatabase(PAIR, BY_ROLE)
  await http.text('POST /cairn/v1/instance/drain?serviceName=db&port=5432&ip=10.0.0.2')
  const reply = await define(http, { instances: addressesOf(PAIR), ...POSTGRES })
  expect(listRefusals(reply)).toEqual(REFUSAL)
})
