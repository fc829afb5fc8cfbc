import { hashSync } from 'bcryptjs'
import { expect, test } from 'vitest'
import { FakeNacos } from './fake-nacos.ts'
import { ImportTarget } from './import-target.ts'

function containing(...texts: readonly string[]): readonly unknown[] {
  return texts.map((text): unknown => expect.stringContaining(text))
}

test('revoked users, roles, permissions and passwords are named with their commands', async () => {
  await using nacos = new FakeNacos(3)
  await using target = await ImportTarget.start()
  const flags = { url: await nacos.listen(), users: 'true' }
  const { users, roles, permissions } = nacos.contents
  users.push({ username: 'leaver', password: hashSync('a-long-one', 4) })
  await target.run(flags)
  await target.http.text('POST /cairn/v1/users', 'username=own&password=another-one')
  // The comparison must not depend on the imported hash, which a login or a change replaces.
  await target.http.text('PUT /cairn/v1/users/password', 'username=shop&newPassword=a-newer-one')
  expect(await target.runJson(flags)).toMatchObject({ result: 0, warnings: [] })
  users.splice(1, 2, { username: 'shop', password: hashSync('changed-in-nacos', 4) })
  roles.length = permissions.length = 0
  expect(await target.runJson(flags)).toMatchObject({
    result: 0,
    warnings: containing(
      'cairn user delete leaver',
      "cairn role disallow buyers 'dev:*:*' rw",
      'cairn role revoke nacos admin',
      'cairn role revoke shop buyers',
      'user shop has a newer password',
    ),
  })
})

test.each([2, 3] as const)('Nacos %d: removals and beta releases are named', async (version) => {
  await using nacos = new FakeNacos(version)
  await using target = await ImportTarget.start()
  const flags = { url: await nacos.listen() }
  const { configs, services } = nacos.contents
  configs.set('dev/G/gone', { content: 'a' })
  configs.set('/G/app', { content: 'a', desc: 'old', configTags: 'x' })
  expect(await target.runJson(flags)).toMatchObject({ result: 0, warnings: [] })
  await target.http.text('POST /nacos/v1/console/namespaces', 'customNamespaceId=x&namespaceName=x')
  configs.clear()
  configs.set('/G/app', { content: 'a', betaIps: '10.0.0.7' })
  services.clear()
  expect(await target.runJson(flags)).toMatchObject({
    result: 0,
    warnings: containing(
      'config /G/app has a beta release',
      'config dev/G/gone is in Cairn but not in Nacos',
      'instance dev/G@@db 10.1.0.1:5432 in c1 is in Cairn',
      'namespace x is in Cairn',
      'the health check of cluster dev/G@@db c1 is in Cairn',
      'protect threshold of service dev/G@@db is in Cairn',
    ),
  })
  const app = await target.http.text('GET /nacos/v1/cs/configs?show=all&group=G&dataId=app')
  expect(app).not.toMatch(/"old"|"x"/)
})

test('settings that were reset to the defaults are named', async () => {
  await using nacos = await ImportTarget.start()
  await using target = await ImportTarget.start()
  const url = nacos.url
  await nacos.http.text('POST /nacos/v1/ns/service?serviceName=a&protectThreshold=0.5')
  await nacos.http.text('POST /nacos/v1/ns/instance?serviceName=a&ip=10.0.0.1&port=1')
  expect(await target.runJson({ url, username: '' })).toMatchObject({ result: 0, warnings: [] })
  await nacos.http.text('PUT /nacos/v1/ns/service?serviceName=a&protectThreshold=0')
  expect(await target.runJson({ url, username: '' })).toMatchObject({
    warnings: containing('protect threshold of service /DEFAULT_GROUP@@a'),
  })
})

test.each([2, 3] as const)('Nacos %d: only running tagged releases are named', async (version) => {
  await using nacos = new FakeNacos(version)
  await using target = await ImportTarget.start()
  const history = 'I,I tag_stopped,I tag_again,D tag_again,I tag_again,I beta,D tag_stopped,U'
  nacos.contents.configs.set('dev/G/app', { content: 'a', history })
  expect(await target.runJson({ url: await nacos.listen() })).toMatchObject({
    result: 0,
    warnings: containing('config dev/G/app has a release for the tag again.'),
  })
})

test('a running gray release is named whatever its name is', async () => {
  await using nacos = new FakeNacos(3)
  await using target = await ImportTarget.start()
  nacos.contents.configs.set('dev/G/app', { content: 'a', history: 'I,I north' })
  expect(await target.runJson({ url: await nacos.listen() })).toMatchObject({
    warnings: containing('config dev/G/app has the gray release north.'),
  })
})

test.each([
  'PUT /cairn/v1/service/policy?serviceName=a&metadata={"dns.ttl":""}',
  'DELETE /nacos/v1/ns/service?serviceName=a',
])('a DNS key is named after %s has removed the last setting', async (request) => {
  await using nacos = await ImportTarget.start()
  await using target = await ImportTarget.start()
  const flags = { url: nacos.url, username: '' }
  await nacos.http.text('POST /nacos/v1/ns/service?serviceName=a', 'metadata=dns.ttl=9s')
  expect(await target.runJson(flags)).toMatchObject({ result: 0, warnings: [] })
  await nacos.http.text(request)
  expect(await target.runJson(flags)).toMatchObject({ warnings: containing('a keeps dns.ttl') })
})

test('the role that Nacos keeps for a deleted user is skipped', async () => {
  await using nacos = new FakeNacos(3)
  await using target = await ImportTarget.start()
  nacos.contents.roles.push({ role: 'buyers', username: 'leaver' })
  expect(await target.runJson({ url: await nacos.listen(), users: 'true' })).toMatchObject({
    result: 0,
    warnings: containing('role buyers of user leaver is skipped'),
  })
})
