/** The console's Cluster page, on three members that each have their own etcd. */
import { randomInt } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { Host, PORTS } from './loopback-host.ts'

const NETWORK = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`
const browser = new TestBrowser()

function createHost(n: number): Host {
  const host = new Host(`${NETWORK}.${n}`)
  writeFileSync(host.pathOf('conf.d/own.toml'), '[cluster]\ncert_lifetime = "8760h"\n')
  return host
}

test.skipIf(!HAS_CHROMIUM || !hasEtcd)(
  `the Cluster page follows the loss and the return of a member ${NO_ETCD}`,
  async () => {
    await using a = createHost(1)
    await using b = createHost(2)
    await using c = createHost(3)
    await a.do(`cluster init a=${NETWORK}.1`)
    a.startEtcd()
    await a.start()
    const join = async (host: Host, name: string) => {
      await host.do(await a.invite(name))
      host.startEtcd()
      const server = await host.start()
      await host.do(`health --wait 60 --dns.port=${PORTS.dns}`)
      return server
    }
    await join(b, 'b')
    const third = await join(c, 'c')

    await browser.visit(`http://${NETWORK}.1:${PORTS.http}/#/cluster`, async (page) => {
      const card = (name: string) => page.getByRole('article', { name: `Member ${name}` })
      const tolerant = page.getByText('The cluster tolerates the loss of 1 member.')
      await tolerant.waitFor()
      for (const name of ['a', 'b', 'c'])
        await card(name).getByText('Up', { exact: true }).waitFor()

      await Promise.all([third.stop('SIGKILL'), c.killEtcd()])
      await card('c').getByText('Unreachable', { exact: true }).waitFor()
      await page.getByRole('heading', { name: 'Member c is unreachable' }).waitFor()
      await page.getByText('The cluster tolerates no further failure.').waitFor()
      const links = page.getByRole('table', { name: 'Connectivity between members' })
      await expect.poll(() => links.getByText(/no contact/).count(), { timeout: 30_000 }).toBe(2)

      c.startEtcd()
      await c.start()
      await card('c').getByText('Up', { exact: true }).waitFor()
      await tolerant.waitFor()
    })
  },
)
