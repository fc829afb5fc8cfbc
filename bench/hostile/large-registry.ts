import { mkdirSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { makeDirectory, TestServer, type StartOptions } from '../../test/support/server.ts'
import type { Target } from './send.ts'

/** Instances of each large service. */
const SIZE = 3_000
/** Metadata with long timeouts, because these instances send no heartbeats. */
export const NO_BEATS = 'preserved.heart.beat.timeout=86400000,preserved.ip.delete.timeout=86400000'
const NAMESPACE = 'far'

/** Large in many ways: instances, clusters, ports, services that differ in case alone. */
function* registrations(size: number): Iterable<string> {
  for (let i = 0; i < size; i++) {
    const ip = `10.${i >> 12}.${(i >> 6) & 63}.${i & 63}`
    const skew = i === 7 ? 10_000 : 0.01
    yield `serviceName=plain&ip=${ip}&port=80`
    yield `serviceName=ports&ip=${ip}&port=${i + 1}&metadata=protocol=p${i % 50},${NO_BEATS}`
    yield `serviceName=skewed&ip=${ip}&port=${80 + (i % 2)}&weight=${skew}&clusterName=c${i % 90}`
    yield `serviceName=ill&ip=2001:db8::${(i + 1).toString(16)}&port=80&healthy=${i % 3 === 0}`
    yield `serviceName=${spell('casesofone', i)}&ip=${ip}&port=80&groupName=many`
    yield `serviceName=s${i}&ip=${ip}&port=80&namespaceId=${NAMESPACE}`
  }
}

/** Upper case where `bits` has a 1. */
function spell(name: string, bits: number): string {
  return Array.from(name, (one, i) => ((bits >> i) & 1 ? one.toUpperCase() : one)).join('')
}

/** Maximum pipelined requests per connection. */
const AT_ONCE = 8
/** On a busy host, the server rejects requests that waited during a stall. */
const ATTEMPTS_MAX = 10

/** Registers all instances over one pipelined connection. */
async function fillRegistry(http: number, size: number): Promise<void> {
  const head = 'HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 0\r\n'
  const requests = Array.from(registrations(size), (query) => {
    const lasting = query.includes('metadata')
      ? query
      : `${query}&metadata=protocol=http,${NO_BEATS}`
    return `POST /nacos/v1/ns/instance?${lasting} ${head}\r\n`
  })
  let done = 0
  for (let attempt = 0; done < requests.length; attempt++) {
    if (attempt === ATTEMPTS_MAX) throw new Error(`registration ${done} keeps failing`)
    done += await sendUntilRejected(http, requests.slice(done))
  }
}

/** Returns how many requests succeeded before the server rejected one or closed the connection. */
async function sendUntilRejected(port: number, requests: readonly string[]): Promise<number> {
  const socket = connect({ host: '127.0.0.1', port }).setEncoding('latin1')
  let done = 0
  let text = ''
  socket.write(requests.slice(0, AT_ONCE).join(''))
  for await (const chunk of socket) {
    text += String(chunk)
    if (/HTTP\/1\.1 [45]/.test(text)) break
    const expected = Math.min(AT_ONCE, requests.length - done)
    if (text.split('\r\n\r\nok').length <= expected) continue
    done += expected
    if (done === requests.length) break
    text = ''
    socket.write(requests.slice(done, done + AT_ONCE).join(''))
  }
  return done
}

/** A signed zone with fake signatures, since only their cost matters. */
const ZONE = `$TTL 60
@ SOA ns1 hostmaster 1 3600 600 86400 30
@ NS ns1
ns1 A 192.0.2.1
www A 192.0.2.2
*.w A 192.0.2.3
@ NSEC ns1 A NS SOA RRSIG NSEC
ns1 NSEC *.w A RRSIG NSEC
*.w NSEC www A RRSIG NSEC
www NSEC @ A RRSIG NSEC
${['@', 'ns1', 'www', '*.w']
  .flatMap((owner) => ['A', 'NS', 'SOA', 'NSEC'].map((type) => [owner, type] as const))
  .map(([owner, type]) => `${owner} RRSIG ${type} 13 2 60 1 1 1 signed.test. AAAA`)
  .join('\n')}
`

/** Starts a server with a large registry and a signed zone. */
export async function startLarge(
  size: number = SIZE,
  options: StartOptions = {},
): Promise<TestServer> {
  const folder = makeDirectory()
  mkdirSync(join(folder, 'zones'))
  writeFileSync(join(folder, 'zones', 'signed.test.zone'), ZONE)
  const flags = ['--listen=127.0.0.1', '--dns.workers=1', ...(options.flags ?? [])]
  const server = await TestServer.start({ ...options, flags }, folder)
  await fillRegistry(server.http, size)
  return server
}

export function targetOf({ pid, http, grpc, dns }: TestServer): Target {
  return { pid, http, grpc, dns }
}

const SERVICES = ['plain', 'ports', 'skewed', 'ill', 'casesofone.many', `s7.default.${NAMESPACE}`]
const SELECTORS = ['', '_all.', '_one.', '_c-c7.', '_81._tcp.', '_http._tcp.', '_p7._tcp.', '_why.']

/** DNS names of the large registry, plus nonexistent names and names of other kinds. */
export const LARGE_NAMES: readonly string[] = [
  ...SERVICES.flatMap((name) => SELECTORS.map((selector) => `${selector}${name}.nacos`)),
  ...'nacos public.nacos none.nacos 10-0-0-7.nacos 7.0.0.10.in-addr.arpa com'.split(' '),
  ...'www.signed.test none.signed.test a.b.c.signed.test signed.test version.bind'.split(' '),
  `${'a.'.repeat(110)}nacos`,
  `${'--41.'.repeat(38)}nacos`,
  `${'a.'.repeat(110)}signed.test`,
]

/** HTTP read requests against the large registry. */
export const LARGE_READS: readonly string[] = [
  '/nacos/v1/ns/instance/list?serviceName=plain',
  '/nacos/v1/ns/instance/list?serviceName=skewed&clusters=c7',
  '/nacos/v1/ns/instance/list?serviceName=ill&healthyOnly=true',
  '/nacos/v1/ns/instance/list?serviceName=none',
  '/nacos/v1/ns/instance?serviceName=ports&ip=10.0.46.55&port=3000',
  '/nacos/v1/ns/service?serviceName=skewed',
  '/nacos/v1/ns/service/list?pageNo=1&pageSize=500&groupName=many',
  `/nacos/v1/ns/service/list?pageNo=250&pageSize=10&namespaceId=${NAMESPACE}`,
  '/nacos/v1/ns/operator/metrics',
  `/nacos/v1/ns/catalog/services?pageSize=500&namespaceId=${NAMESPACE}`,
  '/nacos/v1/ns/catalog/services?withInstances=true&serviceNameParam=plain',
  '/nacos/v1/ns/catalog/instances?serviceName=skewed&clusterName=c7',
  '/nacos/v1/ns/service/names?expr=case',
  '/nacos/v3/client/ns/instance/list?serviceName=plain',
  '/nacos/v3/admin/ns/service/list?serviceNameParam=x',
  '/nacos/v3/admin/ns/client/list',
  '/nacos/v3/admin/ns/client?clientId=10.0.0.7:80%23true',
  '/nacos/v2/console/namespace/list',
  '/nacos/v3/admin/core/namespace/list',
  `/nacos/v2/console/namespace?namespaceId=${NAMESPACE}`,
  '/cairn/v1/dns/explain?name=plain.nacos&type=A&client=10.1.2.3',
  '/cairn/v1/dns/explain?name=skewed.nacos&type=SRV',
  '/cairn/v1/dns/explain?name=casesofone.many.nacos&type=A',
  '/x',
  '/nacos/v1/ns/x',
  '/',
]
