import { expect, test } from 'vitest'
import { PUBLIC_NAMESPACE } from '../../../../src/core/registry/ids.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { REFUSED, type ProbeBehavior } from '../../../sim/prober.ts'
import { HttpFixture } from '../fixture.ts'

const API = '/cairn/v1'
const UNAVAILABLE: ProbeBehavior = {
  afterMs: 1,
  finding: { outcome: 'failed', error: 'status_503' },
}
const FIRST = 'serviceName=orders&ip=10.0.0.1&port=80'

/** Creates the service `orders` with two instances that have passed their first checks. */
async function withOrders(): Promise<HttpFixture> {
  const http = new HttpFixture()
  const addresses = '10.0.0.1:80,10.0.0.2:80'
  await http.json(`PUT ${API}/service/policy?serviceName=orders&create=true&addresses=${addresses}`)
  http.clock.pass(1_000)
  return http
}

function fail(http: HttpFixture, behavior: ProbeBehavior): void {
  http.prober.targets.set('10.0.0.1:80', behavior)
  http.clock.pass(30_000)
}

/** Opens a change stream, and collects the services whose unlisted changes it reports. */
function watchStates(http: HttpFixture): Disposable & { readonly names: readonly string[] } {
  const names: string[] = []
  const grant = internalGrant({ action: 'see_changes', namespace: PUBLIC_NAMESPACE })
  const stream = http.member.changeStreams.open(grant, '', {
    isReady: () => true,
    send(changes) {
      for (const { change } of changes) if (change.isUnlisted) names.push(change.name)
    },
    signalGap: () => undefined,
    keepAlive: () => undefined,
    end: () => undefined,
  })
  return { ...stream, names }
}

test('the overview and the recent changes name a failed instance and the cause', async () => {
  await using http = await withOrders()
  fail(http, REFUSED)
  expect(await http.json(`GET ${API}/overview`)).toMatchObject({
    needs: [{ failing: [{ ip: '10.0.0.1', port: 80, reason: 'failed_check', error: 'refused' }] }],
  })
  expect(await http.json(`GET ${API}/changes?limit=1`)).toMatchObject({
    changes: [{ what: 'unhealthy', instance: '10.0.0.1:80', error: 'refused' }],
  })
})

test('an overview that is read right after a change has that change', async () => {
  await using http = await withOrders()
  expect(await http.json(`GET ${API}/overview`)).toMatchObject({ needs: [] })
  await http.text(`PATCH /nacos/v1/ns/instance?${FIRST}&ephemeral=false&healthy=false`)
  expect(await http.json(`GET ${API}/overview`)).toMatchObject({ needs: [{ name: 'orders' }] })
})

test('a stream reports a new cause of a failure, which no list shows', async () => {
  await using http = await withOrders()
  fail(http, REFUSED)
  const listed = await http.json(`GET ${API}/changes`)
  using states = watchStates(http)
  fail(http, UNAVAILABLE)
  expect(states.names).toEqual(['orders'])
  expect(await http.json(`GET ${API}/changes`)).toEqual(listed)
})

test('a stream reports when a drain takes an instance out of DNS', async () => {
  await using http = await withOrders()
  await http.json(`PUT ${API}/service/policy?serviceName=orders&metadata=dns.ttl=20`)
  using states = watchStates(http)
  await http.json(`POST ${API}/instance/drain?${FIRST}&nacos=false`)
  http.clock.pass(200)
  expect(states.names).toEqual([])
  http.clock.pass(60_000)
  expect(states.names).toEqual(['orders'])
})

test('a failure is shown during a drain, and keeps its time when the drain ends', async () => {
  await using http = await withOrders()
  await http.json(`POST ${API}/hosts/drain?ip=10.0.0.1`)
  fail(http, REFUSED)
  const { changes } = await http.json(`GET ${API}/changes?limit=1`)
  const [{ at }] = changes as [{ at: string }]
  const failure = { reason: 'failed_check', error: 'refused', since: at }
  const host = await http.json(`GET ${API}/host?ip=10.0.0.1`)
  expect(host).toMatchObject({ instances: [{ isDrained: true, failure }] })
  expect(JSON.stringify(host)).not.toContain('leavesNameDown')
  await http.json(`DELETE ${API}/hosts/drain?ip=10.0.0.1`)
  expect(await http.json(`GET ${API}/service?serviceName=orders`)).toMatchObject({
    instances: [{ state: 'unhealthy', failure }, { state: 'well' }],
  })
})

test('a host tells that its drain leaves a routed name down', async () => {
  await using http = await withOrders()
  await http.json(`POST ${API}/instance/override?${FIRST}&metadata=version=v1`)
  const metadata = encodeURIComponent('{"dns.route":"version=v1"}')
  await http.json(`PUT ${API}/service/policy?serviceName=orders&metadata=${metadata}`)
  await http.json(`POST ${API}/hosts/drain?ip=10.0.0.1&acceptAll=true`)
  expect(await http.json(`GET ${API}/host?ip=10.0.0.1`)).toMatchObject({
    instances: [{ isLast: false, leavesNameDown: true }],
  })
})

test('a drained instance leaves no name down while another one on its host serves', async () => {
  await using http = new HttpFixture()
  const addresses = '10.0.0.1:80,10.0.0.1:81'
  await http.json(`PUT ${API}/service/policy?serviceName=orders&create=true&addresses=${addresses}`)
  http.clock.pass(1_000)
  await http.json(`POST ${API}/instance/drain?${FIRST}`)
  expect(await http.text(`GET ${API}/host?ip=10.0.0.1`)).not.toContain('leavesNameDown')
  await http.json(`POST ${API}/hosts/drain?ip=10.0.0.1&acceptAll=true`)
  expect(await http.json(`GET ${API}/host?ip=10.0.0.1`)).toMatchObject({
    instances: [{ leavesNameDown: true }, { leavesNameDown: true }],
  })
})

test.each([
  ['an invalid address', 'addresses=10.0.0.1:80,10.0.0.300:80'],
  ['an address without a port', 'addresses=10.0.0.1'],
  ['an invalid check', 'addresses=10.0.0.1:80&check={"type":"http","status":"OK"}'],
  ['51 addresses', `addresses=${Array.from({ length: 51 }, (_, i) => `10.0.0.1:${i + 1}`).join()}`],
])('a creation that is refused for %s leaves no service', async (_, params) => {
  await using http = new HttpFixture()
  const request = `PUT ${API}/service/policy?serviceName=stock&create=true&${params}`
  expect((await http.request(request)).status).toBe(400)
  expect(await http.json(`GET ${API}/services`)).toMatchObject({ count: 0 })
})

test('a service is created with 50 pending instances, and a repeated address counts once', async () => {
  await using http = new HttpFixture()
  const many = Array.from({ length: 50 }, (_, i) => `10.0.0.1:${i + 1}`).join()
  const create = `PUT ${API}/service/policy?create=true&check={"type":"http"}`
  await http.json(`${create}&serviceName=many&addresses=${many}`)
  await http.json(`${create}&serviceName=once&addresses=10.0.0.2:80,10.0.0.2:80`)
  expect(await http.json(`GET ${API}/services`)).toMatchObject({
    services: [
      { name: 'many', pending: 50 },
      { name: 'once', pending: 1 },
    ],
  })
})

test('the preview of weights gives the shares that saving them gives', async () => {
  await using http = await withOrders()
  const second = { ip: '10.0.0.2', port: 80 }
  const save = (from: number, to: number): Promise<unknown> => {
    const body = { serviceName: 'orders', weights: [{ ...second, from, to }] }
    return http.json(`PUT ${API}/service/weights`, JSON.stringify(body))
  }
  await save(1, 0)
  const routing = `GET ${API}/service/routing?serviceName=orders`
  const edits = JSON.stringify([{ ...second, weight: 3 }])
  expect(await http.json(`${routing}&instances=${edits}&limit=1`)).toMatchObject({
    instances: [{ ...second, shares: [0.75] }],
  })
  await save(0, 3)
  expect(await http.json(routing)).toMatchObject({
    instances: [{ shares: [0.25] }, { shares: [0.75] }],
  })
})
