import { MemoryStore } from '../../../engine/memory-store.ts'
import { expect, test, vi } from 'vitest'
import { HttpFixture } from '../fixture.ts'
import type { InstanceJson } from '../../../../src/api/services.ts'
import type { HistoryResponse } from '../../../../src/api/history.ts'
import type { ClientCommandContext } from '../../../../src/app/cli/command-types.ts'
import { runHost } from '../../../../src/app/cli/host/commands.ts'
import type { HostArgs } from '../../../../src/app/cli/host/usage.ts'
import type { StoreClient } from '../../../../src/engine/store/store-client.ts'
import { CairnError } from '../../../../src/kernel/errors.ts'

const API = '/nacos/v3/admin/ns/instance'
const MARK = 'metadata={"host-drain":"true"}'

test.for([
  ['script', true],
  ['script', false],
  ['client', true],
  ['client', false],
] as const)(
  'the mark of a host drain keeps the drain of a %s (ephemeral: %s)',
  async ([drainer, ephemeral]) => {
    await using fixture = new HttpFixture()
    const id = `serviceName=a&ip=127.0.0.1&port=1&ephemeral=${ephemeral}`
    const metadata = JSON.stringify(drainer === 'client' ? { 'dns.drain': 'true' } : { v: '1' })
    await fixture.text(`POST ${API}`, `${id}&metadata=${metadata}`)
    if (drainer === 'script')
      await fixture.text('POST /cairn/v1/instance/drain', `${id}&owner=ci&nacos=false`)
    const host = async (): Promise<unknown> =>
      JSON.parse(await fixture.text('GET /cairn/v1/host?ip=127.0.0.1'))
    const before = await host()
    const drain = drainer === 'script' ? { owner: 'ci' } : { by: 'metadata' }

    await fixture.text(`PUT ${API}/partial`, `${id}&enabled=false&${MARK}`)
    expect(await host()).toMatchObject({
      instances: [{ reason: 'switched_off', hasHostDrainKey: true, drain }],
    })

    await fixture.text(`PUT ${API}/partial`, `${id}&enabled=true`)
    await fixture.text(`DELETE /cairn/v1/instance/drain?${id}&owner=host-drain`)
    const instances = JSON.stringify([{ ip: '127.0.0.1', port: 1, ephemeral }])
    await fixture.text(`DELETE ${API}/metadata/batch?serviceName=a&instances=${instances}&${MARK}`)
    expect(await host()).toEqual(before)
    expect(await fixture.text('GET /cairn/v1/service?serviceName=a')).not.toContain('host-drain')
  },
)

const ID = 'serviceName=a&ip=127.0.0.1&port=1'
const STEPS: Readonly<Record<string, string>> = {
  start: `POST ${API}?${ID}`,
  stop: `DELETE ${API}?${ID}`,
  selfDisable: `POST ${API}?${ID}&enabled=false`,
  disable: `PUT ${API}/partial?${ID}&enabled=false`,
  enable: `PUT ${API}/partial?${ID}&enabled=true`,
  weigh: `POST /cairn/v1/instance/override?${ID}&weight=2&scope=address`,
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
  for (const step of steps.split(' ')) await fixture.text(STEPS[step] ?? step)
  return JSON.parse(await fixture.text('GET /cairn/v1/service?serviceName=a')).instances[0]
}

test.for([
  ['host', 'drained'],
  ['host endHost', 'well'],
  ['nacos start', 'drained'],
  ['nacos end', 'well'],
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
  expect(Object.keys(instance?.metadata ?? {}).length > 0).toBe(state === 'drained')
  const listed = await fixture.text('GET /nacos/v1/ns/instance/list?serviceName=a')
  expect(listed.includes('127.0.0.1')).toBe(state === 'well' || state === 'draining')
})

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

test('without a quorum, a host drain ends with a warning that its rule may remain', async () => {
  await using fixture = new HttpFixture()
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const undrain = async (): Promise<string> => {
    let text = ''
    const write = (part: string): void => void (text += part)
    const args: HostArgs = {
      verb: 'undrain',
      positionals: ['127.0.0.1'],
      flags: new Map(),
      output: 'table',
      mayAsk: false,
    }
    await runHost(args, { url, write, writeStderr: write } as ClientCommandContext)
    return text
  }
  await play(fixture, 'start host')
  expect(await undrain()).not.toContain('may still')
  await play(fixture, 'host')
  vi.spyOn(fixture.member.durable as StoreClient, 'afterSync').mockRejectedValue(
    new CairnError('unavailable', 'no quorum'),
  )
  expect(await undrain()).toMatch(/^undrained a .*may still be drained/s)
  expect(await play(fixture, 'start')).toMatchObject({ state: 'well' })
  fixture.canSave = false
  expect(await undrain()).toContain('may still be drained')
})

test('without a quorum, a host drain drains what it can, and fails', async () => {
  const store = new MemoryStore()
  await using fixture = new HttpFixture({}, store)
  await play(fixture, 'start')
  vi.spyOn(store, 'commit').mockRejectedValue(new CairnError('unavailable', 'no quorum'))
  const reply = await fixture.text(STEPS['keep'] ?? '')
  expect(reply).toMatch(/^503 .*drained 1 of .* will not outlast a restart/)
  expect(await play(fixture, 'start')).toMatchObject({ isHostDrained: true })
})
