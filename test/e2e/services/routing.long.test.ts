import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { SLOW_MS } from '../../support/eventually.ts'
import { canIsolateNetwork, IsolatedNetwork } from '../../support/isolated-network.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { eventually, TestServer } from '../../support/server.ts'

const HAS_NETWORK = canIsolateNetwork('python3', 'curl')
const HAS_JAVA = canIsolateNetwork('java', 'javac', 'curl')
if (!HAS_NETWORK || !HAS_JAVA) console.warn('no Python, Java or root: routing is not fully tested')

const browser = new TestBrowser()

/** Creates a service without health checks, with instances of the given addresses and versions. */
function createService(
  network: IsolatedNetwork,
  name: string,
  metadata: Record<string, string>,
  instances: readonly (readonly [ip: string, version: string])[],
): void {
  const { url } = network.server
  const send = (method: string, ...args: readonly string[]): string =>
    network.run('curl', '-fsS', '--retry', '3', '-X', method, ...args)
  const field = `metadata=${JSON.stringify(metadata)}`
  send('POST', `${url}/nacos/v1/ns/service?serviceName=${name}`, '--data-urlencode', field)
  send('PUT', `${url}/cairn/v1/service/check?serviceName=${name}`, '-d', 'check={"type":"none"}')
  const base = `${url}/nacos/v1/ns/instance?serviceName=${name}&port=8080&ephemeral=false`
  send(
    'POST',
    ...instances.map(([ip, version]) => `${base}&ip=${ip}&metadata=version%3D${version}`),
  )
}

const CALL = `import com.sun.net.httpserver.HttpServer;
import java.net.*;
import java.net.http.*;

class Call {
  public static void main(String[] urls) throws Exception {
    var server = HttpServer.create(new InetSocketAddress(8080), 0);
    server.createContext("/", exchange -> {
      var body = exchange.getLocalAddress().getAddress().getHostAddress().getBytes();
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
      exchange.close();
    });
    server.start();
    try {
      var request = HttpRequest.newBuilder(URI.create(urls[0])).build();
      var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
      System.out.println(response.body());
    } finally {
      server.stop(0);
    }
  }
}
`

test.skipIf(!HAS_JAVA)("Java's HttpClient calls an extra name", async () => {
  await using network = await IsolatedNetwork.start()
  createService(network, 'web', { 'dns.name.web-v2': 'version=v2' }, [
    ['127.0.0.2', 'v1'],
    ['127.0.0.3', 'v2'],
  ])
  const file = join(network.server.folder, 'Call.java')
  writeFileSync(file, CALL)
  expect(network.run('java', file, 'http://web-v2.nacos:8080/').trim()).toBe('127.0.0.3')
})

const SLOW = { timeout: SLOW_MS }
const LOOKUPS = `import socket, sys
first = [socket.getaddrinfo(sys.argv[1], 80)[0][4][0] for _ in range(20000)]
print(sum(address.startswith('10.98.0.') for address in first) / 200)
`

test.skipIf(!HAS_NETWORK)('a 5% split holds for 20,000 lookups through glibc', SLOW, async () => {
  await using network = await IsolatedNetwork.start()
  // The v2 instances share the longest prefix with the client, so glibc would sort them first.
  network.run('ip', 'addr', 'add', '10.98.0.1/16', 'dev', 'lo')
  for (const [v1, v2] of [
    [1, 1],
    [1, 50],
    [50, 1],
    [50, 50],
  ] as const) {
    const name = `web-${v1}x${v2}`
    createService(network, name, { 'dns.split': 'version=v2:5', 'dns.answers': 'all' }, [
      ...Array.from({ length: v1 }, (_, i) => [`10.98.200.${i + 2}`, 'v1'] as const),
      ...Array.from({ length: v2 }, (_, i) => [`10.98.0.${i + 2}`, 'v2'] as const),
    ])
    const percent = Number(network.run('python3', '-c', LOOKUPS, `${name}.nacos`))
    expect(Math.abs(percent - 5), `${name}: ${percent}%`).toBeLessThan(1)
  }
})

async function startCanary(): Promise<TestServer> {
  const server = await TestServer.start({ flags: ['--dns.warm-up=0s'] })
  const api = new NacosApi(server.url)
  const metadata = { 'dns.name.web-v2': 'version=v2', 'dns.split': 'version=v2:5', 'dns.ttl': 'x' }
  const query = `serviceName=web&metadata=${encodeURIComponent(JSON.stringify(metadata))}`
  await api.call('POST', `/nacos/v1/ns/service?${query}`)
  const pairs = ['version=v1', 'version=v2', 'dns.standby=true']
  for (const [i, pair] of pairs.entries()) {
    await api.register('web', `127.0.0.${i + 1}`, 80, `${EPHEMERAL},${pair}`)
  }
  await api.register('web', '::1', 80, EPHEMERAL)
  return server
}

test('cairn why and cairn history explain routes, splits and extra names', async () => {
  await using server = await startCanary()
  const program = fileURLToPath(new URL('../../../cairn', import.meta.url))
  const cairn = (...args: readonly string[]): string =>
    spawnSync(program, [...args, '--server', server.url], { encoding: 'utf8' }).stdout
  const why = cairn('why', 'web')
  expect(why).toMatch(/^web\.nacos\. A: NOERROR, 127\.0\.0\.[12] \(1 of 2 addresses/m)
  expect(why).toContain('Split: version=v2 5%; other instances 95%')
  expect(why).toContain('Invalid metadata "dns.ttl": expected a duration')
  expect(why).toMatch(/^no +127\.0\.0\.3:80 .*standby/m)
  expect(why).toContain('in SRV but not in A: the address family')
  for (const args of [['web-v2'], ['web-v2', '--group', 'DEFAULT_GROUP']]) {
    expect(cairn('why', ...args)).toMatch(
      /@@web in public\n.*A: NOERROR, 127\.0\.0\.2\nRoute of web-v2/,
    )
  }
  await eventually(() => {
    const past = cairn('history', 'web-v2', '--at', new Date().toISOString())
    expect(past).toMatch(/returned 1 of 4 instances\nRoute of web-v2: version=v2/)
  })
})

test.skipIf(!HAS_CHROMIUM)('the console shows splits, standbys and extra names', async () => {
  await using server = await startCanary()
  await browser.visit(`${server.url}/#/services/DEFAULT_GROUP/web`, async (page) => {
    await page.getByText('Canary: version=v2 receives 5% of the lookups.').waitFor()
    await page.getByText('Invalid metadata dns.ttl').waitFor()
    await page.getByText('standby: used only if no other instance is healthy').waitFor()
    await page.getByRole('row', { name: '127.0.0.2:80' }).getByText('5%', { exact: true }).waitFor()
    await page.getByText('DNS names').click()
    await page.getByRole('row', { name: 'web-v2.nacos' }).getByText('127.0.0.2').waitFor()
  })
})
