import { expect, test } from 'vitest'
import { AUDIT_RECORDS_MAX } from '../../../../src/core/auth/audit-records.ts'
import { FakeNacos } from './fake-nacos.ts'
import { ImportTarget } from './import-target.ts'

const DB = 'namespaceId=dev&serviceName=G@@db'
const INSTANCE = `${DB}&clusterName=c1&ip=10.1.0.1&port=5432&ephemeral=false`
const CONFIG = 'tenant=dev&group=G&dataId=edited'
const NO_CHECK = `checkPort=80&useInstancePort4Check=true&healthChecker={"type":"NONE"}`

test.each([
  ['config dev/G/edited', `POST /nacos/v1/cs/configs?${CONFIG}&content=new`],
  ['config dev/G/edited', `DELETE /nacos/v1/cs/configs?${CONFIG}`],
  [
    'config dev/G/edited',
    'PUT /cairn/v1/config/details?namespaceId=dev&groupName=G&dataId=edited&desc=new',
  ],
  ['namespace dev', 'PUT /nacos/v1/console/namespaces?namespace=dev&namespaceShowName=new'],
  ['service dev/G@@db', `PUT /nacos/v1/ns/service?${DB}&protectThreshold=0.9`],
  ['cluster dev/G@@db c1', `PUT /nacos/v1/ns/cluster?${DB}&clusterName=c1&${NO_CHECK}`],
  ['instance dev/G@@db 10.1.0.1:5432 in c1', `PUT /nacos/v1/ns/instance?${INSTANCE}&weight=9`],
  ['instance dev/G@@db 10.1.0.1:5432 in c1', `POST /nacos/v1/ns/instance?${INSTANCE}&weight=9`],
  ['instance dev/G@@db 10.1.0.1:5432 in c1', `DELETE /nacos/v1/ns/instance?${INSTANCE}`],
  ['role buyers shop', 'DELETE /nacos/v1/auth/roles?username=shop&role=buyers'],
  ['user shop', 'DELETE /nacos/v1/auth/users?username=shop'],
])('a repeated import skips the %s after %s, until it is forced', async (item, request) => {
  await using nacos = new FakeNacos(3)
  await using target = await ImportTarget.start()
  const flags = { url: await nacos.listen(), users: 'true' }
  nacos.contents.configs.set('dev/G/edited', { content: 'old' })
  await target.run(flags)
  expect((await target.http.request(request)).status).toBe(200)
  const skipped = { result: 1, edited: expect.arrayContaining([item]), refused: [], missing: [] }
  expect(await target.runJson(flags)).toMatchObject(skipped)
  // The item still differs, so the first run has left it alone.
  expect((await target.run(flags)).output).toMatch(new RegExp(`--force:\n(?:  .*\n)*  ${item}\n`))
  expect(await target.runJson({ ...flags, force: 'true' })).toMatchObject({ result: 0, edited: [] })
  expect(await target.runJson(flags)).toMatchObject({ result: 0 })
})

test('a repeated import copies later changes of the source, but not over a health set by hand', async () => {
  await using nacos = await ImportTarget.start()
  await using target = await ImportTarget.start()
  const flags = { url: nacos.url, username: '' }
  await nacos.http.text('POST /nacos/v1/console/namespaces?customNamespaceId=dev&namespaceName=d')
  await nacos.http.text(`POST /nacos/v1/ns/service?${DB}`)
  for (const round of [1, 2, 3]) {
    for (const request of [
      `PUT /nacos/v1/console/namespaces?namespace=dev&namespaceShowName=n${round}`,
      `POST /nacos/v1/cs/configs?${CONFIG}&content=${round}`,
      `PUT /nacos/v1/ns/service?${DB}&protectThreshold=0.${round}`,
      `PUT /nacos/v1/ns/cluster?${DB}&clusterName=c1&${NO_CHECK}&metadata={"r":"${round}"}`,
      `POST /nacos/v1/ns/instance?${INSTANCE}&weight=${round}`,
      `PUT /nacos/v1/ns/health/instance?${INSTANCE}&healthy=${round !== 2}`,
    ])
      expect((await nacos.http.request(request)).status).toBe(200)
    const imported = Array.from({ length: 5 }, () => ({ same: 0, refused: 0 }))
    expect(await target.runJson(flags)).toMatchObject({ result: 0, imported })
  }
  await target.http.text(`PUT /nacos/v1/ns/health/instance?${INSTANCE}&healthy=false`)
  expect(await target.runJson(flags)).toMatchObject({
    result: 1,
    edited: ['instance dev/G@@db 10.1.0.1:5432 in c1'],
  })
})

test('a forced import adopts equal entries without a new version, so that later imports update them', async () => {
  await using nacos = await ImportTarget.start()
  await using target = await ImportTarget.start()
  const flags = { url: nacos.url, username: '' }
  const write = async ({ http }: ImportTarget, round: number): Promise<void> => {
    for (const request of [
      `PUT /nacos/v1/console/namespaces?namespace=dev&namespaceShowName=n${round}`,
      `POST /nacos/v1/cs/configs?${CONFIG}&content=${round}&desc=d&config_tags=b,a`,
      `PUT /nacos/v1/ns/service?${DB}&protectThreshold=0.${round}`,
      `PUT /nacos/v1/ns/cluster?${DB}&clusterName=c1&${NO_CHECK}&metadata={"r":"${round}"}`,
      `POST /nacos/v1/ns/instance?${INSTANCE}&weight=${round}`,
    ])
      expect((await http.request(request)).status).toBe(200)
  }
  // Entries without a mark, as an import of 0.11.0 leaves them.
  for (const server of [nacos, target]) {
    await server.http.text(
      'POST /nacos/v1/console/namespaces?customNamespaceId=dev&namespaceName=d',
    )
    await server.http.text(`POST /nacos/v1/ns/service?${DB}`)
    await write(server, 1)
  }
  const force = async (): Promise<string> => {
    const imported = Array.from({ length: 5 }, () => ({ same: 1, changed: 0 }))
    expect(await target.runJson({ ...flags, force: 'true' })).toMatchObject({ result: 0, imported })
    return target.http.text('GET /cairn/v1/access/changes')
  }
  const auditLog = await force()
  expect(await force()).toBe(auditLog)
  const history = await target.http.json(`GET /nacos/v1/cs/history?search=accurate&${CONFIG}`)
  expect(history).toMatchObject({ totalCount: 1 })
  await write(nacos, 2)
  const imported = Array.from({ length: 5 }, () => ({ changed: 1 }))
  expect(await target.runJson(flags)).toMatchObject({ result: 0, edited: [], imported })
})

test('a repeated import names an instance that it adds', async () => {
  await using nacos = new FakeNacos(3)
  await using target = await ImportTarget.start()
  const flags = { url: await nacos.listen() }
  expect(await target.runJson(flags)).toMatchObject({ added: [] })
  const hosts = nacos.contents.services.get('db') ?? []
  const [first] = hosts
  if (first !== undefined) nacos.contents.services.set('db', [...hosts, { ...first, port: 1 }])
  const { output } = await target.run(flags)
  expect(output).toContain('also in Nacos:\n  instance dev/G@@db 10.1.0.1:1 in c1\n\n')
})

test('an instance that was registered again in Cairn, and then deleted, stays deleted', async () => {
  await using nacos = new FakeNacos(3)
  await using target = await ImportTarget.start()
  const flags = { url: await nacos.listen() }
  await target.run(flags)
  await target.http.text(`POST /nacos/v1/ns/instance?${INSTANCE}&weight=9`)
  await target.http.text(`DELETE /nacos/v1/ns/instance?${INSTANCE}`)
  const edited = ['instance dev/G@@db 10.1.0.1:5432 in c1']
  expect(await target.runJson(flags)).toMatchObject({ result: 1, edited, added: [], missing: [] })
})

test('a permission with a regular expression is named until Cairn grants the same', async () => {
  await using nacos = new FakeNacos(3)
  await using target = await ImportTarget.start()
  const flags = { url: await nacos.listen(), users: 'true' }
  nacos.contents.permissions.push({ role: 'buyers', resource: 'dev:G:config/a.*', action: 'r' })
  expect((await target.run(flags)).output).toContain("cairn role allow buyers 'dev:G:config/a*' r")
  await target.http.text(
    'POST /cairn/v1/roles/rights?role=buyers&resource=dev:G:config/a*&action=r',
  )
  expect((await target.run(flags)).output).not.toContain('config/a')
})

test('a deleted administrator stays deleted after the audit log has lost the record', async () => {
  await using nacos = new FakeNacos(3)
  await using target = await ImportTarget.start()
  const flags = { url: await nacos.listen(), users: 'true' }
  nacos.contents.roles.push({ role: 'ROLE_ADMIN', username: 'shop' })
  await target.run(flags)
  expect((await target.http.request('DELETE /cairn/v1/users?username=shop')).status).toBe(200)
  for (let i = 0; i < AUDIT_RECORDS_MAX; i++)
    await target.http.text(`PUT /nacos/v1/console/namespaces?namespace=dev&namespaceShowName=n${i}`)
  const edited = expect.arrayContaining(['user shop', 'role ROLE_ADMIN shop'])
  expect(await target.runJson(flags)).toMatchObject({ result: 1, edited })
  expect(await target.http.text('GET /cairn/v1/users')).not.toContain('shop')
})
