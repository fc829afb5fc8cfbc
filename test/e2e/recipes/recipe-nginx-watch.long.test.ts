import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { NGINX } from '../../support/balancers.ts'
import { freePort } from '../../support/free-port.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { hasServer, recipe } from '../../support/recipe.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { startWatch } from './service-watch.ts'

const RELOAD_SCRIPT = join(import.meta.dirname, '../../../systemd/reload-nginx.sh')

/** Answers with its name, and drops the connection once after `failsNext` is set. */
async function startInstance(name: string) {
  const state = { failsNext: false }
  const server = createServer((request, reply) => {
    if (state.failsNext) request.socket.destroy()
    else reply.end(name)
    state.failsNext = false
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  return Object.assign(state, { port, [Symbol.dispose]: () => server.close() })
}

test.skipIf(!hasServer('nginx', '-v'))('nginx follows ports, a canary and a drain', async () => {
  await using server = await TestServer.start()
  const { folder } = server
  const cairn = async (line: string) =>
    expect((await runCairn([...line.split(' '), '--server', server.url], { folder })).code).toBe(0)
  using stable = await startInstance('stable')
  using canary = await startInstance('canary')
  const front = await freePort()
  const block = recipe('nginx-watch', '127.0.0.1', 0).replace('/etc/nginx/cairn', `${folder}/lists`)
  writeFileSync(join(folder, 'nginx.conf'), NGINX.complete(block, front))
  const [program, ...args] = [...NGINX.command, join(folder, 'nginx.conf')]
  const reload = `PATH=$PATH:/usr/sbin sh ${RELOAD_SCRIPT} ${args.join(' ')}`
  const flags = ['--dns-server', `127.0.0.1:${server.dns}`, '--run', reload]
  await using watch = startWatch(folder, ['orders', ...flags])
  await eventually(() => watch.read('orders.conf'))
  const nginx = spawn(program, args, { cwd: folder, stdio: 'ignore' })
  const exited = once(nginx, 'exit')
  await using _ = { [Symbol.asyncDispose]: async () => void (nginx.kill() && (await exited)) }
  const get = () => sendRequest(`http://127.0.0.1:${front}/`)
  const countCanary = async (requests: number) => {
    let count = 0
    for (let i = 0; i < requests; i++) {
      const name = await (await get()).text()
      expect(['stable', 'canary']).toContain(name)
      if (name === 'canary') count++
    }
    return count
  }
  await eventually(async () => expect((await get()).status).toBe(502))

  await cairn('service add orders split=version=v2:10')
  await cairn(`instance add orders 127.0.0.1:${stable.port}`)
  await cairn(`instance add orders 127.0.0.1:${canary.port} --metadata version=v2`)
  await eventually(async () => expect(await countCanary(100)).toBe(10))

  // nginx avoids a failed server for 10 s, and then restores its weight request by request.
  stable.failsNext = true
  await eventually(async () => {
    await countCanary(1)
    expect(stable.failsNext).toBe(false)
  })
  await expect.poll(() => countCanary(1), { timeout: 60_000 }).toBe(0)
  const count = await countCanary(2_000)
  expect(count).toBeGreaterThanOrEqual(160)
  expect(count).toBeLessThanOrEqual(240)

  await cairn(`instance drain orders 127.0.0.1:${canary.port} --accept orders.nacos`)
  await eventually(async () => expect(await countCanary(50)).toBe(0))
})

test.skipIf(!hasServer('nginx', '-v'))("the reload script has nginx's result", async () => {
  const folder = makeDirectory()
  using _folder = { [Symbol.dispose]: () => rmSync(folder, { recursive: true }) }
  const front = await freePort()
  const configure = (text: string, more = ''): void => {
    const complete = NGINX.complete(`server { listen 8080; return 200 ${text}; ${more} }`, front)
    writeFileSync(join(folder, 'nginx.conf'), complete.replace('log stderr', 'log error.log'))
  }
  const [program, ...args] = [...NGINX.command, join(folder, 'nginx.conf')]
  const env = { PATH: `${process.env['PATH']}:/usr/sbin` }
  const reload = () =>
    spawnSync('sh', [RELOAD_SCRIPT, ...args], { cwd: folder, env, encoding: 'utf8' })
  const get = async () =>
    (await sendRequest(`http://127.0.0.1:${front}/`, { headers: { connection: 'close' } })).text()
  configure('first')
  expect(reload()).toMatchObject({ status: 1, stderr: expect.stringContaining('is not running') })
  const nginx = spawn(program, args, { cwd: folder, stdio: 'ignore' })
  const exited = once(nginx, 'exit')
  await using _ = { [Symbol.asyncDispose]: async () => void (nginx.kill() && (await exited)) }
  await eventually(get)

  using other = await startInstance('other')
  for (const [more, error] of [
    [`listen 127.0.0.1:${other.port};`, 'Address already in use'],
    ['access_log missing/access.log;', 'No such file or directory'],
  ] as const) {
    configure('rejected', more)
    expect(reload()).toMatchObject({ status: 1, stderr: expect.stringContaining(error) })
    expect(await get()).toBe('first')
  }
  configure('second')
  expect(reload()).toMatchObject({ status: 0, stderr: '' })
  expect(await get()).toBe('second')

  // This process stands for another reload, and holds the lock until its input ends.
  const holder = spawn('flock', ['nginx.pid.lock', 'sh', '-c', 'echo locked; cat'], { cwd: folder })
  using _holder = { [Symbol.dispose]: () => holder.stdin.destroy() }
  await once(holder.stdout, 'data')
  configure('third')
  const queued = once(spawn('sh', [RELOAD_SCRIPT, ...args], { cwd: folder, env }), 'exit')
  await sleep(2_000)
  expect(await get()).toBe('second')
  holder.stdin.end()
  expect(await queued).toEqual([0, null])
  expect(await get()).toBe('third')
})

test('a large service is written whole, or not at all', async () => {
  await using server = await TestServer.start()
  const api = new NacosApi(server.url)
  const add = async (from: number, to: number) => {
    for (let i = from; i < to; i++) {
      const metadata =
        '&metadata={"preserved.heart.beat.timeout":"900000","preserved.ip.delete.timeout":"900000"}'
      await api.register('orders', `10.0.${i >> 8}.${i & 255}`, 80, metadata)
    }
  }
  await add(0, 1_000)
  const lines = () => watch.read('orders.conf').match(/^server 10\.0\./gm)?.length
  const flags = ['--dns-server', `127.0.0.1:${server.dns}`]
  await using watch = startWatch(server.folder, ['orders', ...flags])
  await eventually(() => expect(lines()).toBe(1_000))
  await watch[Symbol.asyncDispose]()

  await add(1_000, 3_000)
  const { code, stderr } = await eventually(async () => {
    const args = ['service', 'watch', 'orders', '--to', 'lists', '--once', ...flags]
    return await runCairn(args, { folder: server.folder })
  })
  expect(stderr).toContain('too many instances for a DNS answer')
  expect(code).toBe(75)
  expect(lines()).toBe(1_000)
})
