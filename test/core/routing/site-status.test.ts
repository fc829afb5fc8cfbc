import { expect, test } from 'vitest'
import { Explainer } from '../../../src/core/dns/explain/explainer.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { Instances } from '../../../src/core/registry/instances.ts'
import { DEFAULT_SETTINGS, emptyService } from '../../../src/core/registry/state.ts'
import { compareServices } from '../../../src/core/risks/service-impact.ts'
import { applyIntent } from '../../../src/core/routing/impact.ts'
import { deriveStatuses } from '../../../src/core/routing/name-status.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { at, DnsFixture } from '../dns/answer/fixture.ts'
import { ref } from '../registry/build.ts'

const SITES = ['east', 'west', 'north']
const CONTEXT = {
  now: 0,
  isPublishable: () => true,
  policy: { ttl: 0, answers: 0, sites: new Set(SITES) },
}

/** `instances` has one word per instance, with its cluster and its traits joined by `+`. */
function buildService(mode: string, split: string, instances: string) {
  const list = instances.split(' ').map((word, i): Instance => {
    const [cluster = '', ...traits] = word.split('+')
    const metadata = new Map([['v', traits.includes('v2') ? '2' : '1']])
    if (traits.includes('standby')) metadata.set('dns.standby', 'true')
    const state = { healthy: !traits.includes('dead'), enabled: !traits.includes('off') }
    return Object.assign(at(`172.16.0.${i + 1}`, { cluster, ...state }), { metadata })
  })
  const metadata = new Map([['dns.locality', mode]])
  if (split !== '') metadata.set('dns.split', split)
  const settings = { ...DEFAULT_SETTINGS, metadata }
  return { ...emptyService(ref('web')), settings, instances: Instances.of(list) }
}

test.each([
  ['only', 'v=2:100', 'east east+v2 West', 'west site_unserved'],
  ['only', '', 'east west+dead', 'west site_unserved'],
  ['only', '', 'east west+off west+standby', 'west site_unserved'],
  ['prefer', 'v=2:1', 'east+off east+v2 west', 'east site_on_canary'],
  ['prefer', 'v=2:90;*:10', 'east+v2 west', 'east site_on_canary'],
  ['only', 'v=1:95;v=2:5', 'east+v2 west', 'east site_on_canary'],
  ['spill', 'cluster=east,v=2:1', 'east+v2 west', 'east site_on_canary'],
  ['spill', 'v=2:1', 'east+dead east+v2 west', ''],
  ['prefer', 'v=2:100', 'east east+v2 west', ''],
  ['only', 'v=2:10', 'east east+v2 west', ''],
  ['only', '', 'east west+off', ''],
  ['only', '', 'east west+standby', ''],
  ['only', '', 'east unmapped+dead', ''],
  ['only', 'cluster=west:10', 'east west', ''],
  ['only', 'cluster=west:0', 'east west', ''],
  ['off', 'v=2:1', 'east+v2 west', ''],
])('locality %s, split "%s", instances %s: "%s"', (mode, split, instances, expected) => {
  const [{ status, sites = [] }] = deriveStatuses(buildService(mode, split, instances), CONTEXT)
  expect(sites.map(({ site, reason }) => `${site} ${reason}`).join()).toBe(expected)
  expect(status).toBe(expected === '' && !instances.includes('dead') ? 'ok' : 'degraded')
})

test('a promotion and a drain name the sites that they would newly harm', () => {
  const service = buildService('only', 'v=2:10', 'east east+v2 west north+dead')
  const canary = { action: 'promote', selector: '' } as const
  expect(compareServices(service, applyIntent(service, { canary }), CONTEXT).sitesAtRisk).toEqual([
    { site: 'west', reason: 'site_unserved' },
  ])
  const drain = { edit: (each: Instance) => ({ ...each, enabled: each.ip !== '172.16.0.1' }) }
  expect(compareServices(service, applyIntent(service, drain), CONTEXT).sitesAtRisk).toEqual([
    { site: 'east', reason: 'site_on_canary' },
  ])
})

test.each([
  ['prefer', 0, '100/0'],
  ['prefer', 1, '0/100'],
  ['prefer', 2, '1/99'],
  ['only', 2, '0/0'],
  ['only', 3, '1/99'],
  ['off', 0, '1/99'],
])('with locality %s, a client in 10.%i.0.0 is shown the split %s', (mode, network, shares) => {
  const localities = SITES.map((cluster, i) => {
    return { octets: Uint8Array.of(10, i, 0, 0), bits: 16, cluster }
  })
  const dns = new DnsFixture({ responder: { localities } })
  const { instances, settings } = buildService(mode, 'v=2:1', 'east+v2 west')
  dns.put(ref('web'), instances.list, settings)
  dns.responder.client.setV4(0x0a00_0001 + (network << 16))
  expect(dns.query('_why.web.nacos', 'TXT').answers[0]?.data).toContain(`split=${shares}`)
  const explainer = new Explainer(dns.memory, dns.settings, new SeededRng(1))
  for (const type of ['A', 'SRV']) {
    const query = { name: 'web.nacos', type, client: `10.${network}.0.1`, isTcp: false }
    expect(explainer.explain(query).splitShares?.join('/')).toBe(shares)
  }
})

test('an unserved site is the first reason, which alerts read, whatever its name', () => {
  const [{ reasons }] = deriveStatuses(buildService('only', 'v=2:1', 'east+v2 west+dead'), CONTEXT)
  expect(reasons).toEqual(['site_unserved', 'site_on_canary', 'some_unhealthy'])
})
