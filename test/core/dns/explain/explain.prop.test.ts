import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { millis } from '../../../../src/kernel/brand.ts'
import { parseIPv4 } from '../../../../src/kernel/ip.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { makeNameAliases } from '../../../../src/core/dns/answer/name-variants.ts'
import { Explainer, type InstanceExplanation } from '../../../../src/core/dns/explain/explainer.ts'
import { INSTANCE_REASONS } from '../../../../src/core/routing/reasons.ts'
import type { Instance } from '../../../../src/core/registry/instance.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture, RESPONDER } from '../answer/fixture.ts'
import { runCount } from '../../../support/long.ts'

/** Host addresses for the randomly generated services. */
const HOSTS = ['10.0.0.1', '10.0.0.2', '10.1.0.1', '192.0.2.1', '2001:db8::1', '2001:DB8:0::1']
const ODD_HOSTS = ['db.example', 'DB.example', 'no..name']
const CLUSTERS = ['bj', 'BJ', 'sh', 'DEFAULT']
const MODES = ['off', 'prefer', 'spill', 'only'] as const

const drawn = fc.record({
  ip: fc.constantFrom(...HOSTS, ...ODD_HOSTS),
  port: fc.constantFrom(80, 8080),
  cluster: fc.constantFrom(...CLUSTERS),
  weight: fc.constantFrom(0, 0.5, 1, 1, 1, 20),
  healthy: fc.boolean(),
  protocol: fc.constantFrom('', 'http', 'grpc'),
  drain: fc.constantFrom('none', 'none', 'none', 'leaving', 'drained'),
  isOff: fc.integer({ min: 0, max: 7 }).map((n) => n === 0),
  since: fc.integer({ min: 0, max: 2 ** 41 }),
  isFar: fc.integer({ min: 0, max: 3 }).map((n) => n === 0),
})

function instanceOf(spec: typeof drawn extends fc.Arbitrary<infer T> ? T : never): Instance {
  const metadata = spec.protocol === '' ? {} : { metadata: { protocol: spec.protocol } }
  const { port, cluster, weight, healthy } = spec
  const made = at(spec.ip, { port, cluster, weight, healthy, enabled: !spec.isOff, ...metadata })
  const since = millis(spec.since)
  const far = spec.isFar || undefined
  if (spec.drain === 'none') return { ...made, since, far }
  const phase = spec.drain === 'leaving' ? 'leaving' : 'drained'
  return { ...made, since, far, drain: { by: 'operator', phase, outAt: since, clearAt: since } }
}

const scenario = fc.record({
  instances: fc
    .uniqueArray(drawn.map(instanceOf), { maxLength: 12, selector: ({ key }) => key })
    .map((all) => all.toSorted((a, b) => (a.key < b.key ? -1 : 1))),
  threshold: fc.constantFrom(0, 0.3, 0.7, 1),
  failOpen: fc.boolean(),
  strictSrv: fc.boolean(),
  mode: fc.constantFrom(...MODES),
  seed: fc.integer(),
})

const question = fc.record({
  selector: fc.constantFrom('', '_all.', '_one.', '_c-bj.', '_c-no.', '_http._tcp.', '_80._tcp.'),
  type: fc.constantFrom('A' as const, 'AAAA' as const, 'SRV' as const),
  client: fc.constantFrom('10.1.0.9', '10.2.0.9', '203.0.113.5', '2001:db8::9'),
})

const LOCALITIES = [
  { octets: Uint8Array.of(10, 1, 0, 0), bits: 16, cluster: 'bj' },
  { octets: Uint8Array.of(10, 2, 0, 0), bits: 16, cluster: 'nowhere' },
]

test('every instance is either in the answer or has a reason for its exclusion', async () => {
  await fc.assert(
    fc.property(
      scenario,
      fc.array(question, { minLength: 1, maxLength: 6 }),
      (drawn, questions) => {
        const { instances, threshold, failOpen, strictSrv, mode, seed } = drawn
        const dns = new DnsFixture({ table: { failOpen, locality: mode } })
        dns.put(ref('s'), instances, { protectThreshold: threshold })
        const settings = { ...RESPONDER, strictSrv, localities: LOCALITIES }
        const spellings = makeNameAliases(new Map(), new Map())
        const explainer = new Explainer(
          dns.memory,
          { ...settings, nameAliases: spellings },
          new SeededRng(seed),
        )
        for (const { selector, type, client } of questions) {
          const explanation = explainer.explain({
            name: `${selector}s.nacos.`,
            type,
            client,
            isTcp: true,
          })
          const explained = [...explanation.instances]
          // Each instance appears exactly once, with its own timestamp.
          expect(explained.map(({ instance }) => instance.since)).toEqual(
            instances.map(({ since }) => since),
          )
          const expected = instances.map((entry) => ruleOf(entry, drawn, selector, type))
          for (const [i, entry] of explained.entries())
            check(entry, instances[i], expected[i], type)
          const records = new Set(
            explanation.answers.map(({ data }) => identity(data.toLowerCase(), type)),
          )
          const isIn = explained.filter((entry) => entry.isIncluded)
          expect(new Set(isIn.map((entry) => hostOf(entry, type)))).toEqual(records)
          if (selector === '_all.' || type === 'SRV') checkAll(explained, selector)
          if (explanation.selection !== undefined)
            expect(explanation.selection.ttl).toBeLessThanOrEqual(1)
        }
      },
    ),
    { numRuns: runCount(300, 20) },
  )
})

interface Drawn {
  readonly instances: readonly Instance[]
  readonly threshold: number
  readonly failOpen: boolean
  readonly mode: (typeof MODES)[number]
}

/**
 * An independent model of the selection rules. Returns the reason why an instance is excluded, or
 * '' if it may be returned.
 */
function ruleOf(entry: Instance, drawn: Drawn, selector: string, type: string): string {
  const folded = entry.cluster.toLowerCase()
  if (selector.startsWith('_c-') && selector !== `_c-${folded}.`) return 'other_cluster'
  if (!entry.enabled) return 'disabled'
  if (entry.weight === 0) return 'weight_zero'
  if (entry.drain?.phase === 'drained') return 'drained'
  if (drawn.mode !== 'off' && !selector.startsWith('_')) return 'locality'
  if (drawn.mode !== 'off' && selector.startsWith('_one')) return 'locality'
  if (drawn.mode !== 'off' && selector.includes('_tcp')) return 'locality'
  const group = drawn.instances.filter(
    (other) =>
      (!selector.startsWith('_c-') || other.cluster.toLowerCase() === folded) &&
      other.enabled &&
      other.weight > 0 &&
      other.drain?.phase !== 'drained',
  )
  const local = group.filter(({ far }) => far === undefined)
  const isOnlyFar = !drawn.instances.some((other) => {
    const isMeant = !selector.startsWith('_c-') || other.cluster.toLowerCase() === folded
    return isMeant && other.far === undefined
  })
  const isFarBetter = group.some(isHealthy) ? !local.some(isHealthy) : local.length === 0
  const isAcross = !isOnlyFar && (entry.far === true) !== isFarBetter
  if (selector !== '_all.' && isAcross) return entry.healthy ? 'far' : 'silent'
  const pool = group.filter(({ far }) => selector === '_all.' || far === entry.far)
  const healthyCount = pool.filter(isHealthy).length
  const isOpen = healthyCount > 0 || drawn.threshold > 0 || drawn.failOpen
  const isProtected = isOpen && healthyCount / pool.length <= drawn.threshold
  if (!entry.healthy && !isProtected) return 'silent'
  const isV4 = parseIPv4(entry.ip) !== undefined
  const isV6 = entry.ip.includes(':')
  if (type === 'SRV') return entry.ip === 'no..name' ? 'no_target' : ''
  if (!isV4 && !isV6) {
    const chosen = pool.filter(({ healthy }) => healthy || isProtected)
    const isMixed = chosen.some(({ ip }) => HOSTS.includes(ip))
    return isMixed || entry.ip === 'no..name' ? 'no_address' : ''
  }
  return isV4 === (type === 'A') ? '' : 'wrong_family'
}

function isHealthy({ healthy }: Instance): boolean {
  return healthy
}

const MAY_BE_IN = ['healthy', 'leaving', 'protect_threshold', 'fail_open', 'not_chosen', 'no_room']

function check(entry: InstanceExplanation, of: Instance | undefined, rule = '', type = ''): void {
  expect(INSTANCE_REASONS).toContain(entry.reason)
  const isGood = ['healthy', 'leaving', 'protect_threshold', 'fail_open'].includes(entry.reason)
  expect(isGood).toBe(entry.isIncluded)
  expect(entry.instance.port).toBe(of?.port)
  if (rule === 'locality') return
  if (rule === '') expect([...MAY_BE_IN, 'other_protocol']).toContain(entry.reason)
  else expect([entry.reason, type]).toEqual([rule, type])
  if (of?.healthy === true && of.drain !== undefined && entry.isIncluded)
    expect(entry.reason).toBe('leaving')
}

/** Asserts that no instance is excluded by random sampling when all are requested. */
function checkAll(explained: readonly InstanceExplanation[], selector: string): void {
  if (selector === '_one.') return
  expect(explained.map(({ reason }) => reason)).not.toContain('not_chosen')
}

function hostOf({ instance: { host, port } }: InstanceExplanation, type: string): string {
  if (type !== 'SRV') return ODD_HOSTS.includes(host) ? `${host.toLowerCase()}.` : host
  const name = host.includes(':') || parseIPv4(host) !== undefined ? '' : `${host.toLowerCase()}.`
  if (name !== '') return `${port} ${name}`
  if (!host.includes(':')) return `${port} ${host.replaceAll('.', '-')}.nacos.`
  const groups = host.split(':').map((group) => group.padStart(4, '0'))
  return `${port} ${groups.join('-')}.nacos.`
}

function identity(data: string, type: string): string {
  return type === 'SRV' ? data.split(' ').slice(2).join(' ') : data
}
