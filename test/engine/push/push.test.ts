import { expect, test } from 'vitest'
import { connectionId } from '../../../src/core/registry/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { PushOutcome } from '../../../src/engine/push-delivery.ts'
import type { ServiceSubscriber } from '../../../src/engine/push/subscriptions.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'

const ORDERS = ref('orders')

/** A subscriber that records the time and size of each push and responds with `outcome`. */
class Client implements ServiceSubscriber {
  readonly heard: string[] = []
  readonly client = { id: '1', ip: '10.0.0.1', port: 1, agent: '', app: '' }
  readonly #built: EngineFixture
  outcome: PushOutcome | undefined = 'taken'
  end: (outcome: PushOutcome) => void = () => undefined

  constructor(built: EngineFixture) {
    this.#built = built
  }

  push: ServiceSubscriber['push'] = ({ instances }, end) => {
    this.heard.push(`${this.#built.clock.now()}:${instances.size}`)
    this.end = end
    if (this.outcome !== undefined) end(this.outcome)
  }
}

async function start(): Promise<
  EngineFixture & { readonly client: Client; readonly subscription: Disposable }
> {
  const built = await build()
  const client = new Client(built)
  const grant = internalGrant({ action: 'read', service: ORDERS })
  const subscription = built.member.subscriptions.subscribe(grant, client)
  return { ...built, client, subscription }
}

function register({ member }: EngineFixture, n: number): void {
  void member.naming.register(toWrite(ORDERS), instance(n))
}

test('pushes the first change within 50 ms and batches later ones within 500 ms', async () => {
  const fixture = await start()
  const { client, clock } = fixture
  register(fixture, 1)
  clock.pass(50)
  expect(client.heard).toEqual(['20:1'])
  for (let n = 2; n < 20; n++) {
    register(fixture, n)
    clock.pass(20)
  }
  clock.pass(2_000)
  expect(client.heard).toEqual(['20:1', '520:19'])
})

test('a steady run of changes is pushed twice a second', async () => {
  const fixture = await start()
  for (let n = 1; n <= 100; n++) {
    register(fixture, n)
    fixture.clock.pass(100)
  }
  expect(fixture.client.heard.length).toBeGreaterThanOrEqual(20)
  expect(fixture.client.heard.length).toBeLessThanOrEqual(21)
})

test('retries a lost push with the current list until it is acknowledged', async () => {
  const fixture = await start()
  const { client, clock } = fixture
  client.outcome = 'lost'
  register(fixture, 1)
  clock.pass(1_500)
  register(fixture, 2)
  client.outcome = 'taken'
  clock.pass(5_000)
  expect(client.heard).toEqual(['20:1', '1020:1', '1520:2'])
})

test('an unresponsive client gets seven attempts, then pushes only on changes', async () => {
  const fixture = await start()
  const { client, clock } = fixture
  // A connection-bound instance needs no heartbeats.
  const change = (n: number): void => {
    void fixture.member.connections.register(toWrite(ORDERS), connectionId(`c${n}`), [instance(n)])
  }
  client.outcome = 'lost'
  change(1)
  clock.pass(600_000)
  const times = [20, 1_020, 3_020, 7_020, 15_020, 31_020, 63_020]
  expect(client.heard).toEqual(times.map((time) => `${time}:1`))
  change(2)
  clock.pass(600_000)
  expect(client.heard.slice(7)).toEqual(['600020:2'])
  client.outcome = 'taken'
  change(3)
  clock.pass(1_000)
  client.outcome = 'lost'
  change(4)
  clock.pass(600_000)
  expect(client.heard.slice(9)).toHaveLength(7)
})

test('a change during a lost push is sent immediately', async () => {
  const fixture = await start()
  const { client, clock } = fixture
  client.outcome = undefined
  register(fixture, 1)
  clock.pass(100)
  register(fixture, 2)
  clock.pass(900)
  client.end('lost')
  clock.pass(1)
  expect(client.heard).toEqual(['20:1', '1000:2'])
})

test('a slow client gets the latest list once, when it is ready', async () => {
  const fixture = await start()
  const { client, clock } = fixture
  client.outcome = undefined
  register(fixture, 1)
  clock.pass(20)
  for (let n = 2; n < 10; n++) {
    register(fixture, n)
    clock.pass(1_000)
  }
  expect(client.heard).toEqual(['20:1'])
  client.outcome = 'taken'
  client.end('ready')
  client.end('taken')
  clock.pass(3_000)
  expect(client.heard).toEqual(['20:1', '8020:9'])
})

test('pushes an empty list after the last deregistration and nothing on service removal', async () => {
  const fixture = await start()
  const { client, clock, member } = fixture
  register(fixture, 1)
  clock.pass(1_000)
  void member.naming.deregister(toWrite(ORDERS), instance(1).key)
  clock.pass(120_000)
  expect(client.heard).toEqual(['20:1', '1020:0'])
})

test('pushes an empty list even if the service is deleted immediately', async () => {
  const fixture = await start()
  const { client, clock, member } = fixture
  register(fixture, 1)
  clock.pass(1_000)
  void member.naming.deregister(toWrite(ORDERS), instance(1).key)
  expect(await member.naming.services.deleteService(toWrite(ORDERS))).toBe('deleted')
  clock.pass(1_000)
  expect(client.heard).toEqual(['20:1', '1020:0'])
})

test('a renewed subscription gets the current list even without changes', async () => {
  const built = await build()
  register(built, 1)
  const client = new Client(built)
  const late = new Client(built)
  const grant = internalGrant({ action: 'read', service: ORDERS })
  built.member.subscriptions.resubscribe(grant, client)
  built.clock.pass(10_000)
  expect(client.heard).toEqual(['20:1'])
  built.member.subscriptions.resubscribe(grant, late)[Symbol.dispose]()
  built.member.subscriptions.resubscribe(grant, late)
  register(built, 2)
  built.clock.pass(2_000)
  expect([client.heard, late.heard]).toEqual([['20:1', '10020:2'], ['10020:2']])
})

test('a repeated subscription gets no duplicate push unless it missed one', async () => {
  const built = await build()
  register(built, 1)
  const client = new Client(built)
  const grant = internalGrant({ action: 'read', service: ORDERS })
  const { subscriptions } = built.member
  const first = subscriptions.resubscribe(grant, client)
  built.clock.pass(1_000)
  expect(subscriptions.resubscribe(grant, client, first)).toBe(first)
  built.clock.pass(1_000)
  expect(client.heard).toEqual(['20:1'])
  const ofCluster = Object.assign(new Client(built), { clustersText: 'east' })
  expect(subscriptions.resubscribe(grant, ofCluster, first)).not.toBe(first)
  client.outcome = 'lost'
  register(built, 2)
  built.clock.pass(100)
  expect(subscriptions.resubscribe(grant, client, first)).not.toBe(first)
})

test('delays the empty push for an unknown service by 15 s', async () => {
  const built = await build()
  const patient = new Client(built)
  const lucky = new Client(built)
  const renew = (name: string, client: Client): void => {
    const grant = internalGrant({ action: 'read', service: ref(name) })
    built.member.subscriptions.resubscribe(grant, client)
  }
  renew('gone', patient)
  renew('orders', lucky)
  built.clock.pass(3_000)
  register(built, 1)
  built.clock.pass(60_000)
  expect([patient.heard, lucky.heard[0]]).toEqual([['15000:0'], '3020:1'])
})

test('a disposed subscription receives no pushes and is released', async () => {
  const fixture = await start()
  fixture.client.outcome = undefined
  register(fixture, 1)
  clock(fixture)
  fixture.subscription[Symbol.dispose]()
  fixture.subscription[Symbol.dispose]()
  fixture.client.end('lost')
  register(fixture, 2)
  clock(fixture)
  expect(fixture.client.heard).toEqual(['20:1'])
  expect(fixture.member.subscriptions.size).toBe(0)
})

function clock(fixture: EngineFixture): void {
  fixture.clock.pass(2_000)
}

test('pushes to a thousand clients in batches', async () => {
  const built = await build()
  const clients = Array.from({ length: 1_000 }, () => new Client(built))
  for (const client of clients) {
    built.member.subscriptions.subscribe(internalGrant({ action: 'read', service: ORDERS }), client)
  }
  register(built, 1)
  built.clock.pass(20)
  const served = (): number => clients.filter(({ heard }) => heard.length > 0).length
  expect(served()).toBe(1_000)
  expect(built.member.deliveries.counts).toEqual({ taken: 1_000, lost: 0, ready: 0 })
})

test('slow pushes yield to other work', async () => {
  const built = await build()
  const { clock, member } = built
  let pushed = 0
  const push: ServiceSubscriber['push'] = (_service, end) => {
    pushed++
    clock.stall(2)
    end('taken')
  }
  for (let n = 0; n < 100; n++) {
    const { client } = new Client(built)
    member.subscriptions.subscribe(internalGrant({ action: 'read', service: ORDERS }), {
      client,
      push,
    })
  }
  register(built, 1)
  let pushedBefore = 0
  clock.at(21, () => (pushedBefore = pushed))
  clock.pass(1_000)
  expect(pushedBefore).toBeGreaterThan(0)
  expect(pushedBefore).toBeLessThan(20)
  expect(pushed).toBe(100)
})

test('a drain is unconfirmed for the subscribers that its round has not reached', async () => {
  const built = await build()
  const { clock, member } = built
  register(built, 1)
  for (const id of ['a', 'b', 'c']) {
    member.subscriptions.subscribe(internalGrant({ action: 'read', service: ORDERS }), {
      client: { ...new Client(built).client, id },
      push: (_service, end) => {
        clock.stall(2)
        end('taken')
      },
    })
  }
  const { key } = instance(1)
  const unconfirmed = (): readonly string[] =>
    member.subscriptions.listUnconfirmed(ORDERS, key, 9).map(({ id }) => id)
  void member.naming.patch(toWrite(ORDERS), key, { enabled: false })
  clock.pass(20)
  expect(unconfirmed()).toEqual(['b', 'c'])
  clock.pass(20)
  expect(unconfirmed()).toEqual([])
})
