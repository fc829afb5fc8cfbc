import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { canIsolateNetwork, IsolatedNetwork } from '../../support/isolated-network.ts'
import { eventually } from '../../support/server.ts'

const HAS_GRPC =
  canIsolateNetwork('python3') && spawnSync('python3', ['-c', 'import grpc']).status === 0
if (!HAS_GRPC) console.warn('no Python with grpcio, or no root: the recipe of gRPC is not tested')
const HAS_JAVA = canIsolateNetwork('java', 'javac')
if (!HAS_JAVA) console.warn('no Java, or no root: the recipe of the JVM is not tested')

const BOTH = '127.0.0.2 127.0.0.3'
const ONE = /^127\.0\.0\.[23]$/

/** Starts a network with a weighted service, so that each answer has one instance. */
async function startWeighted(): Promise<IsolatedNetwork> {
  const network = await IsolatedNetwork.start()
  network.register('orders', '127.0.0.2', '&weight=1')
  network.register('orders', '127.0.0.3', '&weight=2')
  return network
}

test.skipIf(!HAS_GRPC)('gRPC uses all instances round-robin', async () => {
  await using network = await startWeighted()
  const program = fileURLToPath(new URL('balancing.py', import.meta.url))
  const call = (target: string): string => network.run('python3', program, target).trim()
  // On a busy host the first connection may get all calls before the second is established.
  await eventually(() => expect(call('dns:///_all.orders.nacos:8080')).toBe(BOTH))
  // grpc-java accepts only this target.
  const service = `${network.server.url}/nacos/v1/ns/service`
  const form = 'serviceName=orders&protectThreshold=0&metadata=dns.answers%3Dall'
  network.run('curl', '-fsS', '--retry', '5', '-X', 'PUT', service, '-d', form)
  await eventually(() => expect(call('dns:///orders.nacos:8080')).toBe(BOTH))
})

const LOOK = `class Look {
  public static void main(String[] names) throws Exception {
    var seen = new java.util.TreeSet<String>();
    for (int i = 0; i < 50; i++)
      seen.add(java.net.InetAddress.getByName(names[0]).getHostAddress());
    System.out.println(String.join(" ", seen));
  }
}
`

test.skipIf(!HAS_JAVA)('the JVM caches an answer unless caching is disabled', async () => {
  await using network = await startWeighted()
  const file = join(network.server.folder, 'Look.java')
  writeFileSync(file, LOOK)
  const look = (...flags: readonly string[]): string =>
    network.run('java', ...flags, file, 'orders.nacos').trim()
  expect(look()).toMatch(ONE)
  expect(look('-Dsun.net.inetaddr.ttl=0')).toBe(BOTH)
})
