import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DnsClient } from '../../support/dns-client.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

const HIDE_PROC = 'mount -t tmpfs none /proc && mount -t tmpfs none /sys && exec "$@"'
const WITHOUT_PROC = ['unshare', '-m', '--propagation', 'private', 'sh', '-c', HIDE_PROC, 'sh']
const isRoot = spawnSync('unshare', [...WITHOUT_PROC.slice(1), 'true']).status === 0

const MACOS = {
  wrapper: WITHOUT_PROC,
  env: { NODE_OPTIONS: `--import=${join(import.meta.dirname, 'mock-macos.mjs')}` },
}

test.skipIf(!isRoot)(
  'the server and the CLI work without FFI, /proc and shared ports (skipped without root)',
  async () => {
    await using server = await TestServer.start(MACOS)
    const cairn = async (line: string): Promise<string> => {
      const { code, stdout, stderr } = await runCairn(
        [...line.split(' '), '--server', server.url],
        MACOS,
      )
      expect(code, stderr).toBe(0)
      return stdout
    }
    await cairn('register orders 127.0.0.1:80 --persistent')
    using dns = new DnsClient(server.dns)
    await eventually(async () => expect(await dns.addresses('orders.nacos')).toEqual(['127.0.0.1']))
    expect(await cairn('why orders')).toContain('127.0.0.1')
    expect(await cairn('user add ops --admin --generate')).toContain('ops')
    for (const path of ['/', '/metrics'])
      expect((await sendRequest(server.url + path)).status).toBe(200)
    expect(await server.logged('dns_engine_dgram')).toMatchObject({
      why: expect.stringContaining('darwin'),
    })
    expect(server.log.filter(({ level }) => level === 'error')).toEqual([])
  },
)

/** Binds port 53 on the addresses in its first argument, and runs the other arguments. */
const HOLD_PORT_53 = `
  const [addresses, program, ...args] = process.argv.slice(1)
  for (const address of addresses.split(',')) {
    require('dgram').createSocket({ type: 'udp4', reuseAddr: true }).bind(53, address)
    require('net').createServer().listen(53, address)
  }
  setImmediate(() => {
    const child = require('child_process').spawn(program, args, { stdio: 'inherit' })
    child.on('exit', (code) => process.exit(code))
  })`

function besideResolved(...others: readonly string[]): readonly string[] {
  const addresses = ['127.0.0.53', '127.0.0.54', ...others].join(',')
  const isolated = ['unshare', '-n', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh']
  const holder = [process.execPath, '-e', HOLD_PORT_53, '--', addresses]
  return [...isolated, ...holder, 'setpriv', '--pdeathsig=KILL']
}

test.skipIf(!isRoot)(
  "0.0.0.0 works beside systemd-resolved's sockets on port 53 (skipped without root)",
  async () => {
    const flags = ['--listen=0.0.0.0', '--dns.port=53']
    await using server = await TestServer.start({ wrapper: besideResolved(), flags })
    expect(server.dns).toBe(53)
  },
)

test.skipIf(!isRoot).each([
  ['127.0.0.53', '127.0.0.53:53 belongs to systemd-resolved; remove 127.0.0.53 from server.listen'],
  ['127.0.0.1', 'list only free addresses in server.listen, or choose another port'],
])('a conflict on %s:53 points to server.listen (skipped without root)', async (address, text) => {
  const flags = [`--listen=${address}`, '--dns.port=53']
  const wrapper = besideResolved('127.0.0.1')
  await expect(TestServer.start({ wrapper, flags })).rejects.toThrow(text)
})
