import { randomInt } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { eventually } from '../../support/server.ts'
import { Host } from './loopback-host.ts'

async function expectFirstData(host: Host): Promise<void> {
  expect(await host.resolve('db.nacos')).toEqual(['10.9.0.1'])
  expect(await host.resolve('web.nacos')).toEqual(['10.9.0.2'])
  expect(await host.request('GET', 'cs/configs?dataId=first&group=G')).toBe('kept')
}

/** Publishes configs on the hosts in turn until `isDone`, and returns the responses. */
async function writeUntil(hosts: readonly Host[], isDone: () => boolean): Promise<Set<string>> {
  const responses = new Set<string>()
  for (let count = 0; !isDone(); count++) {
    const path = `cs/configs?dataId=stream&group=G&content=${count}`
    responses.add((await hosts[count % hosts.length]?.request('POST', path)) ?? '')
    await sleep(100)
  }
  return responses
}

// To test another release of etcd, put it first in PATH.
test.skipIf(!hasEtcd)(
  `a server grows into a cluster that renews its certificates and outlives it ${NO_ETCD}`,
  async () => {
    const network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`
    await using a = new Host(`${network}.1`)
    await using b = new Host(`${network}.2`)
    await using c = new Host(`${network}.3`)
    writeFileSync(a.pathOf('conf.d/dns.toml'), `[dns]\nforward = ["${network}.9"]\n`)
    const standalone = await a.start()
    const lease = '{"preserved.heart.beat.timeout":"900000","preserved.ip.delete.timeout":"900000"}'
    for (const query of ['db&ip=10.9.0.1&ephemeral=false', `web&ip=10.9.0.2&metadata=${lease}`]) {
      const path = `ns/instance?port=80&serviceName=${query}`
      await eventually(async () => expect(await a.request('POST', path)).toBe('ok'))
    }
    await a.do(`cluster init a=${network}.1`)
    // Acknowledged after `init`, by the server that is still standalone.
    expect(await a.request('POST', 'cs/configs?dataId=first&group=G&content=kept')).toBe('true')
    await standalone.stop()
    const first = await a.start()
    await expectFirstData(a)
    a.startEtcd()
    await first.logged('data_copied_into_cluster')

    const expired = await b.run(await a.invite('b --expires 1ms'))
    expect(expired).toMatchObject({ code: 77, stderr: expect.stringContaining('has expired') })
    const joinB = await a.invite('b')
    expect(await b.do(joinB)).toContain(`dns.forward = ["${network}.9:53"]`)
    expect((await c.run(joinB)).stderr).toContain('was used by another host')
    // This join waits until b votes.
    const joinC = c.run(await a.invite('c'))
    b.startEtcd()
    await b.do(joinB)
    const second = await b.start()
    await second.logged('etcd_member_promoted')
    expect((await a.run('cluster token b')).stderr).toContain('b is already a member')
    expect(await joinC).toMatchObject({ code: 0 })
    c.startEtcd()
    const third = await c.start()
    await third.logged('etcd_member_promoted')
    await eventually(() => expectFirstData(c))

    const servers = [first, second, third]
    const renewals = (): readonly number[] =>
      servers.map(({ log }) => log.filter(({ event }) => event.endsWith('_renewed')).length)
    const before = renewals()
    const isDone = (): boolean => renewals().every((count, at) => count >= (before[at] ?? 0) + 3)
    expect(await writeUntil([a, b, c], isDone)).toEqual(new Set(['true']))
    await eventually(() => b.do('cluster status --strict'))

    // The first certificates have expired, so etcd must have loaded the renewed ones.
    expect(await c.do('cluster remove a')).toMatch(/cluster token a\na has held the CA key/)
    expect(await first.ended()).toBe(0)
    await expect(a.start()).rejects.toThrow('a was removed from its cluster')
    await eventually(async () => {
      expect(await b.do('cluster status')).not.toContain(`${network}.1`)
      expect(await b.request('POST', 'cs/configs?dataId=last&group=G&content=1')).toBe('true')
    })
    await b.do('backup all.backup --with-settings')
    const [, caKey = ''] = readFileSync(b.pathOf('data/cluster/ca.key'), 'utf8').split('\n')
    const secret = joinB.slice(-43)
    const logs = JSON.stringify(servers.map(({ log }) => log))
    for (const text of [logs, readFileSync(b.pathOf('all.backup'), 'utf8')]) {
      expect([text.includes(caKey), text.includes(secret)]).toEqual([false, false])
    }
    for (const event of ['token_created', 'join_admitted', 'join_refused', 'members_changed']) {
      expect(logs).toContain(`"cluster_${event}"`)
    }
  },
)
