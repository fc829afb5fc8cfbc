import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Nacos } from '../../../src/client/index.ts'
import { freeHttpPort, freePort } from '../../support/free-port.ts'
import { IS_LONG } from '../../support/long.ts'
import { hasOpenssl, makeCertificate } from '../../support/certificate.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { eventually, HANG_MS, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const LONG_TIMEOUT = { timeout: HANG_MS }

test('services of a remote registry stay resolvable while their clients migrate', async () => {
  const port = await freeHttpPort()
  await using remote = await TestServer.start({ flags: [`--http.port=${port}`] })
  const remoteClient = new Nacos(remote.url, LONG_TIMEOUT)
  const registration = await remoteClient.register('orders', { ip: '10.0.0.1', port: 80 })
  await remoteClient.register('orders', { ip: '10.0.0.2', port: 80, metadata: { zone: 'a' } })

  const folder = makeDirectory()
  const file = join(folder, 'bridge.toml')
  writeFileSync(file, `[bridge.old]\nurl = "${remote.url}"\ngive = ["*"]\n`)
  const flags = [`--http.port=${await freeHttpPort()}`, `--config=${file}`]
  await using server = await TestServer.start({ flags }, folder)
  using dns = new DnsClient(server.dns)
  const isAnswered = async (...addresses: readonly string[]): Promise<void> => {
    await eventually(async () => {
      expect((await dns.addresses('orders.nacos')).toSorted()).toEqual(addresses)
    })
  }
  const run = async (...args: readonly string[]): Promise<string> => {
    return (await runCairn([...args, '--server', server.url])).stdout
  }
  await isAnswered('10.0.0.1', '10.0.0.2')
  expect(await run('service', 'list')).toMatch(/^orders +ok .* from old$/m)
  expect(await run('why', 'orders')).toMatch(/^yes +10\.0\.0\.2:80 .* old$/m)
  expect(await run('history', 'orders')).toMatch(
    /10\.0\.0\.2:80 +joined +imported from old +bridge old$/m,
  )
  expect(await run('history', 'orders', '--at', '0s')).toMatch(/^yes +10\.0\.0\.2:80 .* old$/m)
  expect(await run('bridge', 'status')).toMatch(/^old +connected +1 +2 +0 +0$/m)

  const watching = new AbortController()
  const watch = remoteClient.watch('orders', { signal: watching.signal })[Symbol.asyncIterator]()
  await watch.next()
  const asking = /^127\.0\.0\.1 +Nacos-Node-Client:\S+ +public +orders$/m
  expect(await run('bridge', 'status')).toMatch(asking)
  watching.abort()

  const localClient = new Nacos(server.url, LONG_TIMEOUT)
  await registration.remove()
  await localClient.register('orders', { ip: '10.0.0.1', port: 80 })
  await isAnswered('10.0.0.1', '10.0.0.2')
  await eventually(async () =>
    expect(await run('bridge', 'status')).toMatch(/^old .* 1 +1 +1 +0$/m),
  )
  // A client that has not migrated finds the instance that has.
  using remoteDns = new DnsClient(remote.dns)
  await eventually(async () => {
    const found = (await remoteDns.addresses('orders.nacos')).toSorted()
    expect(found).toEqual(['10.0.0.1', '10.0.0.2'])
  })

  writeFileSync(file, '')
  server.signal('SIGHUP')
  await isAnswered('10.0.0.1')
  await eventually(async () => {
    expect(await remoteDns.addresses('orders.nacos')).toEqual(['10.0.0.2'])
  })
  await Promise.all([localClient.close(), remoteClient.close()])
})

test.runIf(IS_LONG)(
  'Dubbo consumers on both sides find the providers of an interface',
  async () => {
    const flags = [`--http.port=${await freeHttpPort()}`]
    await using remote = await TestServer.start({ flags })
    const folder = makeDirectory()
    const file = join(folder, 'bridge.toml')
    writeFileSync(file, `[bridge.old]\nurl = "${remote.url}"\ngive = ["*"]\n`)
    const own = [`--http.port=${await freeHttpPort()}`, `--config=${file}`]
    await using server = await TestServer.start({ flags: own }, folder)
    const remoteClient = new Nacos(remote.url, LONG_TIMEOUT)
    const localClient = new Nacos(server.url, LONG_TIMEOUT)
    const MAPPING = { group: 'mapping' }
    const register = async (nacos: Nacos, name: string, ip: string): Promise<void> => {
      await nacos.publish('shop.Greeter', name, { ...MAPPING, ifMd5: '0' })
      await nacos.publish(name, `{"app":"${name}"}`, { group: 'a1' })
      const metadata = {
        'dubbo.metadata.revision': 'a1',
        'dubbo.metadata.storage-type': 'remote',
      }
      await nacos.register(name, { ip, port: 20880, metadata })
    }
    await register(remoteClient, 'stays', '10.0.0.1')
    await register(localClient, 'moved', '10.0.0.2')
    await eventually(async () => {
      expect(await localClient.config('shop.Greeter', MAPPING)).toBe('moved,stays')
      expect(await remoteClient.config('shop.Greeter', MAPPING)).toBe('stays,moved')
      expect(await localClient.config('stays', { group: 'a1' })).toBe('{"app":"stays"}')
      expect(await remoteClient.config('moved', { group: 'a1' })).toBe('{"app":"moved"}')
    })
    // An interface that both sides already have gains another application.
    await remoteClient.publish('shop.Greeter', 'stays,moved,late', MAPPING)
    await remoteClient.register('late', {
      ip: '10.0.0.3',
      port: 20880,
      metadata: { 'dubbo.metadata.revision': 'b2' },
    })
    await eventually(async () => {
      expect(await localClient.config('shop.Greeter', MAPPING)).toBe('moved,stays,late')
    })
    await Promise.all([localClient.close(), remoteClient.close()])
  },
)

test.runIf(IS_LONG)('bridge check reports problems before a bridge is set up', async () => {
  const port = await freeHttpPort()
  // The gRPC port is not at the offset that clients expect.
  const flags = [`--http.port=${port}`, `--grpc.port=${await freePort()}`]
  await using remote = await TestServer.start({ flags })
  const { code, stdout } = await runCairn(['bridge', 'check', remote.url])
  expect(code).toBe(1)
  expect(stdout).toMatch(/HTTP +ok\n/)
  expect(stdout).toMatch(/public .*ECONNREFUSED.*: make sure that the gRPC port/)

  const folder = makeDirectory()
  const file = join(folder, 'cairn.toml')
  writeFileSync(file, `[bridge.old]\nurl = "${remote.url}"\nnamespaces = ["dev"]\n`)
  for (const args of [[], [remote.url]]) {
    const result = await runCairn(['bridge', 'check', ...args, '--config', file])
    expect(result.stdout).toMatch(/ dev .*: make sure that the gRPC port/)
    expect(result.stdout).not.toMatch(/^\S+ +(HTTP|public) /m)
  }
  rmSync(folder, { recursive: true })
})

test.skipIf(!IS_LONG || !hasOpenssl)('a server with a certificate from a private CA', async () => {
  const folder = makeDirectory()
  const { cert, key } = makeCertificate(folder)
  const port = await freeHttpPort()
  const tls = [cert, key, cert, key]
  const names = ['http.tls_cert', 'http.tls_key', 'grpc.tls_cert', 'grpc.tls_key']
  const flags = names.map((name, i) => `--${name}=${tls[i]}`)
  await using _ = await TestServer.start({ flags: [`--http.port=${port}`, ...flags] })
  const file = join(folder, 'cairn.toml')
  const section = `[bridge.old]\nurl = "https://127.0.0.1:${port}"\nnamespaces = ["public"]\n`
  const check = async (more: string): ReturnType<typeof runCairn> => {
    writeFileSync(file, section + more)
    return runCairn(['bridge', 'check', '--config', file])
  }
  expect((await check(`ca = "${cert}"\n`)).stdout).toMatch(/ public +0 services\n/)
  expect((await check('')).stdout).toContain('self-signed certificate')
  expect((await check('')).stdout).toContain(': set ca = "FILE" in [bridge.NAME]')
  const { stderr } = await check(`ca = "${key}"\n`)
  expect(stderr).toContain('bridge.old.ca cannot be read: ')
  rmSync(folder, { recursive: true })
})

async function isFound(by: Nacos, name: string, ip: string): Promise<void> {
  await eventually(async () => expect((await by.pick(name)).ip).toBe(ip))
}

test.runIf(IS_LONG)('a registry without gRPC, such as Nacos 1, is accessed over HTTP', async () => {
  const port = await freeHttpPort()
  await using remote = await TestServer.start({ flags: [`--http.port=${port}`, '--grpc.port=off'] })
  const remoteClient = new Nacos(remote.url, LONG_TIMEOUT)
  const registration = await remoteClient.register('orders', { ip: '10.0.0.1', port: 80 })
  await remoteClient.publish('a.yaml', 'a: 1')
  const folder = makeDirectory()
  const file = join(folder, 'bridge.toml')
  writeFileSync(file, `[bridge.old]\nurl = "${remote.url}"\ngive = ["*"]\nconfigs = "follow"\n`)
  const flags = [`--http.port=${await freeHttpPort()}`, `--config=${file}`]
  await using server = await TestServer.start({ flags }, folder)
  const localClient = new Nacos(server.url, LONG_TIMEOUT)
  await isFound(localClient, 'orders', '10.0.0.1')
  await localClient.register('billing', { ip: '10.0.0.2', port: 80 })
  await isFound(remoteClient, 'billing', '10.0.0.2')
  await remoteClient.publish('a.yaml', 'a: 2')
  await eventually(async () => expect(await localClient.config('a.yaml')).toBe('a: 2'))
  await registration.remove()
  await eventually(async () => {
    await expect(localClient.pick('orders')).rejects.toMatchObject({ code: 'NO_INSTANCE' })
  })
  await Promise.all([localClient.close(), remoteClient.close()])
})
