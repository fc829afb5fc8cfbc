import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { once } from 'node:events'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DnsClient } from '../../support/dns-client.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const PASSWORD = 'a long secret'
const LONG_LEASE = 'preserved.heart.beat.timeout=3600000,preserved.ip.delete.timeout=3600000'
const WAIT_MS = 200_000
const [STAYS, DIES, LEAVES] = ['127.0.0.1', '127.0.0.2', '127.0.0.3'] as const

const GRANT = 'role grant bridge client@public'
const REVOKE = 'role revoke bridge client@public'
const KEEP_BILLING = ['role allow billing public:*:naming/billing r', 'role grant bridge billing']
/** The remote commands that withdraw the bridge's access. */
const DENIALS = [
  { what: 'its user', withdraw: ['user delete bridge --yes'] },
  { what: 'its role', withdraw: [REVOKE] },
  { what: 'one service', withdraw: [...KEEP_BILLING, REVOKE] },
]

test.concurrent.for(DENIALS)(
  'a bridge that loses $what treats its imports as after a disconnection',
  { timeout: 3 * WAIT_MS },
  async ({ what, withdraw }) => {
    const port = await freeHttpPort()
    await using remote = await TestServer.start({ flags: [`--http.port=${port}`] })
    writeFileSync(join(remote.folder, 'password'), PASSWORD, { mode: 0o600 })
    const key = readFileSync(join(remote.folder, 'data/operator-key'), 'utf8').trim()
    const runAll = async (lines: readonly string[]): Promise<void> => {
      const env = { CAIRN_HTTP_PORT: String(port), CAIRN_KEY: key }
      for (const line of lines) {
        const { code, stderr } = await runCairn(line.split(' '), { folder: remote.folder, env })
        expect(code, `${line}: ${stderr}`).toBe(0)
      }
    }
    await using staying = await listen(STAYS, 0)
    const { port: appPort } = staying.address() as { port: number }
    await using _leaving = await listen(LEAVES, appPort)
    const send = async (
      method: string,
      path: string,
      form: Record<string, string>,
    ): Promise<void> => {
      const url = `${remote.url}${path}?${new URLSearchParams(form).toString()}`
      const headers = { authorization: `Bearer ${key}` }
      expect((await sendRequest(url, { method, headers })).ok).toBe(true)
    }
    const addUser = () =>
      send('POST', '/cairn/v1/users', { username: 'bridge', password: PASSWORD })
    const change = (method: string, serviceName: string, ip: string): Promise<void> =>
      send(method, '/nacos/v1/ns/instance', {
        serviceName,
        ip,
        port: `${appPort}`,
        metadata: LONG_LEASE,
      })
    for (const ip of [STAYS, DIES, LEAVES]) await change('POST', 'orders', ip)
    for (const ip of [STAYS, LEAVES]) await change('POST', 'billing', ip)
    await addUser()
    await runAll(['user add ops --admin --generate', GRANT, 'auth enable --yes'])

    const folder = makeDirectory()
    const settings = `url = "${remote.url}"\nusername = "bridge"\npassword_file = "${remote.folder}/password"`
    writeFileSync(join(folder, 'bridge.toml'), `[bridge.west]\n${settings}\n`)
    await using server = await TestServer.start(
      { flags: ['--config=bridge.toml', '--health.checks=true'] },
      folder,
    )
    using dns = new DnsClient(server.dns)
    const lookUp = async (name: string): Promise<readonly unknown[]> => {
      const { answers = [] } = await dns.query(`${name}.nacos`, 'A')
      return answers.flatMap((record) => (record.type === 'A' ? [record.data] : [])).toSorted()
    }
    const status = () => runCairn(['bridge', 'status', '--server', server.url])
    await eventually(async () => expect(await lookUp('orders')).toEqual([STAYS, DIES, LEAVES]))
    const why = async (): Promise<string> =>
      (await runCairn(['why', 'orders', '--server', server.url, '-o', 'table'])).stdout
    expect(await why()).not.toContain('out of date')

    await runAll(withdraw)
    await eventually(async () => expect(await why()).toMatch(/bridge west .*out of date/), WAIT_MS)
    for (const ip of [DIES, LEAVES]) await change('DELETE', 'orders', ip)
    await eventually(async () => expect(await lookUp('orders')).toEqual([STAYS, LEAVES]), WAIT_MS)
    const { code, stdout, stderr } = await status()
    expect([code, stdout + stderr]).toEqual([1, expect.stringContaining('orders')])
    if (what === 'its role') expect(stdout).toContain('restore its role')
    expect(stdout).not.toContain('set namespaces')
    if (what === 'one service') {
      expect(stdout + stderr).not.toContain('billing')
      await change('DELETE', 'billing', LEAVES)
      await eventually(async () => expect(await lookUp('billing')).toEqual([STAYS]))
    }

    if (what === 'its user') await addUser()
    await runAll([GRANT])
    await eventually(async () => expect((await status()).code).toBe(0))
    await change('POST', 'orders', '127.0.0.4')
    await eventually(async () => expect(await lookUp('orders')).toContain('127.0.0.4'))
    expect(await why()).not.toContain('out of date')
    // As after a reconnection, an instance that the list lacks stays while it passes its checks.
    expect(await lookUp('orders')).toEqual([STAYS, LEAVES, '127.0.0.4'])
  },
)

async function listen(host: string, port: number): Promise<ReturnType<typeof createServer>> {
  const server = createServer((socket) => socket.destroy()).listen(port, host)
  await once(server, 'listening')
  return server
}
