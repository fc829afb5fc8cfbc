import { rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { expect, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'
import { publish, setOverHttp, settingsWith, TestWebhook, waitingOnDisk } from './webhook.ts'

const PUBLISHED = 'config app.yaml was published by 127.0.0.1'

test('slow, dead, redirecting or huge webhooks block no others; a dead one catches up', async () => {
  const deadPort = await freePort()
  await using webhook = await TestWebhook.start({
    '/slow': () => undefined,
    '/endless': (_, answer) => void answer.write('taken, and'),
    '/redirecting': (_, answer) => answer.writeHead(307, { Location: '/elsewhere' }).end(),
    '/huge': (_, answer) => {
      const more = (): void => {
        while (!answer.destroyed && answer.write('x'.repeat(65_536)));
      }
      answer.on('drain', more)
      more()
    },
  })
  const at = `http://127.0.0.1:${webhook.port}`
  const names = ['slow', 'endless', 'redirecting', 'huge', 'good']
  const urls = Object.fromEntries(names.map((name) => [name, `${at}/${name}`]))
  const file = settingsWith({ ...urls, dead: `http://127.0.0.1:${deadPort}/dead` })
  await using server = await TestServer.start({ flags: ['--config', file] })
  const api = new NacosApi(server.url)
  await api.call('POST', '/nacos/v1/cs/configs?dataId=app.yaml&group=DEFAULT_GROUP&content=a:%201')
  await eventually(() => expect(webhook.textsAt('/good')).toEqual([PUBLISHED]))
  await eventually(() => {
    const failed = server.log.filter(({ event }) => event === 'notify_failed')
    const faults = Object.fromEntries(failed.map(({ hook, message }) => [hook, message]))
    expect(faults).toEqual({
      dead: expect.stringContaining('ECONNREFUSED'),
      redirecting: 'status 307',
      slow: 'no response within 10 s',
    })
  })
  await using back = await TestWebhook.start({}, deadPort)
  await eventually(() => expect(back.textsAt('/dead')).toEqual([PUBLISHED]))
  expect(webhook.textsAt('/elsewhere')).toEqual([])
  expect(webhook.textsAt('/huge')).toEqual([PUBLISHED])
  expect(webhook.textsAt('/endless')).toEqual([PUBLISHED])
  rmSync(dirname(file), { recursive: true })
})

test('notifies that a service is down, and that it recovered after a restart', async () => {
  await using webhook = await TestWebhook.start()
  const file = settingsWith({ team: `http://127.0.0.1:${webhook.port}/` })
  const options = { flags: ['--config', file] }
  await using server = await TestServer.start(options)
  const api = new NacosApi(server.url)
  await api.register('orders', '10.0.0.7', 80)
  const instance = 'serviceName=orders&ip=10.0.0.7&port=80&ephemeral=false'
  await api.call('DELETE', `/nacos/v1/ns/instance?${instance}`)
  const gone = 'orders has no healthy instance (last: 10.0.0.7:80): deregistered, by 127.0.0.1'
  await eventually(() => expect(webhook.textsAt('/')).toEqual([gone]))
  await waitingOnDisk(server, 0)
  await server.stop('SIGKILL')
  await using later = await TestServer.start(options, server.folder)
  await new NacosApi(later.url).register('orders', '10.0.0.7', 80)
  const back = 'orders has a healthy instance again'
  await eventually(() => expect(webhook.textsAt('/')).toEqual([gone, back]))
  rmSync(dirname(file), { recursive: true })
})

test("cairn webhook test sends a sample and prints the webhook's response", async () => {
  await using webhook = await TestWebhook.start({
    '/closed': (_, answer) => answer.writeHead(403).end('no such hook'),
  })
  const at = `http://127.0.0.1:${webhook.port}`
  const file = settingsWith({ team: `${at}/team`, closed: `${at}/closed` })
  const nobody = `http://127.0.0.1:${await freePort()}`
  const run = (name: string, url = nobody) =>
    runCairn(['webhook', 'test', name, '--config', file, '--server', url])
  expect(await run('team')).toEqual({
    code: 0,
    stdout: 'Test notification delivered to team: HTTP 200 ok\n',
    stderr: '',
  })
  expect(webhook.textsAt('/team')).toEqual(['this-is-a-test has a healthy instance again'])
  const refused = 'cairn: delivery to closed failed: status 403 no such hook\n'
  expect(await run('closed')).toEqual({ code: 1, stdout: '', stderr: refused })
  const json = await runCairn(['webhook', 'test', 'closed', '--config', file, '-o', 'json'])
  expect(JSON.parse(json.stdout)).toEqual([
    { webhook: 'closed', delivered: false, fault: 'status 403 no such hook' },
  ])
  const silent = expect.stringContaining(`cannot connect to ${nobody}`) as unknown
  expect(await run('tem')).toEqual({ code: 75, stdout: '', stderr: silent })
  await using server = await TestServer.start()
  await setOverHttp(server, `${at}/set`)
  expect(await run('set', server.url)).toEqual({
    code: 0,
    stdout: 'Test notification delivered to set\n',
    stderr: '',
  })
  const absent = 'cairn: webhook tem does not exist; see cairn webhook list\n'
  expect(await run('tem', server.url)).toEqual({ code: 4, stdout: '', stderr: absent })
  rmSync(dirname(file), { recursive: true })
})

test.each(['SIGKILL', 'SIGTERM'] as const)(
  'notifications queued for an unreachable webhook survive %s',
  async (signal) => {
    const port = await freePort()
    const file = settingsWith({ team: `http://127.0.0.1:${port}/` })
    const options = { flags: ['--config', file] }
    await using server = await TestServer.start(options)
    await publish(server, 'first')
    await server.logged('notify_failed')
    await waitingOnDisk(server, 1)
    await server.stop(signal)
    await using later = await TestServer.start(options, server.folder)
    await publish(later, 'second')
    await using webhook = await TestWebhook.start({}, port)
    const texts = ['first', 'second'].map((name) => `config ${name} was published by 127.0.0.1`)
    await eventually(() => expect(webhook.textsAt('/')).toEqual(texts))
    await waitingOnDisk(later, 0)
    await later.stop()
    await using last = await TestServer.start(options, server.folder)
    await publish(last, 'third')
    const third = 'config third was published by 127.0.0.1'
    await eventually(() => expect(webhook.textsAt('/')).toEqual([...texts, third]))
    rmSync(dirname(file), { recursive: true })
  },
)

test('a webhook set over HTTP receives notifications, also after a restart', async () => {
  await using webhook = await TestWebhook.start()
  await using server = await TestServer.start()
  await setOverHttp(server, `http://127.0.0.1:${webhook.port}/team`)
  await publish(server, 'first')
  const texts = ['first', 'second'].map((name) => `config ${name} was published by 127.0.0.1`)
  await eventually(() => expect(webhook.textsAt('/team')).toEqual(texts.slice(0, 1)))
  const status = await runCairn(['webhook', 'list', '--server', server.url, '--output', 'json'])
  expect(status).toMatchObject({ code: 0, stderr: '' })
  expect(JSON.parse(status.stdout)).toMatchObject([{ webhook: 'set', fault: null }])
  await waitingOnDisk(server, 0)
  await server.stop('SIGKILL')
  await using later = await TestServer.start({}, server.folder)
  await publish(later, 'second')
  await eventually(() => expect(webhook.textsAt('/team')).toEqual(texts))
})

test('a notification includes the total number of services that are down', async () => {
  await using webhook = await TestWebhook.start()
  const file = settingsWith({ team: `http://127.0.0.1:${webhook.port}/` })
  await using server = await TestServer.start({ flags: ['--config', file] })
  const api = new NacosApi(server.url)
  const names = Array.from({ length: 50 }, (_, i) => `service-${i}`)
  for (const name of names) await api.register(name, '10.0.0.7', 80)
  for (const name of names) {
    const instance = `serviceName=${name}&ip=10.0.0.7&port=80&ephemeral=false`
    await api.call('PUT', `/nacos/v1/ns/instance?${instance}&enabled=false`)
  }
  await eventually(() => expect(webhook.textsAt('/')).toHaveLength(50))
  expect(webhook.deliveries.at(-1)?.servicesDown).toBe(50)
  rmSync(dirname(file), { recursive: true })
})

test('--check-config accepts a template that does not fit the chat, with a warning', async () => {
  const file = settingsWith({ team: 'https://oapi.dingtalk.com/robot/send?access_token=SECRET' })
  const { code, stderr } = await runCairn(['--check-config', '--config', file])
  expect(code).toBe(0)
  expect(stderr).toMatch(/^notify\.team: .*set template = "dingtalk"$/m)
  expect(stderr).not.toContain('SECRET')
  rmSync(dirname(file), { recursive: true })
})
