import { expect, test } from 'vitest'
import { runHost } from '../../../../src/app/cli/host/commands.ts'
import type { ClientCommandContext } from '../../../../src/app/cli/command-types.ts'
import type { HostArgs } from '../../../../src/app/cli/host/usage.ts'
import { HEALTHY_TARGET, LOST, REFUSED } from '../../../sim/prober.ts'
import { HttpFixture } from '../fixture.ts'

const IP = '10.0.0.2'
const WHO = `serviceName=web&ip=${IP}&port=80`
const FIRST = '10.0.0.1:80/DEFAULT+'
const CHECK = JSON.stringify({ type: 'http', interval: '10m' })
/** A lease that outlasts each test. */
const LEASE = 'metadata=preserved.heart.beat.timeout=900000,preserved.ip.delete.timeout=900000'

async function start(ephemeral: boolean): Promise<HttpFixture> {
  const http = new HttpFixture()
  await http.text('PUT /cairn/v1/service/check?serviceName=web', `check=${CHECK}`)
  for (const ip of ['10.0.0.1', IP])
    await register(http, `serviceName=web&ip=${ip}&port=80&ephemeral=${ephemeral}`)
  pass(http, 30_000)
  return http
}

function register(http: HttpFixture, who: string): Promise<string> {
  return http.text(`POST /nacos/v1/ns/instance?${who}&${LEASE}`)
}

function pass(http: HttpFixture, ms: number): void {
  for (let left = ms; left > 0; left -= 100) http.clock.pass(100)
}

const WAYS = [
  [`POST instance/drain?${WHO}`, `DELETE instance/drain?${WHO}`],
  [`POST instance/drain?${WHO}&nacos=false`, `DELETE instance/drain?${WHO}`],
  [`POST hosts/drain?ip=${IP}`, `DELETE hosts/drain?ip=${IP}`],
  [`POST hosts/drain?ip=${IP}`, `DELETE host/drain?${WHO}`],
  [`POST instance/override?${WHO}&enabled=false`, `POST instance/override?${WHO}&enabled=true`],
  [`POST instance/override?${WHO}&weight=0`, `DELETE instance/override?${WHO}`],
].flatMap(([out = '', back = '']) => [true, false].map((kind) => [out, back, kind] as const))

async function send(http: HttpFixture, line: string): Promise<Record<string, unknown>> {
  return http.json(line.replace(' ', ' /cairn/v1/'))
}

test.each(WAYS)('after %s, %s checks first (ephemeral: %s)', async (out, back, ephemeral) => {
  await using http = await start(ephemeral)
  await send(http, out)
  await send(http, back)
  expect(await http.hosts('serviceName=web')).toBe(`${FIRST} ${IP}:80/DEFAULT+`)

  await send(http, out)
  http.prober.targets.set(`${IP}:80`, ephemeral ? REFUSED : LOST)
  await send(http, back)
  pass(http, 10_000)
  expect(await http.hosts('serviceName=web')).toBe(`${FIRST} ${IP}:80/DEFAULT-`)
  http.prober.targets.set(`${IP}:80`, HEALTHY_TARGET)
  pass(http, 4_500)
  expect(await http.hosts('serviceName=web')).toBe(`${FIRST} ${IP}:80/DEFAULT+`)
})

test('fail-open covers an only instance that returns while it is starting', async () => {
  await using http = await start(false)
  await http.text('DELETE /nacos/v1/ns/instance?serviceName=web&ip=10.0.0.1&port=80')
  await send(http, `POST instance/drain?${WHO}`)
  http.prober.targets.set(`${IP}:80`, REFUSED)
  await send(http, `DELETE instance/drain?${WHO}`)
  const { instances } = await send(http, 'GET service?serviceName=web')
  expect(instances).toMatchObject([{ state: 'unhealthy', reason: 'failed_check', share: 1 }])
})

test('with ifReady, an instance keeps its drain until it is healthy and passes', async () => {
  await using http = await start(false)
  await send(http, `POST instance/drain?${WHO}`)
  http.prober.targets.set(`${IP}:80`, REFUSED)
  const undrain = `DELETE instance/drain?${WHO}&ifReady=true`
  const reason = 'its check fails: connection refused'
  expect(await send(http, undrain)).toMatchObject({ awaited: [{ name: 'web', reason }] })
  http.prober.targets.set(`${IP}:80`, HEALTHY_TARGET)
  expect(await send(http, undrain)).toMatchObject({ drain: 'kept', changed: false })
  expect(await http.hosts('serviceName=web')).toBe(FIRST)
  pass(http, 4_000)
  expect(await send(http, undrain)).toMatchObject({ drain: 'undrained', awaited: [] })
})

test.each([
  ['emfile', 'kept', [{ name: 'web', reason: 'Cairn cannot run its check: emfile' }], FIRST],
  ['network_not_allowed', 'undrained', [], `${FIRST} ${IP}:80/DEFAULT+`],
])(
  'with ifReady, a check that ends with %s leaves the drain %s',
  async (error, drain, awaited, hosts) => {
    await using http = await start(false)
    await send(http, `POST instance/drain?${WHO}`)
    http.prober.targets.set(`${IP}:80`, { afterMs: 1, finding: { outcome: 'untried', error } })
    const response = await send(http, `DELETE instance/drain?${WHO}&ifReady=true`)
    expect(response).toMatchObject({ drain, awaited })
    expect(await http.hosts('serviceName=web')).toBe(hosts)
  },
)

test('one failed check does not take out an instance that has traffic', async () => {
  await using http = await start(false)
  http.prober.targets.set(`${IP}:80`, REFUSED)
  const { awaited } = await send(http, `DELETE instance/drain?${WHO}&ifReady=true`)
  expect(awaited).toHaveLength(1)
  expect(await http.hosts('serviceName=web')).toBe(`${FIRST} ${IP}:80/DEFAULT+`)
})

test('host undrain --wait names what is not back, returns the rest, and can be repeated', async () => {
  await using http = await start(false)
  const cart = `serviceName=cart&ip=${IP}&port=81`
  await register(http, cart)
  await send(http, `POST hosts/drain?ip=${IP}`)
  await http.text(`DELETE /nacos/v1/ns/instance?${cart}`)
  const url = await http.server.listen({ host: '127.0.0.1', port: 0 })
  const context = { url, write() {}, writeStderr() {} } as unknown as ClientCommandContext
  const flags = new Map(Object.entries({ wait: 'true', timeout: '1ms' })) as HostArgs['flags']
  const undrain = (): Promise<number> =>
    runHost({ verb: 'undrain', positionals: [IP], flags, output: 'table', mayAsk: false }, context)

  for (let i = 0; i < 2; i++) await expect(undrain()).rejects.toThrow('cart: it is not registered')
  expect(await http.hosts('serviceName=web')).toBe(`${FIRST} ${IP}:80/DEFAULT+`)
  await register(http, cart)
  expect(await http.hosts('serviceName=cart')).toBe('')
  expect(await undrain()).toBe(0)
  expect(await http.hosts('serviceName=cart')).toBe(`${IP}:81/DEFAULT+`)
  expect(await send(http, `GET host?ip=${IP}`)).toMatchObject({ rules: [] })
})

test.each(['enabled=false', 'weight=0'])('a host is not back after the hook %s', async (hook) => {
  await using http = await start(true)
  await send(http, `POST hosts/drain?ip=${IP}`)
  await http.text(`PUT /nacos/v1/ns/instance?${WHO}&${hook}&${LEASE}`)
  const undrain = `DELETE hosts/drain?ip=${IP}&ifReady=true`
  expect(await send(http, undrain)).toMatchObject({ awaited: [{ name: 'web' }] })
  await http.text(`DELETE /nacos/v1/ns/instance?${WHO}`)
  await register(http, WHO)
  expect(await http.hosts('serviceName=web')).toBe(FIRST)
  expect(await send(http, undrain)).toMatchObject({ awaited: [] })
})

test('without a check, a host is back only after a heartbeat', async () => {
  await using http = new HttpFixture()
  for (const ip of ['10.0.0.1', IP]) await register(http, `serviceName=web&ip=${ip}&port=80`)
  await send(http, `POST hosts/drain?ip=${IP}`)
  pass(http, 2_000)
  const undrain = `DELETE hosts/drain?ip=${IP}&ifReady=true&heardWithinMs=1000`
  expect(await send(http, undrain)).toMatchObject({ awaited: [{ name: 'web' }] })
  await http.text(`PUT /nacos/v1/ns/instance/beat?${WHO}`)
  expect(await send(http, undrain)).toMatchObject({ awaited: [] })
})

test('a host is back although an operator has disabled one of its instances', async () => {
  await using http = await start(false)
  await send(http, `POST instance/override?${WHO}&enabled=false`)
  await send(http, `POST hosts/drain?ip=${IP}`)
  const undrain = `DELETE hosts/drain?ip=${IP}&ifReady=true`
  expect(await send(http, undrain)).toMatchObject({ awaited: [] })
})

test.each([
  ['passes', HEALTHY_TARGET, { state: 'well' }],
  ['fails', REFUSED, { reason: 'pending', error: 'refused' }],
])(
  'a new instance that %s the default check has that result at once',
  async (_, target, fields) => {
    await using http = new HttpFixture()
    http.prober.targets.set(`${IP}:80`, target)
    await send(http, `PUT instance?${WHO}&pendingIfChecked=true`)
    expect(await send(http, 'GET service?serviceName=web')).toMatchObject({ instances: [fields] })
  },
)
