// Runs `cairn unit` as cairn-register@.service does. test/manual/cluster/register-unit.ts tests the
// unit file itself under systemd.
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { runCairn, TestServer, type CairnRunResult } from '../../support/server.ts'

let server: TestServer

beforeAll(async () => {
  server = await TestServer.start()
  writeFileSync(join(server.folder, 'systemctl'), '#!/bin/sh\necho "$STATE"\n', { mode: 0o755 })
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
  const response = await fetch(`${server.url}/cairn/v1/service?serviceName=${name}`)
  const { instances } = (await response.json()) as { instances: { drain?: unknown }[] }
  expect(instances).toHaveLength(1)
  return Boolean(instances[0]?.drain)
}

test("a start ends the unit's own drain, but not an operator's", async () => {
  writeService('web')
  expect(await cairn('unit start app app.toml')).toMatchObject({ code: 0 })
  expect((await cairn('unit stop app app.toml', { STATE: 'active' })).stdout).toMatch(
    /waiting \d s/,
  )
  expect(await isDrained('web')).toBe(true)
  await cairn('unit start app app.toml')
  expect(await isDrained('web')).toBe(false)

  await cairn(`drain web 127.0.0.1:${server.http}`)
  await cairn('unit stop app app.toml')
  expect((await cairn('unit start app app.toml')).stdout).toContain('stays drained')
  expect(await isDrained('web')).toBe(true)
})

test('an invalid file neither prevents the drain nor leaves the instance drained', async () => {
  writeService('api')
  await cairn('unit start app app.toml')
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
