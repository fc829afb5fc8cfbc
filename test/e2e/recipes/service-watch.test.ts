import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { startWatch } from './service-watch.ts'

const EMPTY = 'server 127.0.0.1:1 down;\n'

test.concurrent('files follow DNS, and stay while no server answers', async () => {
  await using server = await TestServer.start()
  const api = new NacosApi(server.url)
  await api.register('orders', '10.0.0.1', 8080, '&ephemeral=false&weight=9')
  await api.register('orders', 'fd00::2', 8081, '&ephemeral=false')
  const servers = `127.0.0.1:${await freePort()},127.0.0.1:${server.dns}`
  const flags = ['--dns-server', servers, '--run', 'echo run >>runs']
  await using watch = startWatch(server.folder, ['Orders', 'web.nacos.', ...flags])
  const runs = () => readFileSync(join(server.folder, 'runs'), 'utf8').match(/run/g)?.length
  await eventually(() => expect(runs()).toBe(1))
  const orders = 'server 10.0.0.1:8080 weight=9;\nserver [fd00::2]:8081 weight=1;\n'
  expect(watch.read('orders.conf')).toBe(orders)
  expect(watch.read('web.nacos.conf')).toBe(EMPTY)
  expect(watch.stderr()).toContain('web.nacos does not exist')

  await api.register('web', '10.0.0.3', 80, '&ephemeral=false')
  await eventually(() => expect(runs()).toBe(2))
  expect(watch.read('web.nacos.conf')).toBe('server 10.0.0.3:80 weight=1;\n')

  await server.stop('SIGKILL')
  await eventually(() => expect(watch.stderr()).toContain('existing files stay'))
  expect(watch.read('orders.conf')).toBe(orders)
  expect(runs()).toBe(2)
})

test.concurrent('the next start repeats a failed command, and creates missing files', async () => {
  await using server = await TestServer.start()
  const { folder } = server
  await new NacosApi(server.url).register('orders', '10.0.0.1', 8080, '&ephemeral=false')
  const once = async (...args: string[]) => {
    const flags = ['--to', '.', '--once', '--format', 'json', '--run', 'rm ready']
    return (await runCairn(['service', 'watch', ...args, ...flags], { folder })).code
  }
  const read = (name: string) => JSON.parse(readFileSync(join(folder, `${name}.json`), 'utf8'))
  const setReady = () => writeFileSync(join(folder, 'ready'), '')

  // Without --dns-server, the server's HTTP API tells the DNS port.
  expect(await once('orders', '--server', server.url)).toBe(1)
  setReady()
  expect(await once('orders', '--server', server.url)).toBe(0)
  expect(existsSync(join(folder, 'ready'))).toBe(false)

  setReady()
  expect(await once('orders', 'web', '--dns-server', `127.0.0.1:${await freePort()}`)).toBe(75)
  expect(read('orders')).toEqual([{ address: '10.0.0.1', port: 8080, weight: 1 }])
  expect(read('web')).toEqual([])
})

test.concurrent('a file that cannot be written does not hold back the others', async () => {
  await using server = await TestServer.start()
  const flags = ['--dns-server', `127.0.0.1:${server.dns}`, '--run', 'echo run >>runs']
  await using watch = startWatch(server.folder, ['orders', 'web', ...flags])
  const runs = () => readFileSync(join(server.folder, 'runs'), 'utf8').match(/run/g)?.length
  await eventually(() => expect(runs()).toBe(1))
  const broken = join(server.folder, 'lists', 'orders.conf')
  rmSync(broken)
  mkdirSync(broken)
  await eventually(() => expect(watch.stderr()).toMatch(/orders\.conf.*; retrying/))

  await new NacosApi(server.url).register('web', '10.0.0.3', 80, '&ephemeral=false')
  await eventually(() => expect(watch.read('web.conf')).toBe('server 10.0.0.3:80 weight=1;\n'))
  await eventually(() => expect(runs()).toBe(2))
})

test.concurrent('a second watch on a file is refused, until the first has died', async () => {
  const folder = makeDirectory()
  using _ = { [Symbol.dispose]: () => rmSync(folder, { recursive: true }) }
  const flags = ['--dns-server', `127.0.0.1:${await freePort()}`]
  const once = (...names: string[]) =>
    runCairn(['service', 'watch', ...names, '--to', 'lists', '--once', ...flags], { folder })
  await using watch = startWatch(folder, ['orders', 'web', ...flags])
  await eventually(() => watch.read('web.conf'))
  const second = await once('other', 'web')
  expect(second.stderr).toContain('another watch keeps lists/web.conf')
  expect(second.code).toBe(1)
  expect((await once('other')).code).toBe(75)
  await watch.kill('SIGKILL')
  expect((await once('web')).code).toBe(75)
  expect(readdirSync(join(folder, 'lists'))).toEqual(['orders.conf', 'other.conf', 'web.conf'])
})

test.concurrent('the help lists only the flags that the watch takes', async () => {
  const { stdout } = await runCairn(['help', 'service', 'watch'])
  expect(stdout).toContain('--dns-server')
  expect(stdout).not.toMatch(/--namespace|--group|--output/)
})
