import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { expect, test } from 'vitest'
import { ignore } from '../../../src/kernel/errors.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { freePort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

test.skipIf(!hasEtcd)(`a restore waits for an etcd that is slow to answer ${NO_ETCD}`, async () => {
  await using etcd = await EtcdProcess.start()
  await using server = await TestServer.start({ flags: [`--cluster.etcd=${etcd.url}`] })
  const publish = (content: string) =>
    eventually(async () => {
      const body = new URLSearchParams({ dataId: 'app', group: 'g', content })
      const response = await sendRequest(`${server.url}/nacos/v1/cs/configs`, {
        method: 'POST',
        body,
      })
      expect(response.status).toBe(200)
    })

  // The proxy leaves its first connection unanswered.
  let connections = 0
  await using proxy = createServer((socket) => {
    socket.on('error', ignore)
    if (connections++ === 0) {
      socket.resume()
      return
    }
    const upstream = connect(Number(new URL(etcd.url).port), '127.0.0.1').on('error', ignore)
    socket.pipe(upstream).pipe(socket)
    socket.on('close', () => upstream.destroy())
  })
  const port = await freePort()
  await once(proxy.listen(port, '127.0.0.1'), 'listening')
  const flags = [
    `--http.port=${server.http}`,
    `--server.data-dir=${server.folder}/data`,
    `--cluster.etcd=http://127.0.0.1:${port}`,
  ]
  const run = (command: string) =>
    runCairn([command, 'copy.backup', ...flags], { folder: server.folder })

  await publish('saved')
  expect(await run('backup')).toMatchObject({ code: 0 })
  await publish('later')
  expect(await run('restore')).toMatchObject({ code: 0 })
  await eventually(async () => {
    const response = await sendRequest(`${server.url}/nacos/v1/cs/configs?dataId=app&group=g`)
    expect(await response.text()).toBe('saved')
  })
})
