import { X509Certificate } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { freePort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import { CA, issue, writeFiles } from '../../support/tls-fixture.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

async function metric(server: TestServer, series: string): Promise<number> {
  const lines = (await (await sendRequest(`${server.url}/metrics`)).text()).split('\n')
  return Number(
    lines
      .find((line) => line.startsWith(series))
      ?.split(' ')
      .at(-1),
  )
}

test.skipIf(!hasEtcd)(
  `a member outlives the loss of its certificate files ${NO_ETCD}`,
  async () => {
    await using etcd = await EtcdProcess.start()
    const ports = { a: await freePort(), b: await freePort() }
    const start = async (name: 'a' | 'b'): Promise<TestServer> => {
      const folder = makeDirectory()
      writeFiles(folder, { ...(await issue(name, -1)), ca: CA.cert })
      const flags = [
        `--server.name=${name}`,
        `--peer.port=${ports[name]}`,
        `--cluster.members=a=127.0.0.1:${ports.a},b=127.0.0.1:${ports.b}`,
        `--cluster.etcd=${etcd.url}`,
        ...['ca', 'cert', 'key'].map((file) => `--cluster.${file}=${file}`),
      ]
      return await TestServer.start({ flags }, folder)
    }
    await using a = await start('a')
    rmSync(join(a.folder, 'key'))
    writeFiles(a.folder, { ca: '' })
    a.signal('SIGHUP')
    await a.logged('tls_certificate_refused')

    // New connections to a peer and to etcd use the previous files.
    await using b = await start('b')
    await eventually(async () => expect(await metric(b, 'cairn_peer_connections')).toBe(1))
    const status = await runCairn(['cluster', 'status', '--server', a.url])
    expect(status.stdout).toMatch(/^a .* leader /m)

    const renewed = await issue('a')
    writeFiles(a.folder, { ...renewed, ca: CA.cert })
    a.signal('SIGHUP')
    const expiry = new X509Certificate(renewed.cert).validToDate.getTime() / 1_000
    await eventually(async () => {
      expect(await metric(a, 'cairn_tls_certificate_expiry')).toBe(expiry)
    })
  },
)
