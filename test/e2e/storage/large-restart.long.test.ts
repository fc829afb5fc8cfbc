import { connect } from 'node:net'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { SqliteEphemeralStore } from '../../../src/adapters/sqlite/ephemeral-store.ts'
import { parseHost } from '../../../src/core/registry/ids.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { whenEnded } from '../../support/sockets.ts'

/** The listeners open after 100,000 instances. The rest keep the server loading for a while. */
const SERVICES = 20_000
const INSTANCES_EACH = 10

async function saveInstances(path: string): Promise<void> {
  await using store = await SqliteEphemeralStore.open(path)
  const instances = Array.from({ length: INSTANCES_EACH }, (_, i) =>
    instance(0, { ip: parseHost(`127.0.0.${i + 1}`) }),
  )
  const names = ['first', 'zz-last', ...Array.from({ length: SERVICES }, (_, i) => `s${i}`)]
  for (const service of names.map((name) => ref(name))) {
    for (const saved of instances) {
      store.put(instanceRecordKey(service, saved.key), () => encodeInstanceRecord(saved))
    }
  }
}

test('a large registry loads while the server answers, and no answer is wrong', async () => {
  const flags = ['--dns.warm-up=0s', '--health.checks=false', '--server.data-dir=data']
  await using first = await TestServer.start({ flags })
  await first.stop()
  await saveInstances(join(first.folder, 'data', 'copy.db'))
  // A stop during the load must keep the instances that are not loaded yet.
  await using stopped = await TestServer.start({ flags }, first.folder)
  await stopped.stop()
  const events = stopped.log.map(({ event }) => event)
  expect(events).toEqual(expect.arrayContaining(['registry_loading', 'stopped']))
  expect(events).not.toContain('registry_loaded')
  await using server = await TestServer.start({ flags }, first.folder)
  using dns = new DnsClient(server.dns)
  const rcode = async (name: string): Promise<string> => rcodeOf(await dns.query(name, 'A'))
  const send = (path: string, method = 'GET'): Promise<Response> =>
    sendRequest(server.url + path, { method })
  const status = async (path: string, method?: string): Promise<number> =>
    (await send(path, method)).status
  const last = 'serviceName=zz-last&ip=127.0.0.1&port=8080'
  const observe = (): Promise<readonly unknown[]> =>
    Promise.all([
      status('/livez'),
      status('/readyz'),
      rcode('first.nacos'),
      rcode('zz-last.nacos'),
      rcode('nope.nacos'),
      status('/nacos/v1/ns/instance/list?serviceName=first'),
      status('/nacos/v1/ns/instance/list?serviceName=zz-last'),
      send(`/nacos/v1/ns/instance/beat?${last}`, 'PUT').then((response) => response.text()),
      status(`/nacos/v1/ns/instance?${last}`, 'POST'),
    ])
  const known: unknown = expect.stringContaining('"code":10200')
  const [during] = await Promise.all([observe(), whenEnded(connect(server.grpc, '127.0.0.1'))])
  expect(during).toEqual([200, 503, 'NOERROR', 'SERVFAIL', 'SERVFAIL', 200, 503, known, 503])
  await eventually(async () => expect(await status('/readyz')).toBe(200))
  const after = await observe()
  expect(await (await send('/metrics')).text()).toContain('grpc_refused_total{cause="loading"} 1\n')
  await server.logged('registry_loaded')
  expect(after).toEqual([200, 200, 'NOERROR', 'NOERROR', 'NXDOMAIN', 200, 200, known, 200])
})
