import { expect, test } from 'vitest'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { subscribe } from '../../adapters/grpc/requests.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, type TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

const browser = new TestBrowser()
const [EAST, WEST] = ['127.0.9.1', '127.0.9.2']

interface PushedList {
  readonly hosts: readonly { readonly ip: string; readonly enabled: boolean }[]
}

/** Waits until a subscriber is sent a list in which exactly these addresses are enabled. */
function expectPush(client: GrpcClient, addresses: readonly string[]): Promise<void> {
  return eventually(async () => {
    const list = (await client.next()).json['serviceInfo'] as PushedList | undefined
    expect(list?.hosts.filter(({ enabled }) => enabled).map(({ ip }) => ip)).toEqual(addresses)
  })
}

test.skipIf(!HAS_CHROMIUM || !hasOpenssl || !hasEtcd)(
  `the dialogs of a drain and a deletion know the callers of other members ${NO_ETCD}`,
  async () => {
    // The browser uses a, the subscriber b, and the DNS client c.
    await using cluster = await Cluster.start(['a', 'b', 'c'])
    const [a, b, c] = cluster.servers as [TestServer, TestServer, TestServer]
    const api = new NacosApi(a.url)
    await eventually(() => api.register('ledger', EAST, 80, '&clusterName=east'))
    await api.register('ledger', WEST, 80, '&clusterName=west')
    using dns = new DnsClient(c.dns)
    await eventually(async () => expect(await dns.addresses('_all.ledger.nacos')).toHaveLength(2))
    await eventually(async () => expect(await new NacosApi(b.url).listed('ledger')).toHaveLength(2))
    using client = new GrpcClient(b.grpc)
    client.setUp({ abilityTable: {} })
    await client.next()
    await client.request('SubscribeServiceRequest', subscribe('ledger', 'east'))

    await browser.visit(`${a.url}/#/hosts/${EAST}`, async (page) => {
      const dialog = page.getByRole('dialog')
      const confirm = (name: string): Promise<void> =>
        dialog.getByRole('button', { name, exact: true }).press('Enter')
      await page.getByRole('button', { name: 'Drain host' }).click()
      await dialog.getByText('These Nacos clients subscribe to only that: 127.0.0.1').waitFor()
      await confirm('Drain host')
      await page.getByText('1 instance drained.').waitFor()
      await expectPush(client, [])
      await page.getByText('All instances are out of traffic.').waitFor()
      expect(await dns.addresses('_all.ledger.nacos')).toEqual([WEST])
      await page.getByRole('button', { name: 'Return to service' }).click()
      await expectPush(client, [EAST])

      await page.goto(`${a.url}/#/services/DEFAULT_GROUP/ledger`)
      await page.getByRole('button', { name: 'Delete service' }).click()
      await dialog.getByText('deleted while Nacos clients subscribe to it: 127.0.0.1').waitFor()
      await dialog.getByText(/ledger\.nacos is in use.* Clients since .+: 1\./).waitFor()
      await confirm('Delete')
      await page.getByText('Service ledger deleted.').waitFor()
      await expectPush(client, [])
      await eventually(async () => expect(await dns.addresses('ledger.nacos')).toEqual([]))

      // A member that does not respond may still hand out the address.
      for (const ip of [EAST, WEST]) await api.register('orders', ip, 80)
      await c.stop('SIGKILL')
      await page.goto(`${a.url}/#/services/DEFAULT_GROUP/orders`)
      await page
        .getByRole('row', { name: EAST })
        .getByRole('button', { name: 'Drain', exact: true })
        .click()
      await page
        .getByText(/DNS caches have expired\. .* may still return the address: c\./)
        .waitFor()
      expect(await page.getByText('Safe to stop').count()).toBe(0)
    })
  },
)
