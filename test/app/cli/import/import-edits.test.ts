import { expect, test } from 'vitest'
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
