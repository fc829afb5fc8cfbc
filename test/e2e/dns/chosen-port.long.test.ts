import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DnsClient } from '../../support/dns-client.ts'
import { canIsolateNetwork } from '../../support/isolated-network.ts'
import { MockSystemd } from '../../support/mock-systemd.ts'
import { makeDirectory, TestServer } from '../../support/server.ts'

const FIRST = 40_000
const FREE = 40_099

/** Shares all ephemeral TCP ports but one, as the DoT and DoH listeners of other servers would. */
const OCCUPY = `
  import { createServer } from 'node:net'
  import { isMainThread } from 'node:worker_threads'
  for (let port = ${FIRST}; isMainThread && port < ${FREE}; port++)
    createServer().listen({ host: '127.0.0.1', port, reusePort: true }).unref()`

test.skipIf(!canIsolateNetwork())('port 0 never shares a port with another listener', async () => {
  const script = `ip link set lo up &&
    echo ${FIRST} ${FREE} >/proc/sys/net/ipv4/ip_local_port_range && exec "$@"`
  const start = async () => {
    await using server = await TestServer.start({
      wrapper: ['unshare', '-n', 'sh', '-c', script, 'sh'],
      env: { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(OCCUPY)}` },
      flags: ['--listen=127.0.0.1', '--http.port=8848'],
    })
    return `port ${server.dns}`
  }
  // The server draws a limited number of ports, so it may miss the free one.
  expect(await start().catch(String)).toMatch(new RegExp(`^port ${FREE}$|EADDRINUSE|in use`))
})

const SECOND = '127.0.0.2'

/** Lets another listener take a port on the second address just before the server binds it. */
const takeFirstChoice = (condition: string): string => `
  import { writeFileSync } from 'node:fs'
  import { Server } from 'node:net'
  import { isMainThread } from 'node:worker_threads'
  const { listen } = Server.prototype
  const ports = new Set()
  Server.prototype.listen = function (options, ...rest) {
    const { host, port } = options
    if (host === '${SECOND}' && port > 0 && ports.add(port) && ${condition}) {
      // After an error, another program holds the port, which serves the same purpose.
      listen.call(new Server(), { host, port }).on('error', () => {}).unref()
      writeFileSync(process.env.TAKEN_PORT_FILE, String(port))
    }
    return listen.call(this, options, ...rest)
  }`

test.skipIf(!canIsolateNetwork('ss')).for([
  ['HTTP', 'isMainThread && ports.size === 1'],
  ['gRPC', 'isMainThread && ports.size === 2'],
  ['DNS', '!isMainThread && ports.size === 1'],
] as const)(
  'port 0 of %s avoids a port that is in use on another address',
  async ([, condition]) => {
    const preload = encodeURIComponent(takeFirstChoice(condition))
    const takenFile = join(makeDirectory(), 'port')
    const env = {
      TAKEN_PORT_FILE: takenFile,
      NODE_OPTIONS: `--import=data:text/javascript,${preload}`,
    }
    const flags = [`--listen=127.0.0.1,${SECOND}`, '--dns.workers=1']
    // Under systemd, the server also holds duplicates of its sockets.
    using systemd = new MockSystemd()
    await using server = await TestServer.start(systemd.options(flags, env))
    const portsOn = (address: string): readonly number[] =>
      execFileSync('ss', ['-Hlntup', 'src', address], { encoding: 'utf8' })
        .split('\n')
        .filter((line) => line.includes(`pid=${server.pid},`))
        .map((line) => Number(/:(\d+) /.exec(line)?.[1]))
    const announced = new Set([server.http, server.grpc, server.dns])
    expect(new Set(portsOn('127.0.0.1'))).toEqual(announced)
    const taken = Number(readFileSync(takenFile, 'utf8'))
    expect(new Set(portsOn(SECOND).filter((port) => port !== taken))).toEqual(announced)
    expect(systemd.stored.filter((name) => !name.includes(`-${server.dns}-`))).toEqual([])
    using client = new DnsClient(server.dns)
    expect(await client.query('nacos', 'SOA')).toMatchObject({ rcode: 'NOERROR' })
  },
)
