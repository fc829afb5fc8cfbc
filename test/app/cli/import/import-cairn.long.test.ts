import { expect, test } from 'vitest'
import { findService } from '../../../../src/core/registry/state.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'
import { ref } from '../../../core/registry/build.ts'
import { ImportTarget } from './import-target.ts'

const REGISTER = 'POST /nacos/v1/ns/instance?serviceName=db&ip=10.0.0.1&port=80&ephemeral=false'

function json(value: unknown): string {
  return encodeURIComponent(JSON.stringify(value))
}

function setCheck(check: object, cluster = ''): string {
  return `PUT /cairn/v1/service/check?serviceName=db${cluster}&check=${json(check)}`
}

async function flagsFor(source: HttpFixture): Promise<Record<string, string>> {
  const url = await source.server.listen({ host: '127.0.0.1', port: 0 })
  return { url, username: '', password: '' }
}

test.each([
  ["the service's health check", setCheck({ type: 'redis' })],
  ["a cluster's health check", setCheck({ type: 'http', status: '2xx' }, '&clusterName=DEFAULT')],
  ["a cluster's health check", setCheck({ type: 'tcp', interval: '9s' }, '&clusterName=DEFAULT')],
  ['the drain of an instance', 'POST /cairn/v1/instance/drain?serviceName=db&ip=10.0.0.1&port=80'],
  [
    'a pending instance',
    `PUT /cairn/v1/service/definition?serviceName=db&definition=${json({ instances: ['10.0.0.2:80'] })}`,
  ],
])('an import from a Cairn rejects a service rather than lose %s', async (what, request) => {
  await using source = new HttpFixture()
  await using target = await ImportTarget.start()
  await source.text(REGISTER)
  expect(await source.request(request)).toMatchObject({ status: 200 })
  const flags = await flagsFor(source)
  expect(String((await target.run(flags)).result)).toContain('nothing was imported')
  const { result, output } = await target.run({ ...flags, 'skip-invalid': 'true' })
  expect(result).toBe(1)
  expect(output).toContain(
    `cannot copy ${what}. To move from one Cairn to another, use cairn backup`,
  )
  expect(findService(target.http.member.registry.snapshot, ref('db'))).toBeUndefined()
})

test("an import from a Cairn copies a check that Nacos' API can express", async () => {
  await using source = new HttpFixture()
  await using target = await ImportTarget.start()
  await source.text(REGISTER)
  await source.text(setCheck({ type: 'http', path: '/up', status: 204 }, '&clusterName=DEFAULT'))
  expect(await target.run(await flagsFor(source))).toMatchObject({ result: 0 })
  expect(await target.http.text('GET /cairn/v1/service/checks?serviceName=db')).toContain(
    '"path":"/up","status":204',
  )
})

test('an imported instance counts as a copy until it is registered again', async () => {
  await using source = new HttpFixture()
  await using target = await ImportTarget.start()
  const readHome = (): string | undefined =>
    findService(target.http.member.registry.snapshot, ref('db'))?.instances.list[0]?.home
  await source.text(REGISTER)
  await target.run(await flagsFor(source))
  expect(readHome()).toBe('remote')
  await target.http.text(REGISTER)
  expect(readHome()).toBe('local')
})

test('a repeated import keeps the DNS settings of the destination, and names them', async () => {
  await using source = new HttpFixture()
  await using target = await ImportTarget.start()
  await source.text(`POST /nacos/v1/ns/service?serviceName=db&metadata=${json({ team: 'shop' })}`)
  const metadata = { 'dns.route': 'role=primary', 'dns.ttl': '5', old: 'x' }
  await target.http.text(`POST /nacos/v1/ns/service?serviceName=db&metadata=${json(metadata)}`)
  const flags = await flagsFor(source)
  expect(await target.runJson(flags)).toMatchObject({ edited: ['service /DEFAULT_GROUP@@db'] })
  expect((await target.run({ ...flags, force: 'true' })).output).toContain(
    'keeps dns.route, dns.ttl, which Nacos',
  )
  const { settings } = findService(target.http.member.registry.snapshot, ref('db')) ?? {}
  expect([...(settings?.metadata.keys() ?? [])]).toEqual(['dns.route', 'dns.ttl', 'team'])
  expect(await target.runJson(flags)).toMatchObject({
    imported: [{ what: 'services', changed: 0, same: 1 }],
  })
})
