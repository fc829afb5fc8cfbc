/** What `--safe` and the lists of unused names say about clients other than a plain DNS client. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { seedObservation } from '../../support/caller-table.ts'
import { runInProcess } from '../../support/in-process.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, TestServer, type CairnRunResult } from '../../support/server.ts'

let server: TestServer
/** A listed secondary that never responds, and a Nacos client that ignores its pushes. */
const silent = createSocket('udp4')

beforeAll(async () => {
  await once(silent.bind(0, '127.0.0.1'), 'listening')
  const folder = makeDirectory()
  seedObservation(join(folder, 'data'))
  const flags = [
    '--health.checks=true',
    '--dns.localities=127.1.0.0/16=east,127.2.0.0/16=west',
    `--dns.secondaries=127.0.0.1:${silent.address().port}`,
  ]
  server = await TestServer.start({ flags }, folder)
})

afterAll(async () => {
  silent.close()
  await server[Symbol.asyncDispose]()
})

function cairn(line: string, file = ''): Promise<CairnRunResult> {
  const { folder, url } = server
  writeFileSync(join(folder, 'input.toml'), file)
  return runInProcess([...line.split(' '), '--server', url], { folder })
}

test('--safe keeps a service with a subscriber, and deletes an idle one without a word', async () => {
  for (const name of ['pay', 'idle']) await cairn(`instance add ${name} 127.0.0.2:0`)
  const query = `serviceName=pay&clientIP=127.0.0.1&udpPort=${silent.address().port}`
  const headers = { 'user-agent': 'Nacos-Java-Client:v1.4.1' }
  await sendRequest(`${server.url}/nacos/v1/ns/instance/list?${query}`, { headers })

  const refused = await cairn('service delete pay --safe')
  expect(refused.code).toBe(3)
  expect(refused.stderr).toContain('1 Nacos client subscribes to it: 127.0.0.1\n')
  expect(refused.stderr).toContain('--accept pay.nacos')
  expect(await cairn('service delete idle --safe')).toMatchObject({ code: 0, stderr: '' })
  expect(await cairn('service delete pay --safe --accept pay.nacos')).toMatchObject({ code: 0 })
})

function applySites(...clusters: string[]): Promise<CairnRunResult> {
  const instances = clusters.map(
    (cluster) => `{ address = "127.0.0.1:${server.http}", cluster = "${cluster}" }`,
  )
  const file = `[service.web]\nlocality = "only"\ninstances = [${instances.join()}]\n`
  return cairn('apply input.toml --owner git --prune --safe', file)
}

function waitForHealthy(count: number): Promise<void> {
  return eventually(async () => {
    const { stdout } = await cairn('service show web -o json')
    expect(JSON.parse(stdout)).toMatchObject({ well: count })
  })
}

test('--safe adds the first instance of a site, and keeps its last one', async () => {
  expect(await applySites('west')).toMatchObject({ code: 0, stderr: '' })
  await waitForHealthy(1)
  expect(await applySites('west', 'east')).toMatchObject({ code: 0, stderr: '' })
  await waitForHealthy(2)
  expect(await applySites('west', 'eats')).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('clients in east would get no healthy instance for web.nacos'),
  })
})

test('a secondary and a young name cause warnings, but only lost addresses a refusal', async () => {
  await cairn('instance add shop 127.0.0.3:0')
  await cairn('zone add corp.example')
  await cairn('record add corp.example 10.0.0.1')
  await cairn('record add corp.example ALIAS shop.nacos')
  await cairn('record add db.corp.example 10.0.0.5')
  await eventually(async () => {
    const { stderr } = await cairn('callers db.corp.example')
    expect(stderr).toMatch(/the name was added .*\n.*a secondary serves this zone/)
  })
  const { stdout, stderr } = await cairn('record list --not-asked-for 1h')
  expect(stdout).toContain('db.corp.example')
  expect(stderr).toMatch(
    /added less than 1h ago: .*db.corp.example.*\n.*secondaries serve corp.example/,
  )
  expect((await cairn('service list shop --not-asked-for 1h')).stderr).toContain(
    '1h ago: shop.nacos.',
  )

  expect(await cairn('record delete db.corp.example --safe')).toMatchObject({ code: 0 })
  expect(await cairn('record delete corp.example A --safe')).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('secondaries would have no address for corp.example'),
  })
})
