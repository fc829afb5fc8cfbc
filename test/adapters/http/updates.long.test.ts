import { describe, expect, test } from 'vitest'
import { HttpFixture } from './fixture.ts'

const V1 = '/nacos/v1/ns/instance'
const V2 = '/nacos/v2/ns/instance'
const V3 = '/nacos/v3/admin/ns/instance'
const JAVA = { 'user-agent': 'Nacos-Java-Client:v2.5.1' }
const WHO = 'serviceName=x&ip=1.1.1.1&port=80'

const UPDATES = [`PUT ${V1}`, `PATCH ${V1}`, `PUT ${V2}`, `PATCH ${V2}`, `PUT ${V3}`]
const WAYS = [...UPDATES, `PUT ${V3}/partial`]

/** All instances of the service, the disabled ones too. */
async function all(fixture: HttpFixture): Promise<readonly string[]> {
  const { data } = await fixture.json('GET /nacos/v2/ns/catalog/instances?serviceName=x')
  return (data as { readonly instances: readonly Listed[] }).instances.map((instance) => {
    const { weight, enabled, ephemeral, clusterName, metadata } = instance
    const kind = ephemeral ? 'ephemeral' : 'persistent'
    const fields = [
      clusterName,
      kind,
      `${weight}`,
      enabled ? 'on' : 'off',
      JSON.stringify(metadata),
    ]
    return fields.join(' ')
  })
}

interface Listed {
  readonly weight: number
  readonly enabled: boolean
  readonly ephemeral: boolean
  readonly clusterName: string
  readonly metadata: object
}

describe.each(WAYS)('%s', (way) => {
  test.each(['ephemeral', 'persistent'])(
    'takes an instance that is %s offline and online, and changes nothing else',
    async (kind) => {
      await using fixture = new HttpFixture()
      const registered = `weight=3&metadata=version=2&ephemeral=${kind === 'ephemeral'}`
      await fixture.request(`POST ${V1}?${WHO}&clusterName=c&${registered}`)
      expect((await fixture.request(`${way}?${WHO}&enabled=false`)).status).toBe(200)
      expect(await all(fixture)).toEqual([`c ${kind} 3 off {"version":"2"}`])
      expect((await fixture.request(`${way}?${WHO}&enabled=true`)).status).toBe(200)
      expect(await all(fixture)).toEqual([`c ${kind} 3 on {"version":"2"}`])
    },
  )

  test('keeps metadata keys that the request omits', async () => {
    await using fixture = new HttpFixture()
    await fixture.request(`POST ${V1}?${WHO}&metadata=version=2,zone=a&enabled=false`)
    await fixture.request(`${way}?${WHO}&weight=5&metadata=zone=b`)
    expect(await all(fixture)).toEqual(['DEFAULT ephemeral 5 off {"version":"2","zone":"b"}'])
  })

  test('changes the requested kind if both kinds exist', async () => {
    await using fixture = new HttpFixture()
    await fixture.request(`POST ${V1}?${WHO}`)
    await fixture.request(`POST ${V1}?${WHO}&ephemeral=false`)
    await fixture.request(`${way}?${WHO}&ephemeral=false&weight=5`)
    expect(await all(fixture)).toEqual(['DEFAULT ephemeral 1 on {}', 'DEFAULT persistent 5 on {}'])
  })
})

test('PUT ignores the healthy parameter', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${V1}?${WHO}`)
  for (const base of [V1, V2, V3]) await fixture.request(`PUT ${base}?${WHO}&healthy=false`)
  expect(await fixture.hosts('serviceName=x')).toBe('1.1.1.1:80/DEFAULT+')
})

test('the Java client, which always sends a kind, can update the other kind', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${V1}?${WHO}&ephemeral=false&metadata=a=1`)
  const put = await fixture.request(
    `PUT ${V1}?${WHO}&ephemeral=true&enabled=false`,
    undefined,
    JAVA,
  )
  expect(put.text).toBe('ok')
  expect(await all(fixture)).toEqual(['DEFAULT persistent 1 off {"a":"1"}'])
})

test.each([V1, V2, V3])(
  'DELETE %s removes the other kind only if no kind is given',
  async (base) => {
    await using fixture = new HttpFixture()
    await fixture.request(`POST ${V1}?${WHO}&ephemeral=false`)
    expect((await fixture.request(`DELETE ${base}?${WHO}&ephemeral=true`)).status).toBe(200)
    expect(await all(fixture)).toEqual(['DEFAULT persistent 1 on {}'])
    expect((await fixture.request(`DELETE ${base}?${WHO}`)).status).toBe(200)
    expect(await all(fixture)).toEqual([])
  },
)

test('a heartbeat without a cluster renews an instance in any cluster, also in v3', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${V1}?${WHO}&clusterName=c`)
  const beat = `POST /nacos/v3/client/ns/instance?${WHO}&heartBeat=true`
  for (let i = 0; i < 5; i++) {
    fixture.clock.pass(10_000)
    expect(await fixture.json(beat)).toMatchObject({ code: 0 })
  }
  expect(await all(fixture)).toEqual(['c ephemeral 1 on {}'])
})

describe.each([V1, V2, V3])('a batch at %s/metadata', (base) => {
  const batch = `${base}/metadata/batch?serviceName=x`

  test('changes all instances if it names neither a kind nor instances', async () => {
    await using fixture = new HttpFixture()
    await fixture.request(`POST ${V1}?${WHO}`)
    await fixture.request(`POST ${V1}?${WHO}&ephemeral=false`)
    expect(await fixture.text(`PUT ${batch}&metadata=a=1`)).toContain(
      '["1.1.1.1:80:unknown:DEFAULT:persist","1.1.1.1:80:unknown:DEFAULT:ephemeral"]',
    )
    await fixture.request(`DELETE ${batch}&metadata=a=1&consistencyType=persist`)
    expect(await all(fixture)).toEqual([
      'DEFAULT ephemeral 1 on {"a":"1"}',
      'DEFAULT persistent 1 on {}',
    ])
  })

  test('finds a named instance without its kind and cluster', async () => {
    await using fixture = new HttpFixture()
    await fixture.request(`POST ${V1}?${WHO}&ephemeral=false&clusterName=c`)
    await fixture.request(`PUT ${batch}&metadata=a=1&instances=[{"ip":"1.1.1.1","port":80}]`)
    expect(await all(fixture)).toEqual(['c persistent 1 on {"a":"1"}'])
  })
})

test("the operator's list includes disabled instances, and ignores the protect threshold", async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${V1}?${WHO}&healthy=false`)
  await fixture.request(`PUT ${V3}?${WHO}&enabled=false`)
  const list = `GET ${V3}/list?serviceName=x`
  expect(await fixture.json(list)).toMatchObject({ data: [{ enabled: false, healthy: false }] })
  expect(await fixture.json(`${list}&healthyOnly=true`)).toMatchObject({ data: [] })
})
