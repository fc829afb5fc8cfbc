import { describe, expect, test } from 'vitest'
import { as, securedFixture } from './secured-fixture.ts'
import type { HttpFixture } from './fixture.ts'

/** Cases in which Ann and Bob may each write one of two services with the same DNS name. */
const KINDS = [
  {
    what: 'namespace',
    rights: { ann: 'qa:*:*', bob: 'QA:*:*' },
    ann: 'namespaceId=qa&serviceName=orders',
    bob: 'namespaceId=QA&serviceName=orders',
    name: 'orders.default.qa.nacos',
  },
  {
    what: 'group',
    rights: { ann: 'public:shop:*', bob: 'public:Shop:*' },
    ann: 'groupName=shop&serviceName=orders',
    bob: 'groupName=Shop&serviceName=orders',
    name: 'orders.shop.nacos',
  },
  {
    what: 'name',
    rights: { ann: 'public:*:naming/orders', bob: 'public:*:naming/Orders' },
    ann: 'serviceName=orders',
    bob: 'serviceName=Orders',
    name: 'orders.nacos',
  },
  {
    what: 'default group',
    rights: { ann: 'public:DEFAULT_GROUP:*', bob: 'public:default_group:*' },
    ann: 'serviceName=orders',
    bob: 'groupName=default_group&serviceName=orders',
    name: 'orders.nacos',
  },
] as const

const INSTANCE = '/nacos/v1/ns/instance'

async function answerOf(fixture: HttpFixture, name: string): Promise<string> {
  const { answer } = await fixture.json(`GET /cairn/v1/dns/explain?name=${name}&${as('ops')}`)
  return (answer as readonly { readonly data: string }[]).map(({ data }) => data).join(' ')
}

describe.each(KINDS)('two services whose $what differs only in case', ({ rights, name, ...of }) => {
  test.each([
    ['ann', 'bob'],
    ['bob', 'ann'],
  ] as const)('the service of %s was first and keeps the DNS name', async (owner, other) => {
    await using fixture = await securedFixture(rights)
    const first = `${INSTANCE}?${of[owner]}&ip=10.0.0.1&port=80&${as(owner)}`
    const second = `${INSTANCE}?${of[other]}&ip=10.0.0.2&port=80&ephemeral=false&${as(other)}`
    expect(await fixture.text(`POST ${first}`)).toBe('ok')
    expect(await fixture.text(`POST ${second}`)).toBe('ok')
    expect(await answerOf(fixture, name)).toBe('10.0.0.1')

    // The first service stays empty for longer than empty services are retained.
    await fixture.text(`DELETE ${first}`)
    fixture.clock.pass(150_000)
    await fixture.text(`DELETE ${second}`)
    await fixture.text(`POST ${second}`)
    expect(await answerOf(fixture, name)).toBe('')
    await fixture.text(`POST ${first}`)
    expect(await answerOf(fixture, name)).toBe('10.0.0.1')

    // Deleting the service explicitly releases the name.
    await fixture.text(`DELETE ${first}`)
    await fixture.text(`DELETE /nacos/v1/ns/service?${of[owner]}&${as(owner)}`)
    expect(await answerOf(fixture, name)).toBe('10.0.0.2')
  })
})
