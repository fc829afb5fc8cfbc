import { once } from 'node:events'
import { expect, onTestFinished, test } from 'vitest'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, runCairn, spawnCairn, TestServer } from '../../support/server.ts'

test('the end of cairn register leaves the drains of its instance and its host', async () => {
  await using server = await TestServer.start()
  const api = new NacosApi(server.url)
  const argsOf = (line: string): readonly string[] => [...line.split(' '), '--server', server.url]
  const child = spawnCairn(argsOf('register web 127.0.0.7:80'), { folder: server.folder })
  onTestFinished(() => void child.kill())
  await once(child.stdout ?? expect.fail('no output'), 'data')
  for (const line of ['instance drain web 127.0.0.7:80', 'host drain 127.0.0.7'])
    expect(await runCairn(argsOf(line))).toMatchObject({ code: 0 })
  child.kill('SIGINT')
  await once(child, 'exit')
  await eventually(async () => {
    expect(JSON.parse(await api.call('GET', '/cairn/v1/host?ip=127.0.0.7')).count).toBe(0)
  })
  expect(JSON.parse(await api.call('GET', '/cairn/v1/rules')).count).toBe(2)
})
