import { describe, expect, test } from 'vitest'
import { HttpFixture } from '../fixture.ts'

const INSTANCE = '/nacos/v1/ns/instance'
const DEFINITION = '/cairn/v1/service/definition?serviceName=web'

function at(ip: string): string {
  return `serviceName=web&ip=${encodeURIComponent(ip)}&port=80`
}

async function instancesOf(fixture: HttpFixture): Promise<unknown> {
  return (await fixture.json('GET /cairn/v1/service?serviceName=web'))['instances']
}

function apply(fixture: HttpFixture, instances: readonly unknown[]): Promise<unknown> {
  const definition = encodeURIComponent(JSON.stringify({ instances }))
  return fixture.json(`PUT ${DEFINITION}&owner=git&prune=true`, `definition=${definition}`)
}

describe.each([
  ['[fd00:0:0:0:0:0:0:7]', 'fd00::7', '[fd00::7]:80'],
  ['::ffff:10.0.0.7', '10.0.0.7', '10.0.0.7:80'],
])('an instance that was registered as %s, called %s', (ip, other, address) => {
  test.each([
    `GET ${INSTANCE}?clusterName=east&`,
    `PATCH ${INSTANCE}?weight=2&`,
    'POST /cairn/v1/instance/drain?nacos=false&',
    'POST /cairn/v1/instance/override?weight=2&',
    'GET /cairn/v1/instance/checks?',
  ])('is found by %s, and keeps its spelling', async (request) => {
    await using fixture = new HttpFixture()
    await fixture.text(`POST ${INSTANCE}?${at(ip)}&clusterName=east`)
    expect((await fixture.request(request + at(other))).status).toBe(200)
    expect(await fixture.hosts('serviceName=web')).toBe(`${ip}:80/east+`)
  })

  test.each(['true', 'false'])('is deregistered with ephemeral=%s', async (isEphemeral) => {
    await using fixture = new HttpFixture()
    await fixture.text(`POST ${INSTANCE}?${at(ip)}&ephemeral=${isEphemeral}`)
    await fixture.text(`DELETE ${INSTANCE}?${at(other)}&ephemeral=${isEphemeral}`)
    expect(await fixture.hosts('serviceName=web')).toBe('')
  })

  test('is found by host and by search', async () => {
    await using fixture = new HttpFixture()
    await fixture.text(`POST ${INSTANCE}?${at(ip)}`)
    const host = encodeURIComponent(other)
    expect(await fixture.json(`GET /cairn/v1/host?ip=${host}`)).toMatchObject({ count: 1 })
    expect(await fixture.json(`GET /cairn/v1/hosts?search=${host}`)).toMatchObject({ count: 1 })
  })

  test('gets the override of its address, which can be ended while it is away', async () => {
    await using fixture = new HttpFixture()
    await fixture.text(`POST ${INSTANCE}?${at(other)}`)
    await fixture.text(`POST /cairn/v1/instance/override?${at(other)}&weight=5&scope=address`)
    await fixture.text(`DELETE ${INSTANCE}?${at(other)}`)
    await fixture.text(`POST ${INSTANCE}?${at(ip)}`)
    expect(await instancesOf(fixture)).toMatchObject([{ ip, weight: 5 }])
    await fixture.text(`DELETE ${INSTANCE}?${at(ip)}`)
    await fixture.text(`DELETE /cairn/v1/instance/override?${at(ip)}`)
    await fixture.text(`POST ${INSTANCE}?${at(other)}`)
    expect(await instancesOf(fixture)).toMatchObject([{ weight: 1 }])
  })

  test('is updated by register and apply, and is exported', async () => {
    await using fixture = new HttpFixture()
    await fixture.text(`POST ${INSTANCE}?${at(ip)}&ephemeral=false`)
    await fixture.text(`PUT /cairn/v1/instance?${at(other)}&weight=2`)
    expect(await instancesOf(fixture)).toMatchObject([{ ip, weight: 2 }])
    await apply(fixture, [{ address, weight: 3 }])
    expect(await instancesOf(fixture)).toMatchObject([{ ip, weight: 3 }])
    expect(await fixture.text(`GET ${DEFINITION}`)).toContain('"weight":3')
  })
})

test('a drain covers two spellings of an address, and a deregistration only its own', async () => {
  await using fixture = new HttpFixture()
  for (const ip of ['[fd00::7]', 'fd00::7']) await fixture.text(`POST ${INSTANCE}?${at(ip)}`)
  await fixture.text(`POST /cairn/v1/instance/drain?${at('fd00:0::7')}&nacos=false`)
  expect(await instancesOf(fixture)).not.toContainEqual(expect.objectContaining({ drain: null }))
  await fixture.text(`DELETE ${INSTANCE}?${at('fd00::7')}`)
  expect(await fixture.hosts('serviceName=web')).toBe('[fd00::7]:80/DEFAULT+')
})

test('a file may list two spellings of an address', async () => {
  await using fixture = new HttpFixture()
  await apply(fixture, ['[fd00::7]:80'])
  await apply(fixture, ['[fd00::7]:80', '[FD00::7]:80'])
  expect(await instancesOf(fixture)).toHaveLength(2)
})
