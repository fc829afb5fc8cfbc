import { expect, test } from 'vitest'
import { HttpFixture } from './fixture.ts'

const INSTANCE = '/nacos/v1/ns/instance?serviceName=orders&port=80'
const OVERRIDE = '/cairn/v1/instance/override?serviceName=orders&port=80'

/** 10.0.0.1 has a persistent entry and an ephemeral one. 10.0.0.2 has one entry. */
async function start(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  await fixture.text(`POST ${INSTANCE}&ip=10.0.0.1&ephemeral=false&metadata=from=file`)
  await fixture.text(`POST ${INSTANCE}&ip=10.0.0.1&metadata=from=application`)
  await fixture.text(`POST ${INSTANCE}&ip=10.0.0.2&metadata=from=other`)
  return fixture
}

async function listed(fixture: HttpFixture): Promise<string> {
  const text = await fixture.text('GET /nacos/v1/ns/instance/list?serviceName=orders')
  return JSON.parse(text)
    .hosts.map(({ metadata }: { metadata: { from: string } }) => metadata.from)
    .join(' ')
}

async function shares(fixture: HttpFixture): Promise<string[]> {
  const { instances } = JSON.parse(await fixture.text('GET /cairn/v1/service?serviceName=orders'))
  return instances.map((each: { metadata: { from: string }; share: number; excluded?: string }) =>
    [each.metadata.from, each.excluded ?? each.share].join(' '),
  )
}

test('an address with two entries is offered once, and operators see both', async () => {
  await using fixture = await start()
  expect(await listed(fixture)).toBe('application other')
  expect((await shares(fixture)).toSorted()).toEqual([
    'application 0.5',
    'file duplicate',
    'other 0.5',
  ])
})

test('the other entry takes over when a request names the kind', async () => {
  await using fixture = await start()
  await fixture.text(`PUT ${INSTANCE}&ip=10.0.0.1&ephemeral=true&enabled=false`)
  expect(await listed(fixture)).toBe('file other')
})

test.each(['PUT', 'PATCH'])('%s without a kind takes both offline, and back', async (method) => {
  await using fixture = await start()
  await fixture.text(`${method} ${INSTANCE}&ip=10.0.0.1&enabled=false&metadata=from=hook`)
  expect(await listed(fixture)).toBe('other')
  await fixture.text(`${method} ${INSTANCE}&ip=10.0.0.1&enabled=true`)
  expect(await listed(fixture)).toBe('hook other')
  await fixture.text(`DELETE ${INSTANCE}&ip=10.0.0.1`)
  expect(await listed(fixture)).toBe('file other')
})

test("an operator's override covers both, and so does its end", async () => {
  await using fixture = await start()
  const override = '/cairn/v1/instance/override?serviceName=orders&port=80&ip=10.0.0.1'
  await fixture.text(`POST ${override}&enabled=false`)
  expect(await listed(fixture)).toBe('other')
  await fixture.text(`DELETE ${override}`)
  expect(await listed(fixture)).toBe('application other')
  await fixture.text(`DELETE ${INSTANCE}&ip=10.0.0.1`)
  expect(await listed(fixture)).toBe('file other')
})

test.each([`PUT ${INSTANCE}`, 'POST /cairn/v1/instance/override?serviceName=orders&port=80'])(
  '%s changes the declared weight only to go offline, and back',
  async (route) => {
    await using fixture = await start()
    const declared = (): Promise<object> =>
      fixture.json(`GET ${INSTANCE}&ip=10.0.0.1&ephemeral=false`)
    await fixture.text(`${route}&ip=10.0.0.1&weight=3&enabled=true`)
    expect(await declared()).toMatchObject({ weight: 1, metadata: { from: 'file' } })
    await fixture.text(`${route}&ip=10.0.0.1&weight=0`)
    expect(await declared()).toMatchObject({ weight: 0 })
    await fixture.text(`${route}&ip=10.0.0.1&weight=1`)
    expect(await declared()).toMatchObject({ weight: 1 })
  },
)

test('an ordinary update leaves a declared entry offline that was parked on purpose', async () => {
  await using fixture = await start()
  await fixture.text(`PUT ${INSTANCE}&ip=10.0.0.1&ephemeral=false&weight=0&enabled=false`)
  await fixture.text(`PUT ${INSTANCE}&ip=10.0.0.1&weight=2&enabled=true`)
  const { instances } = JSON.parse(await fixture.text('GET /cairn/v1/service?serviceName=orders'))
  expect(instances).toContainEqual(
    expect.objectContaining({ metadata: { from: 'file' }, weight: 0, excluded: 'disabled' }),
  )
})

test.each([
  ['a stop hook', `PUT ${INSTANCE}&enabled=false`, 'file other'],
  ['a stop hook that takes the weight', `PUT ${INSTANCE}&weight=0`, 'file other'],
  ['an operator', `POST ${OVERRIDE}&enabled=false`, 'other'],
])('what %s does to the declared entry after a new registration', async (_, request, expected) => {
  await using fixture = await start()
  const usable = async (): Promise<string> => {
    const all = await shares(fixture)
    return all
      .flatMap((each) => each.match(/^\w+(?= (?:1|0\.5)$)/) ?? [])
      .toSorted()
      .join(' ')
  }
  await fixture.text(`${request}&ip=10.0.0.1`)
  await fixture.text(`DELETE ${INSTANCE}&ip=10.0.0.1&ephemeral=true`)
  expect(await usable()).toBe('other')
  await fixture.text(`POST ${INSTANCE}&ip=10.0.0.1&metadata=from=application`)
  fixture.clock.pass(1)
  await fixture.text(`DELETE ${INSTANCE}&ip=10.0.0.1&ephemeral=true`)
  await expect.poll(usable).toBe(expected)
})

test("an operator who confirms a stop hook's override makes it last", async () => {
  await using fixture = await start()
  await fixture.text(`PUT ${INSTANCE}&ip=10.0.0.1&enabled=false`)
  await fixture.text(`DELETE ${INSTANCE}&ip=10.0.0.1&ephemeral=true`)
  await fixture.text(`POST ${OVERRIDE}&ip=10.0.0.1&enabled=false`)
  await fixture.text(`POST ${INSTANCE}&ip=10.0.0.1&metadata=from=application`)
  fixture.clock.pass(1)
  await fixture.text(`DELETE ${INSTANCE}&ip=10.0.0.1&ephemeral=true`)
  expect(await listed(fixture)).toBe('other')
})
