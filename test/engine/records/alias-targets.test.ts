import { expect, test, vi } from 'vitest'
import { parseName } from '../../../src/core/dns/name.ts'
import { at, DnsFixture } from '../../core/dns/answer/fixture.ts'
import { refOf } from '../../core/dns/answer/routing-fixture.ts'
import { FakeCallerSource } from '../../support/caller-table.ts'
import { SimClock } from '../../sim/clock.ts'
import { Site } from './site.ts'

async function start(dns = new DnsFixture()) {
  const time = { clock: new SimClock() }
  const callers = new FakeCallerSource({ wall: () => time.clock.wall() })
  const domains = ['.']
  const upstream = { listDomains: () => domains } as never
  const site = await Site.start({ dns, ports: { callers, upstream } })
  time.clock = site.fixture.clock
  await site.addZone('lan.')
  const faults = () =>
    Array.from(site.fixture.member.aliasTargets.listFaults(), (it) => `${it.code} ${it.detail}`)
  return { site, domains, faults, ask: (name: string) => callers.ask(name, '10.0.0.1') }
}

test('a dead alias is a problem only while clients ask for it', async () => {
  const { site, faults, ask } = await start()
  await site.run('add crm.lan gone.nacos')
  await site.run('add www.lan example.com')
  ask('www.lan.')
  expect(faults()).toEqual([])
  ask('crm.lan.')
  expect(faults()).toEqual(['alias_broken crm.lan'])
  site.fixture.clock.pass(3_601_000)
  expect(faults()).toEqual([])
})

test.each(['add nas.lan 10.0.0.2', 'delete files.lan', 'set files.lan 10.0.0.2'])(
  'the problem of a dead alias ends with "%s"',
  async (repair) => {
    const { site, faults, ask } = await start()
    await site.run('add files.lan nas.lan')
    ask('files.lan.')
    expect(faults()).toEqual(['alias_broken files.lan'])
    await site.run(repair)
    expect(faults()).toEqual([])
  },
)

test.each([
  ['has a rule', ['.', 'ad.lan.']],
  ['nothing is forwarded', []],
])('a delegation is no problem if %s', async (_, rules) => {
  const { site, domains, faults, ask } = await start()
  await site.run('add ad.lan NS dc.example.com.')
  ask('ad.lan.')
  expect(faults()).toEqual(['delegation_unforwarded ad.lan'])
  domains.splice(0, 1, ...rules)
  expect(faults()).toEqual([])
})

test('a dead alias among thousands is found, and stays while the search goes on', async () => {
  const { site, faults, ask } = await start()
  const lines = Array.from({ length: 6_000 }, (_, i) => `a${i}.lan. 60 CNAME t${i}.lan.`)
  await site.import(lines.join('\n'))
  await site.run('add last.lan gone.lan')
  ask('last.lan.')
  const found = ['alias_broken last.lan']
  expect([faults(), faults(), faults()]).toEqual([[], found, found])
})

test('an alias is dead once its service has moved to another domain', async () => {
  const dns = new DnsFixture({ table: { zones: [parseName('svc.example.')] } })
  const { site, domains, faults, ask } = await start(dns)
  dns.put(refOf('shop'), [at('10.0.0.7')])
  vi.spyOn(site.fixture.member.registry, 'snapshot', 'get').mockReturnValue(dns.snapshot)
  for (const name of ['shop', 'elsewhere']) {
    await site.run(`add ${name}.lan ${name}.nacos`)
    ask(`${name}.lan.`)
  }
  expect(faults()).toEqual(['alias_broken shop.lan'])
  domains.push('nacos.')
  expect(faults()).toEqual([])
})
