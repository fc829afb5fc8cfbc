import { MemoryStore } from '../../../engine/memory-store.ts'
import { expect, test, vi } from 'vitest'
import { HttpFixture } from '../fixture.ts'
import type { InstanceJson } from '../../../../src/api/services.ts'
import type { HistoryResponse } from '../../../../src/api/history.ts'
import { CairnError } from '../../../../src/kernel/errors.ts'

const API = '/nacos/v3/admin/ns/instance'

const ID = 'serviceName=a&ip=127.0.0.1&port=1'
const STEPS: Readonly<Record<string, string>> = {
  start: `POST ${API}?${ID}`,
  stop: `DELETE ${API}?${ID}`,
  selfDisable: `POST ${API}?${ID}&enabled=false`,
  disable: `PUT ${API}/partial?${ID}&enabled=false`,
  enable: `PUT ${API}/partial?${ID}&enabled=true`,
  weigh: `POST /cairn/v1/instance/override?${ID}&weight=2&scope=address`,
  offline: `POST /cairn/v1/instance/override?${ID}&enabled=false`,
  online: `POST /cairn/v1/instance/override?${ID}&enabled=true`,
  timed: `POST /cairn/v1/instance/override?${ID}&enabled=false&for=1s`,
  zero: `PUT ${API}/partial?${ID}&weight=0`,
  hook: `PUT ${API}?${ID}&enabled=false&weight=1`,
  declare: `POST ${API}?${ID}&ephemeral=false`,
  other: `POST ${API}?${ID}0`,
  east: `POST ${API}?${ID}&clusterName=east`,
  endEast: `DELETE /cairn/v1/instance/drain?${ID}&clusterName=east`,
  empty: 'POST /cairn/v1/hosts/drain?ip=127.0.0.1&allowEmpty=true',
  reset: `DELETE /cairn/v1/instance/override?${ID}`,
  remove: `DELETE /cairn/v1/instance?${ID}`,
  unitRemove: `DELETE /cairn/v1/instance?${ID}&ownUnit=true`,
  force: `DELETE /cairn/v1/instance/drain?${ID}&force=true`,
  host: 'POST /cairn/v1/hosts/drain?ip=127.0.0.1&keep=false',
  keep: 'POST /cairn/v1/hosts/drain?ip=127.0.0.1',
  endHost: `DELETE /cairn/v1/host/drain?${ID}`,
  dns: `POST /cairn/v1/instance/drain?${ID}&nacos=false`,
  nacos: `POST /cairn/v1/instance/drain?${ID}`,
  script: `POST /cairn/v1/instance/drain?${ID}&owner=ci`,
  end: `DELETE /cairn/v1/instance/drain?${ID}`,
  endScript: `DELETE /cairn/v1/instance/drain?${ID}&owner=ci`,
}

async function play(fixture: HttpFixture, steps: string): Promise<InstanceJson | undefined> {
  for (const step of steps.split(' ')) {
    if (step !== 'later') await fixture.text(STEPS[step] ?? step)
    fixture.clock.pass(step === 'later' ? 2_000 : 1)
  }
  return JSON.parse(await fixture.text('GET /cairn/v1/service?serviceName=a')).instances[0]
}

test.for([
  ['host', 'drained'],
  ['host endHost', 'well'],
  ['nacos start', 'drained'],
  ['nacos end', 'well'],
  ['nacos stop start', 'drained'],
  ['nacos stop end start', 'well'],
  ['nacos remove start', 'well'],
  ['nacos unitRemove start', 'drained'],
  ['keep remove start', 'well'],
  ['keep unitRemove start', 'drained'],
  ['host stop start', 'well'],
  ['script end', 'drained'],
  ['script force', 'well'],
  ['offline stop start', 'off'],
  ['offline stop reset start', 'well'],
  ['offline remove start', 'well'],
  ['disable offline stop start', 'off'],
  ['disable stop start', 'well'],
  ['stop empty remove start', 'drained'],
  ['timed offline later', 'off'],
  ['stop declare offline start', 'off'],
  ['declare disable offline stop start', 'off'],
  ['offline stop selfDisable enable', 'off'],
  ['offline stop selfDisable enable enable', 'well'],
  ['offline enable', 'well'],
  ['stop selfDisable online', 'well'],
  ['stop selfDisable online disable', 'off'],
  ['weigh zero', 'off'],
  ['weigh zero weigh', 'well'],
  ['east nacos endEast end', 'well'],
  ['host dns endHost', 'draining'],
  ['host end', 'drained'],
  ['host end endHost', 'well'],
  ['nacos host endHost', 'drained'],
  ['host nacos end', 'drained'],
  ['host nacos end endHost', 'well'],
  ['dns script endScript', 'draining'],
  ['nacos script endScript', 'drained'],
  ['disable host endHost', 'off'],
  ['disable nacos end', 'off'],
  ['nacos enable disable end', 'off'],
  ['host selfDisable endHost', 'off'],
  ['keep stop start', 'drained'],
  ['keep weigh stop start', 'drained'],
  ['keep stop start endHost', 'well'],
  ['keep stop endHost start', 'well'],
  ['keep enable stop start', 'drained'],
] as const)('after "%s", an instance is %s', async ([steps, state]) => {
  await using fixture = new HttpFixture()
  const instance = await play(fixture, `start ${steps}`)
  expect(instance?.isDrained ? 'drained' : instance?.state).toBe(state)
  expect(instance?.metadata).toEqual({})
  const listed = await fixture.text('GET /nacos/v1/ns/instance/list?serviceName=a')
  // Nacos lists an instance with the weight 0, and its clients skip it.
  const isListed = state === 'well' || state === 'draining' || instance?.weight === 0
  expect(listed.includes('127.0.0.1')).toBe(isListed)
})

test('a stop hook that repeats the registered weight keeps an override of it', async () => {
  await using fixture = new HttpFixture()
  expect(await play(fixture, 'start weigh hook')).toMatchObject({ state: 'off', weight: 2 })
  expect(await play(fixture, 'stop start')).toMatchObject({ state: 'well', weight: 2 })
})

test.for(['a/24', 'http://a', 'fe80::1%2F'])(
  'the host %s can be drained and undrained',
  async (ip) => {
    await using fixture = new HttpFixture()
    const query = new URLSearchParams({ ip, allowEmpty: 'true' }).toString()
    const listRules = async () => JSON.parse(await fixture.text('GET /cairn/v1/rules')).rules
    await fixture.text(`POST /cairn/v1/hosts/drain?${query}`)
    expect(await listRules()).toMatchObject([{ ip }])
    await fixture.text(`DELETE /cairn/v1/hosts/drain?${query}`)
    expect(await listRules()).toEqual([])
  },
)

test('a kept drain has no expiry on the running instance, and spares other overrides', async () => {
  await using fixture = new HttpFixture()
  const drained = await play(fixture, 'start weigh keep')
  expect(Object.keys(drained?.override?.ends ?? {})).toEqual(['weight'])
  await play(fixture, 'stop')
  expect(JSON.parse(await fixture.text('GET /cairn/v1/host?ip=127.0.0.1'))).toMatchObject({
    kept: [{ name: 'a', port: 1 }],
  })
  expect(await play(fixture, 'endHost start')).toMatchObject({ state: 'well', weight: 2 })
})

test('an export leaves out a drain, so that applying it does not disable the instance', async () => {
  await using fixture = new HttpFixture()
  for (const step of ['start', 'nacos']) await fixture.text(`${STEPS[step]}&ephemeral=false`)
  const exported = await fixture.text('GET /cairn/v1/service/definition?serviceName=a')
  expect(exported).toContain('"instances":["127.0.0.1:1"]')
})

test.for([
  ['nacos host endHost end', 'instance'],
  ['host nacos end endHost', 'host'],
  ['nacos host end endHost', 'host'],
  ['dns host endHost end', 'instance (DNS)'],
  ['host dns end endHost', 'host'],
] as const)('the history of "%s" ends the drain only at the last step', async ([steps, rest]) => {
  await using fixture = new HttpFixture()
  await play(fixture, `start ${steps}`)
  const { changes } = JSON.parse(
    await fixture.text('GET /cairn/v1/service/history?serviceName=a'),
  ) as HistoryResponse
  expect(changes.filter(({ subject }) => subject === 'instance')).toMatchObject([
    { what: 'undrained' },
    { what: 'changed', edits: [{ field: 'drain', to: rest }] },
    { what: 'changed', edits: [{ field: 'drain', to: expect.stringContaining('host and') }] },
    { what: 'draining' },
    { what: 'joined' },
  ])
})

test.for(['keep', 'nacos', 'weigh'])(
  'without a quorum, "%s" fails and does nothing',
  async (step) => {
    const store = new MemoryStore()
    await using fixture = new HttpFixture({}, store)
    await play(fixture, 'start')
    vi.spyOn(store, 'commit').mockRejectedValue(new CairnError('unavailable', 'the disk is full'))
    expect(await fixture.text(STEPS[step] ?? '')).toMatch(/^503 .*the disk is full/)
    expect(await play(fixture, 'start')).toMatchObject({ state: 'well', weight: 1 })
    expect(await play(fixture, 'disable')).toMatchObject({ state: 'off' })
  },
)

test('without a quorum, a drain stays in effect, also after a restart of the application', async () => {
  const store = new MemoryStore()
  await using fixture = new HttpFixture({}, store)
  await play(fixture, 'start nacos')
  vi.spyOn(store, 'commit').mockRejectedValue(new CairnError('unavailable', 'no quorum'))
  expect(await fixture.text(STEPS['end'] ?? '')).toMatch(/^503 .*no quorum/)
  expect(await play(fixture, 'stop start')).toMatchObject({ isDrained: true })
})

test('a second drain of a host covers an exempt application that has stopped', async () => {
  await using fixture = new HttpFixture()
  await play(fixture, 'start other keep endHost stop keep start')
  expect(await fixture.text('GET /nacos/v1/ns/instance/list?serviceName=a')).not.toContain('127.0')
})

test('without a quorum, a stop hook outweighs an override, which applies again later', async () => {
  const store = new MemoryStore()
  await using fixture = new HttpFixture({}, store)
  await play(fixture, 'start weigh')
  vi.spyOn(store, 'commit').mockRejectedValue(new CairnError('unavailable', 'no quorum'))
  expect(await play(fixture, 'zero')).toMatchObject({ weight: 0 })
  expect(await play(fixture, 'stop start')).toMatchObject({ weight: 2 })
})

test("a declared entry has its overridden weight again after its application's restart", async () => {
  await using fixture = new HttpFixture()
  await play(fixture, 'declare')
  await fixture.text(`POST /cairn/v1/instance/override?${ID}&weight=7`)
  expect(await play(fixture, 'start zero stop')).toMatchObject({ weight: 0 })
  expect(await play(fixture, 'start stop')).toMatchObject({ weight: 7 })
})

test('a hundred weights can be overridden at once, and a file replaces them', async () => {
  await using fixture = new HttpFixture()
  const ports = Array.from({ length: 100 }, (_, i) => i + 1)
  const apply = async (weight: number): Promise<unknown> => {
    const instances = ports.map((port) => ({ address: `127.0.0.1:${port}`, weight }))
    const definition = JSON.stringify({ check: { type: 'none' }, instances })
    const route = 'PUT /cairn/v1/service/definition?serviceName=a'
    return (await fixture.request(route, `definition=${definition}`)).status
  }
  await apply(1)
  const weights = ports.map((port) => ({ ip: '127.0.0.1', port, from: 1, to: 5 }))
  const body = JSON.stringify({ serviceName: 'a', weights })
  const json = { 'content-type': 'application/json' }
  expect((await fixture.request('PUT /cairn/v1/service/weights', body, json)).status).toBe(200)
  expect(await fixture.json('GET /cairn/v1/rules')).toMatchObject({ count: 100 })
  expect(await apply(2)).toBe(200)
  expect(await fixture.json('GET /cairn/v1/rules')).toMatchObject({ count: 0 })
})
