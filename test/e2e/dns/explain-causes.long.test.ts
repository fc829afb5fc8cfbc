/** Judges the explanations of drawn names by real DNS responses. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import type { DnsExplainResponse } from '../../../src/api/dns.ts'
import type { Cause } from '../../../src/core/dns/explain/causes.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { seedCount } from '../../support/long.ts'
import { SEED } from '../../support/seed.ts'
import { sendRequest } from '../../support/send-request.ts'
import { makeDirectory, TestServer } from '../../support/server.ts'
import { startUpstream } from '../risks/answers.ts'

const COUNT = seedCount(1_000, 500)
/** Only the first is in the view, and only the first two may use forwarding. */
const CLIENTS = ['127.1.0.1', '127.2.0.1', '127.3.0.1']
const ZONE_FILE = `$TTL 60
@ SOA ns admin 1 1h 1h 1h 0
@ NS ns
ns A 10.0.0.53
*.wild A 10.0.0.54
`

/** The settings of the judged server. Each other server lifts the restriction that it names. */
function flagsOf(upstream: string, lifted?: 'view' | 'recursion' | 'forwarders' | 'special') {
  const rules = ['example', ...(lifted === 'special' ? ['onion'] : [])]
  return [
    '--dns.ttl=0s',
    `--dns.forward-zones=${rules.map((domain) => `${domain}=${upstream}`).join()}`,
    `--dns.recursion-allow=127.1.0.0/16,127.2.0.0/16${lifted === 'recursion' ? ',127.3.0.0/16' : ''}`,
    ...(lifted === 'view' ? [] : ['--dns.namespace-networks=secret=127.1.0.0/16']),
    ...(lifted === 'forwarders' ? [`--dns.forward=${upstream}`] : []),
  ]
}

type Call = readonly [method: string, path: string, form: Record<string, string>]

async function call(server: TestServer, [method, path, form]: Call): Promise<string> {
  const query = new URLSearchParams({ ...form, acceptAll: 'true' }).toString()
  for (;;) {
    const response = await sendRequest(`${server.url}${path}?${query}`, { method })
    const text = await response.text()
    // Explanations of unknown names have a rate limit.
    if (text.includes('too many DNS explain')) await sleep(100)
    else if (response.ok) return text
    else throw new Error(`${method} ${path} ${query}: ${text}`)
  }
}

function record(name: string, type: string, value: string): Call {
  return ['PUT', '/cairn/v1/record', { name, type, values: value }]
}

function instance(name: string, ip: string, enabled = true): Call {
  const [serviceName = '', , namespaceId] = name.split('.')
  const form = { serviceName, ip, port: '80', ephemeral: 'false', enabled: String(enabled) }
  const scope = namespaceId === 'secret' ? { namespaceId } : {}
  return ['POST', '/nacos/v1/ns/instance', { ...form, ...scope }]
}

interface Drawn {
  readonly name: string
  readonly calls: readonly Call[]
}

function bare(name: string): Drawn {
  return { name, calls: [] }
}

function service(name: string, enabled = true): Drawn {
  return { name, calls: [instance(name, '10.0.0.1', enabled)] }
}

function stored(name: string, type: string, value: string): Drawn {
  return { name, calls: [record(name, type, value)] }
}

function alias(name: string, type: string, target: Drawn): Drawn {
  return { name, calls: [...target.calls, record(name, type, `${target.name}.`)] }
}

/** Draws a name with a label that is unique, and the calls that create it. */
function drawName(pick: <Item>(items: readonly Item[]) => Item, id: string, depth = 0): Drawn {
  const services = [
    () => service(`${id}.nacos`),
    () => service(`${id}.nacos`, false),
    () => service(`${id}.default.secret.nacos`),
    () => bare(`${id}.nacos`),
    () => bare(`${id}.default.secret.nacos`),
  ]
  const ends = [
    ...services,
    () => stored(`${id}.corp.lan`, 'A', '10.0.0.2'),
    () => stored(`${id}.corp.lan`, 'TXT', 'text'),
    () => stored(`${id}.loose.org`, 'A', '10.0.0.3'),
    () => ({ ...stored(`*.${id}.corp.lan`, 'A', '10.0.0.4'), name: `x.${id}.corp.lan` }),
    () => ({ ...stored(`below.${id}.corp.lan`, 'A', '10.0.0.5'), name: `${id}.corp.lan` }),
    ...[
      'corp.lan',
      'file.lan',
      'wild.file.lan',
      'example',
      'no.where.example',
      'org',
      'local',
      'onion',
    ].map((domain) => () => bare(`${id}.${domain}`)),
  ]
  const next = (): Drawn => drawName(pick, `${id}x`, depth + 1)
  const aliases = [
    () => alias(`${id}.corp.lan`, 'CNAME', next()),
    () => alias(`${id}.loose.org`, 'CNAME', next()),
    () => alias(`${id}a.corp.lan`, 'ALIAS', pick(services)()),
    () => alias(`${id}.corp.lan`, 'CNAME', stored(`${id}l.corp.lan`, 'CNAME', `${id}.corp.lan.`)),
  ]
  return pick(depth < 2 && pick([true, false]) ? aliases : ends)()
}

async function resolve(server: TestServer, client: string, name: string, type: string) {
  using dns = new DnsClient(server.dns, '127.0.0.1', client)
  const response = await dns.query(name, type as 'A', undefined, 4_096)
  return [rcodeOf(response), ...(response.answers ?? []).map((answer) => answer.type)].join(' ')
}

/** Returns the change of data that removes a cause from the name `end`. */
function removalOf({ code }: Cause, end: string, type: string): readonly Call[] | undefined {
  const address = type === 'A' ? '10.0.0.9' : 'fd00::9'
  if (code === 'no_service' || code === 'no_instance') return [instance(end, address)]
  if (code === 'alias_loop')
    return [['DELETE', '/cairn/v1/record', { name: end }], record(end, type, address)]
  const lacksRecord = /^(?:no_record|other_types|only_subdomains)$/.test(code)
  if (!lacksRecord || end.endsWith('.file.lan')) return undefined
  return end.endsWith('.nacos') ? [instance(end, address)] : [record(end, type, address)]
}

test('an explanation agrees with DNS, and the answer changes without its cause', async () => {
  using upstream = await startUpstream()
  await using stack = new AsyncDisposableStack()
  const start = async (lifted?: Parameters<typeof flagsOf>[1], zoneFile = ZONE_FILE) => {
    const folder = makeDirectory()
    mkdirSync(join(folder, 'zones'))
    writeFileSync(join(folder, 'zones/file.lan.zone'), zoneFile)
    const flags = flagsOf(upstream.address, lifted)
    const server = stack.use(await TestServer.start({ flags }, folder))
    await call(server, ['POST', '/cairn/v1/zone', { name: 'corp.lan' }])
    await call(server, instance('anchor.default.secret.nacos', '10.0.0.1'))
    return server
  }
  const server = await start()
  const withoutView = await start('view')
  const withForwarders = await start('forwarders')
  const withRecords = await start(
    undefined,
    `${ZONE_FILE}* AAAA fd00::9\n* A 10.0.0.9\n*.wild AAAA fd00::9\n`,
  )
  const lifting: Readonly<Record<string, TestServer>> = {
    hidden_by_view: withoutView,
    no_service_in_view: withoutView,
    recursion_refused: await start('recursion'),
    no_forwarders: withForwarders,
    site_domain: withForwarders,
    special_use: await start('special'),
  }
  const rng = new SeededRng(SEED)
  const pick = <Item>(items: readonly Item[]): Item =>
    items[Math.floor(rng.f64() * items.length)] as Item
  const faults: string[] = []
  const seen = new Set<string>()

  for (let n = 0; n < COUNT; n++) {
    const { name, calls } = drawName(pick, `n${n}`)
    const [client, type] = [pick(CLIENTS), pick(['A', 'A', 'AAAA'])]
    for (const each of calls) await call(server, each)
    const real = await resolve(server, client, name, type)
    const text = await call(server, ['GET', '/cairn/v1/dns/explain', { name, type, client }])
    const explained = JSON.parse(text) as DnsExplainResponse
    const fail = (problem: string) => faults.push(`${problem}: ${real} from ${client}, ${text}`)
    const verdict = [explained.rcode, ...explained.answer.map((answer) => answer.type)].join(' ')
    if (verdict !== real) fail('a wrong verdict')
    // The reasons of the instances stand for this cause.
    const ofInstances = explained.decided?.candidates === 0 ? { code: 'no_instance' } : undefined
    const cause = (explained.causes?.[0] ?? ofInstances) as Cause | undefined
    if (real.endsWith(` ${type}`) !== (cause === undefined)) fail('a missing or needless cause')
    if (cause === undefined) continue
    seen.add(cause.target === undefined ? cause.code : `${cause.code} of a target`)

    const last = explained.aliasTarget ?? explained.answer.at(-1)?.data ?? explained.name
    const end = last.slice(0, -1)
    // Nothing of Cairn's can remove these, so the upstream server must have said so.
    if (cause.code.startsWith('upstream_')) {
      if (!upstream.asked.includes(end)) fail('the upstream server was not asked')
      continue
    }
    const removal = removalOf(cause, end, type)
    const other = removal ? server : (lifting[cause.code] ?? withRecords)
    const missing = cause.code === 'no_service_in_view' ? [instance(end, '10.0.0.9')] : []
    for (const each of removal ?? [...calls, ...missing]) await call(other, each)
    // Any other cause must leave the name with a different response, or a different cause.
    if ((await resolve(other, client, name, type)) !== real) continue
    const next = await call(other, ['GET', '/cairn/v1/dns/explain', { name, type, client }])
    const { causes, decided } = JSON.parse(next) as DnsExplainResponse
    const isNextCause = removal === undefined && (causes ?? decided) !== undefined
    if (!isNextCause || causes?.[0]?.code === cause.code) fail('removing the cause changed nothing')
  }

  expect(faults.slice(0, 10)).toEqual([])
  const ofBoth = 'no_service hidden_by_view no_record other_types no_forwarders recursion_refused'
  const expected = ofBoth.split(' ').flatMap((code) => [code, `${code} of a target`])
  expect([...seen]).toEqual(
    expect.arrayContaining([...expected, 'alias_loop', 'special_use', 'site_domain']),
  )
}, 300_000)

test('without forwarding, the verdict for an outside name is that of DNS', async () => {
  await using server = await TestServer.start()
  const query = { name: 'www.example.org', type: 'A', client: '127.0.0.1' }
  const text = await call(server, ['GET', '/cairn/v1/dns/explain', query])
  const { rcode } = JSON.parse(text) as DnsExplainResponse
  expect(rcode).toBe(await resolve(server, query.client, query.name, query.type))
})
