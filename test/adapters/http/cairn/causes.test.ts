import { expect, test } from 'vitest'
import type { RegistryChange } from '../../../../src/core/registry/changes.ts'
import type { ConnectionId } from '../../../../src/core/registry/ids.ts'
import type { Instance } from '../../../../src/core/registry/instance.ts'
import { instance, ref } from '../../../core/registry/build.ts'
import { REFUSED } from '../../../sim/prober.ts'
import { HttpFixture } from '../fixture.ts'

const ORDERS = ref('orders')
const CONNECTED = instance(1, { connection: '1_10.0.0.1_5000' as ConnectionId })
const PERSISTENT = instance(1, { kind: 'persistent' })
const FAILING = { healthy: false, down: 'checks', failure: 'refused' } as const

type Reason = Extract<RegistryChange, { kind: 'instance_put' }>['reason']

function put(after: Instance, reason: Reason): RegistryChange {
  return { kind: 'instance_put', ref: ORDERS, after, reason }
}

function remove({ key }: Instance, reason: 'expired' | 'deregistered'): RegistryChange {
  return { kind: 'instance_removed', ref: ORDERS, key, reason }
}

const CLOSED = "the client's connection was closed"

test.each([
  [
    'silent',
    'heartbeats have stopped',
    instance(1),
    put(instance(1, { healthy: false }), 'silent'),
  ],
  ['disconnected', CLOSED, CONNECTED, put({ ...CONNECTED, healthy: false }, 'disconnected')],
  ['disconnected', CLOSED, CONNECTED, put({ ...CONNECTED, healthy: false }, 'unheard')],
  ['disconnected', CLOSED, CONNECTED, remove(CONNECTED, 'expired')],
  [
    'check_failed',
    'health checks are failing (last check: connection refused)',
    PERSISTENT,
    put({ ...PERSISTENT, ...FAILING }, 'checks_failed'),
  ],
  [
    'disabled',
    'disabled by its application or by an operator',
    PERSISTENT,
    put({ ...PERSISTENT, enabled: false }, 'updated'),
  ],
  ['deregistered', 'deregistered', PERSISTENT, remove(PERSISTENT, 'deregistered')],
])('why, the history and webhooks agree on the cause %s', async (cause, text, healthy, change) => {
  await using fixture = new HttpFixture()
  fixture.prober.targets.set('10.0.0.1:8080', REFUSED)
  const bodies: unknown[] = []
  fixture.webhook = ({ body }) => {
    bodies.push(JSON.parse(body))
    return { status: 200, text: '' }
  }
  await fixture.text('PUT /cairn/v1/webhooks', '{"name":"team","url":"http://127.0.0.1:1/"}')
  fixture.member.registry.commit([put(healthy, 'registered')])
  fixture.member.registry.commit([change])
  const same = { cause, text: expect.stringContaining(text) }
  const { instances } = await fixture.json('GET /cairn/v1/dns/explain?name=orders.nacos')
  expect(instances).toMatchObject(change.kind === 'instance_put' ? [same] : [])
  const { changes } = await fixture.json('GET /cairn/v1/service/history?serviceName=orders&limit=2')
  expect(changes).toContainEqual(expect.objectContaining({ cause, text }))
  for (let second = 0; second < 20 && bodies.length === 0; second++) {
    fixture.clock.pass(1_000)
    await new Promise((resolve) => setImmediate(resolve))
  }
  const event = { event: 'service_down', ip: '10.0.0.1', port: 8080, ...same }
  expect(bodies).toMatchObject([{ events: [event] }])
})

test('the history does not blame failing checks for a deregistration', async () => {
  await using fixture = new HttpFixture()
  await fixture.text('GET /livez')
  fixture.member.registry.commit([put({ ...PERSISTENT, ...FAILING }, 'registered')])
  fixture.member.registry.commit([remove(PERSISTENT, 'deregistered')])
  const { changes } = await fixture.json('GET /cairn/v1/service/history?serviceName=orders&limit=1')
  expect(changes).toMatchObject([{ what: 'left', cause: 'deregistered', text: 'deregistered' }])
})
