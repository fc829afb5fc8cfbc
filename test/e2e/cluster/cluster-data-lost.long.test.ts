import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

const CONFIG = '/nacos/v1/cs/configs?dataId=app&group=g'

const read = async ({ url }: TestServer) => (await sendRequest(url + CONFIG)).text()

test.skipIf(!hasEtcd)(
  `the commands suggested in the log restore data that etcd has lost ${NO_ETCD}`,
  async () => {
    await using etcd = await EtcdProcess.start()
    const access = `--cluster.etcd=${etcd.url}`
    const start = (name: string) => TestServer.start({ flags: [`--server.name=${name}`, access] })
    await using a = await start('a')
    const publish = (text: string) =>
      sendRequest(`${a.url}${CONFIG}&content=${text}`, { method: 'POST' })
    expect((await publish('one')).status).toBe(200)
    await etcd.kill()
    rmSync(join(etcd.folder, 'data'), { recursive: true })
    etcd.start()
    await etcd.waitUntilReady()
    await using b = await start('b')
    const { message } = await a.logged('cluster_data_lost')
    expect(await read(a)).toBe('one')
    expect(await read(b)).not.toBe('one')
    expect((await publish('two')).status).toBe(503)

    const commands = [...String(message).matchAll(/`cairn ([^`]+)`/g)].map(([, line = '']) => line)
    expect(commands).toHaveLength(2)
    for (const line of commands) {
      const flags = [...line.split(' '), `--http.port=${a.http}`, access]
      const done = await runCairn(flags, { folder: a.folder })
      expect(done).toMatchObject({ code: 0, stderr: '' })
    }
    for (const member of [a, b]) {
      await eventually(async () => expect(await read(member)).toBe('one'))
    }
    await eventually(async () => expect((await publish('two')).status).toBe(200))
    await eventually(async () => expect(await read(b)).toBe('two'))
  },
)
