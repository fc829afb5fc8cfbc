import { expect, test } from 'vitest'
import { canIsolateNetwork } from '../../support/isolated-network.ts'
import { TestServer } from '../../support/server.ts'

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
  // The server draws only ten ports, so it may miss the free one.
  expect(await start().catch(String)).toMatch(new RegExp(`^port ${FREE}$|EADDRINUSE|in use`))
})
