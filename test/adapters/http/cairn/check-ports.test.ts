import { expect, test } from 'vitest'
import { REFUSED } from '../../../sim/prober.ts'
import { HttpFixture } from '../fixture.ts'

const CHECK = { type: 'http', port: 9001 }
const [OLD, NEW] = ['10.0.0.1:8001', '10.0.0.1:8002']
const CANARY = { address: NEW, metadata: { version: 'v2' } }
const REFUSAL = /^409 .*"kind":"check_target_shared".*"refuses":true/

function define(http: HttpFixture, definition: object, more = ''): Promise<string> {
  const json = encodeURIComponent(JSON.stringify({ check: CHECK, ...definition }))
  const form = `serviceName=web&owner=git&prune=true&definition=${json}${more}`
  return http.text('PUT /cairn/v1/service/definition', form)
}

async function pass(http: HttpFixture, ms: number): Promise<void> {
  for (let left = ms; left > 0; left -= 100) {
    http.clock.pass(100)
    await new Promise(setImmediate)
  }
}

async function start(definition: object): Promise<HttpFixture> {
  const http = new HttpFixture()
  expect(await define(http, definition)).toContain('"isRefused":false')
  await pass(http, 2_000)
  return http
}

test.each<readonly [string, object, object]>([
  ['replaces an instance', { instances: [OLD] }, { instances: [NEW] }],
  ['adds an instance', { instances: [OLD] }, { instances: [OLD, NEW] }],
  [
    'also changes the path',
    { instances: [OLD] },
    { instances: [NEW], check: { ...CHECK, path: '/ready' } },
  ],
  [
    'gives a canary its share',
    { instances: [OLD, CANARY], split: { 'version=v2': 0 } },
    { instances: [OLD, CANARY], split: { 'version=v2': 50 } },
  ],
  ['removes the other instance', { instances: [OLD, NEW] }, { instances: [NEW] }],
])('a release that %s behind one check port is refused', async (_, before, after) => {
  await using http = await start(before)
  const reply = await define(http, after)
  expect(reply).toMatch(REFUSAL)
  expect(reply).toContain(`"instance":"${NEW}","checkTarget":"10.0.0.1:9001"`)
  expect(await define(http, after, '&accept=web.nacos')).toContain('"isRefused":false')
})

test.each<readonly [string, readonly (string | object)[]]>([
  ['changes nothing', [OLD, NEW]],
  ['adds another host', [OLD, NEW, '10.0.0.2:8001']],
  ['separates the two', [OLD, { address: NEW, check_port: 9002 }]],
])('a change that %s proceeds beside a shared check port', async (_, instances) => {
  await using http = await start({ instances: [OLD, NEW] })
  const reply = await define(http, { instances })
  expect(reply).toContain('"isRefused":false')
  expect(reply).not.toContain('check_target_shared')
})

test('an override cannot set an invalid check port', async () => {
  await using http = await start({ instances: [OLD] })
  const form = 'serviceName=web&ip=10.0.0.1&port=8001&metadata=health.port=abc'
  const reply = await http.text('POST /cairn/v1/instance/override', form)
  expect(reply).toMatch(/^400 .*health\.port: expected a port/)
})

test('another host can be removed beside a shared check port', async () => {
  await using http = await start({ instances: [OLD, NEW, '10.0.0.2:8001'] })
  expect(await define(http, { instances: [OLD, NEW] })).toContain('"isRefused":false')
})

test('a drain proceeds although the instance that takes over shares its check port', async () => {
  await using http = await start({ instances: [OLD, NEW] })
  await http.text('POST /cairn/v1/instance/drain?serviceName=web&ip=10.0.0.1&port=8001')
  expect(await http.hosts('serviceName=web')).toBe(`${NEW}/DEFAULT+`)
})

test('an instance follows its own check port, which an export keeps', async () => {
  const instances = [OLD, { address: NEW, check_port: 9002 }]
  await using http = await start({ instances })
  http.prober.targets.set('10.0.0.1:9002', REFUSED)
  await pass(http, 10_000)
  expect(await http.hosts('serviceName=web')).toBe(`${OLD}/DEFAULT+ ${NEW}/DEFAULT-`)
  const exported = await http.text('GET /cairn/v1/service/definition?serviceName=web')
  expect(exported).toContain(JSON.stringify(instances))
})

test.each<readonly [object, string]>([
  [{ check_port: 0 }, 'expected a port from 1 to 65535'],
  [{ check_port: 90.5 }, 'expected a port from 1 to 65535'],
  [{ metadata: { 'health.port': 'admin' } }, 'health.port: expected a port from 1 to 65535'],
  [{ check_port: 9002, metadata: { 'health.port': '9003' } }, 'conflicts with check_port'],
])('an instance with %j is rejected', async (fields, message) => {
  await using http = new HttpFixture()
  expect(await define(http, { instances: [{ address: OLD, ...fields }] })).toContain(message)
})
