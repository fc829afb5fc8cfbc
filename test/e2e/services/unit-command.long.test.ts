// Runs `cairn unit` as cairn-register@.service does. test/trials/cluster/register-unit.ts tests the
// unit file itself under systemd.
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { runCairn, TestServer, type CairnRunResult } from '../../support/server.ts'

let server: TestServer

beforeAll(async () => {
  server = await TestServer.start()
  writeFileSync(
    join(server.folder, 'systemctl'),
    '#!/bin/sh\n[ "$1" = show ] && echo "$STATE" || echo "$JOB"\n',
    { mode: 0o755 },
  )
})
afterAll(() => server[Symbol.asyncDispose]())

function cairn(line: string, env: Readonly<Record<string, string>> = {}): Promise<CairnRunResult> {
  const { folder, url } = server
  const defaults = { CAIRN_SERVER: url, RUNTIME_DIRECTORY: folder, PATH: folder, STATE: 'failed' }
  return runCairn(line.split(' '), { folder, env: { ...defaults, ...env } })
}

/** Writes the unit's service file. The server's own port stands in for the application's. */
function writeService(name: string, key = 'instances', port: number = server.http): void {
  writeFileSync(join(server.folder, 'app.toml'), `[service.${name}]\n${key} = [":${port}"]\n`)
}

async function isDrained(name: string): Promise<boolean> {
  const response = await sendRequest(`${server.url}/cairn/v1/service?serviceName=${name}`)
  const { instances } = (await response.json()) as { instances: { ip: string; drain?: unknown }[] }
  const own = instances.filter(({ ip }) => ip === '127.0.0.1')
  expect(own).toHaveLength(1)
  return Boolean(own[0]?.drain)
}

/** Registers a healthy instance on another host, which can take over the traffic. */
async function addPeer(name: string): Promise<void> {
  await new NacosApi(server.url).register(name, '127.0.0.2', 80, '&ephemeral=false')
}

test('the only working instance is drained only if nothing else would remove it', async () => {
  writeService('cache')
  await cairn('unit start app app.toml')
  await addPeer('cache')
  await cairn('instance drain cache 127.0.0.2:80')
  const stop = async (job: string): Promise<string> =>
    (await cairn('unit stop app app.toml', { STATE: 'active', JOB: job })).stdout
  expect(await stop('7 app.service restart waiting')).toMatch(/not drained, because.*\n$/)
  expect(await isDrained('cache')).toBe(false)
  const file = `[service.cache]\ninstances = [":${server.http}"]\ncheck = { type = "none" }\n`
  writeFileSync(join(server.folder, 'app.toml'), file)
  await cairn('unit reload app app.toml')
  expect(await stop('7 app.service stop waiting')).toMatch(/ is drained\n$/)
})

test('a unit and a backup use the second server of a list if the first is down', async () => {
  const env = { CAIRN_SERVER: `127.0.0.1:${await freePort()},${server.url}` }
  writeService('listed')
  await addPeer('listed')
  expect(await cairn('unit start app app.toml', env)).toMatchObject({ code: 0 })
  await cairn('unit stop app app.toml', env)
  expect(await isDrained('listed')).toBe(true)
  expect((await cairn('backup listed.backup', env)).stdout).toContain(`backup of ${server.url}`)
})

test("a start ends the unit's own drain, but not an operator's", async () => {
  writeService('web')
  await addPeer('web')
  expect(await cairn('unit start app app.toml')).toMatchObject({ code: 0 })
  expect((await cairn('unit stop app app.toml', { STATE: 'active' })).stdout).toMatch(
    /waiting \d s/,
  )
  expect(await isDrained('web')).toBe(true)
  await cairn('unit start app app.toml')
  expect(await isDrained('web')).toBe(false)

  await cairn(`instance drain web 127.0.0.1:${server.http}`)
  await cairn('unit stop app app.toml')
  expect((await cairn('unit start app app.toml')).stdout).toContain('stays drained')
  expect(await isDrained('web')).toBe(true)
})

test('an invalid file neither prevents the drain nor leaves the instance drained', async () => {
  writeService('api')
  await addPeer('api')
  await cairn('unit start app app.toml')
  // Another unit shares the runtime directory, and must not replace this unit's record.
  writeService('other')
  await cairn('unit start other app.toml')
  writeService('api', 'instanzes')
  // The application has crashed, so there is nothing to wait for.
  expect((await cairn('unit stop app app.toml')).stdout).not.toContain('waiting')
  expect(await isDrained('api')).toBe(true)
  const { code, stderr } = await cairn('unit start app app.toml')
  expect([code, stderr]).toEqual([78, expect.stringContaining('app.toml:2:1')])
  await cairn('unit stop app app.toml', { SERVICE_RESULT: 'exit-code' })
  expect(await isDrained('api')).toBe(false)
})

test('a start retries in the background until the application listens', async () => {
  const application = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  await once(application, 'listening')
  const { port } = application.address() as AddressInfo
  await once(application.close(), 'close')
  writeService('late', 'instances', port)
  // The wrapper opens the port only after the command has exited.
  const listen = `net.createServer((s) => process.exit()).listen(${port}, '127.0.0.1')`
  const wrapper = ['/bin/sh', '-c', `"$@" && "$1" -e "${listen}"`, 'sh']
  const { folder, url } = server
  const options = { folder, wrapper, env: { CAIRN_SERVER: url } }
  const { code, stderr } = await runCairn(['unit', 'start', 'app', 'app.toml'], options)
  expect([code, stderr]).toEqual([0, expect.stringContaining('is not listening yet; retrying')])
  expect(await isDrained('late')).toBe(false)
})

test('a stop succeeds with a warning if the server is unreachable', async () => {
  const stopped = await TestServer.start()
  const { url } = stopped
  await stopped[Symbol.asyncDispose]()
  writeService('web')
  const { code, stderr } = await cairn('unit stop app app.toml', { CAIRN_SERVER: url })
  expect([code, stderr]).toEqual([0, expect.stringContaining('app stops without a drain')])
})
