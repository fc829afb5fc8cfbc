/** Compares forwarded answers with those that the upstream, a real Unbound, gives directly. */
import { execFile, spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { digAsync, HAS_DIG } from '../../support/dig.ts'
import { TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { HAS_UNBOUND, Unbound } from '../../support/unbound.ts'

const CAN_MOUNT = process.getuid?.() === 0 && spawnSync('unshare', ['-m', 'true']).status === 0
const SIGNATURE = '13 2 300 20900101000000 20200101000000 1 example. AAAA'
const repeat = (count: number, line: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => line(i)).join('\n')
const ZONE = `$ORIGIN example.
$TTL 300
@ SOA ns hostmaster 1 3600 600 86400 60
@ NS ns
@ MX 10 mail
@ TXT "v=spf1 -all" "Mixed Case"
@ CAA 0 issue "ca.example"
@ NAPTR 10 10 "S" "SIP+D2U" "" _sip._udp
ns A 127.0.0.1
mail A 127.0.0.25
web A 127.0.0.80
web RRSIG A ${SIGNATURE}
web AAAA ::1
web HTTPS 1 . alpn=h2
web SSHFP 4 2 ${'ab'.repeat(32)}
web TLSA 3 1 1 ${'cd'.repeat(32)}
web TYPE65280 \\# 2 c00c
www CNAME web
broken CNAME missing
_ldap._tcp SRV 0 100 389 web
old DNAME new
old RRSIG DNAME ${SIGNATURE}
app.new A 127.0.0.81
*.wild A 127.0.0.82
${repeat(10, (i) => `c${i} CNAME c${i + 1}`)}
c10 A 127.0.0.83
${repeat(120, (i) => `big A 127.0.1.${i}`)}
`
const QUERIES = [
  ...['SOA', 'NS', 'MX', 'TXT', 'CAA', 'NAPTR'].map((type) => `example ${type}`),
  ...['A', 'AAAA', 'HTTPS', 'SSHFP', 'TLSA', 'TYPE65280', 'MX', 'CNAME'].map(
    (type) => `www.example ${type}`,
  ),
  ...['missing', 'broken', 'new', 'app.old', 'x.wild', 'c0', 'big'].map(
    (name) => `${name}.example`,
  ),
  '_ldap._tcp.example SRV',
  'app.old.example CNAME',
  'app.old.example +dnssec',
  'www.example +dnssec',
  'big.example +noedns',
  '-x 10.0.0.80',
]

/** Returns the records without their TTLs, which count down. */
function normalize(records: readonly string[]): readonly string[] {
  return records.map((line) => line.replace(/\s+\d+\s+/, ' ')).toSorted()
}

async function contentOf(port: number, query: string): Promise<object> {
  const { status, answers, authority } = await digAsync(port, `+rec ${query}`)
  expect(status).toMatch(/NOERROR|NXDOMAIN/)
  const soa = authority.filter((line) => /\sSOA\s/.test(line))
  return { status, answers: normalize(answers), soa: normalize(soa) }
}

describe.skipIf(!HAS_UNBOUND || !HAS_DIG)('the same content as from unbound', () => {
  let unbound: Unbound
  beforeAll(async () => {
    unbound = await Unbound.start(['80.0.0.10.in-addr.arpa. PTR Web.Example.'], ZONE)
  })
  const server = sharedServer(() =>
    TestServer.start({ flags: [`--dns.forward=127.0.0.1:${unbound.port}`, '--dns.workers=1'] }),
  )
  afterAll(() => unbound[Symbol.asyncDispose]())

  /** Runs `getent` against a name server. glibc needs port 53, so its queries are relayed. */
  async function getent(port: number, args: string): Promise<string> {
    const address = `127.54.${port >> 8}.${port & 255}`
    let client = { port: 0, address: '' }
    await using relay = createSocket({ type: 'udp4', reuseAddr: true }, (packet, from) => {
      if (from.port !== port) client = from
      const to = from.port === port ? client : { port, address: '127.0.0.1' }
      relay.send(packet, to.port, to.address)
    })
    await once(relay.bind(53, address), 'listening')
    const file = `${server().folder}/resolv.conf`
    writeFileSync(file, `nameserver ${address}\nsearch example\n`)
    const script = `mount --bind "$0" /etc/resolv.conf && getent -s dns ${args}`
    return (await promisify(execFile)('unshare', ['-m', 'sh', '-c', script, file])).stdout
  }

  test.each(QUERIES)('dig %s, fetched and cached', async (query) => {
    const direct = await contentOf(unbound.port, query)
    expect(await contentOf(server().dns, query)).toEqual(direct)
    expect(await contentOf(server().dns, query)).toEqual(direct)
  })

  test
    .skipIf(!CAN_MOUNT)
    .each(['hosts www', 'ahosts www', 'hosts c0', 'hosts app.old.example', 'hosts 10.0.0.80'])(
    'getent %s',
    async (args) => {
      const direct = await getent(unbound.port, args)
      expect(await getent(server().dns, args)).toBe(direct)
    },
  )
})
