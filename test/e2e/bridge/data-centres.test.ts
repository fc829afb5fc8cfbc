import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Nacos } from '../../../src/client/index.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { eventually, HANG_MS, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

test('fails over to another data centre while no local instance is left', async () => {
  const port = await freeHttpPort()
  await using remote = await TestServer.start({ flags: [`--http.port=${port}`] })
  const remoteClient = new Nacos(remote.url, { timeout: HANG_MS })
  await remoteClient.register('orders', { ip: '10.2.0.1', port: 80 })
  const folder = makeDirectory()
  const file = join(folder, 'bridge.toml')
  writeFileSync(file, `[bridge.west]\nurl = "${remote.url}"\nplace = "far"\n`)
  const flags = [`--http.port=${await freeHttpPort()}`, `--config=${file}`]
  await using server = await TestServer.start({ flags }, folder)
  using dns = new DnsClient(server.dns)
  const localClient = new Nacos(server.url, { timeout: HANG_MS })
  const expectResolved = async (address: string): Promise<void> => {
    await eventually(async () => {
      expect(await dns.addresses('orders.nacos')).toEqual([address])
      expect((await localClient.pick('orders')).ip).toBe(address)
    })
  }
  await expectResolved('10.2.0.1')
  const own = await localClient.register('orders', { ip: '10.1.0.1', port: 80 })
  await expectResolved('10.1.0.1')
  const { stdout } = await runCairn(['why', 'orders', '--server', server.url])
  expect(stdout).toMatch(/^no +10\.2\.0\.1:80 .*in a remote data centre.* west$/m)
  await own.remove()
  await expectResolved('10.2.0.1')
  await Promise.all([localClient.close(), remoteClient.close()])
})
