import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Nacos } from '../../../src/client/index.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { eventually, HANG_MS, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

test('mirrored configs follow the remote registry and are read-only locally', async () => {
  const port = await freeHttpPort()
  await using remote = await TestServer.start({ flags: [`--http.port=${port}`] })
  const remoteClient = new Nacos(remote.url, { timeout: HANG_MS })
  const text = 'größe: 1 # 中文 & 100 %\r\n'
  await remoteClient.publish('a.yaml', text)
  const folder = makeDirectory()
  const file = join(folder, 'bridge.toml')
  writeFileSync(file, `[bridge.old]\nurl = "${remote.url}"\nconfigs = "follow"\n`)
  const flags = [`--http.port=${await freeHttpPort()}`, `--config=${file}`]
  await using server = await TestServer.start({ flags }, folder)
  const checked = await runCairn(['bridge', 'check', '--config', file])
  expect(checked.stdout).toMatch(/ public +0 services, 1 configs$/m)
  const localClient = new Nacos(server.url, { timeout: HANG_MS })
  const expectMirrored = (content: string | undefined): Promise<void> => {
    return eventually(async () => expect(await localClient.config('a.yaml')).toBe(content))
  }
  await expectMirrored(text)
  await remoteClient.publish('a.yaml', 'b: 2')
  await expectMirrored('b: 2')
  const message = `a.yaml is mirrored from a remote registry by bridge.old: change it at ${remote.url}`
  await expect(localClient.publish('a.yaml', 'c: 3')).rejects.toThrow(message)
  const { stdout } = await runCairn(['bridge', 'status', '--server', server.url])
  expect(stdout).toMatch(/^old +connected +0 +0 +0 +1$/m)
  writeFileSync(file, `[bridge.old]\nurl = "${remote.url}"\n`)
  server.signal('SIGHUP')
  await eventually(() => localClient.publish('a.yaml', 'c: 3'))
  await Promise.all([localClient.close(), remoteClient.close()])
})
