import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { TYPE_CASES } from '../../core/dns/rdata/type-cases.ts'
import { hasProgram, KEY, KEY_NAME, KEY_SECRET, recordsIn, serialOf, tool } from './knot.ts'
import { digTarget } from '../../support/dig.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { HAS_IPV6 } from '../../support/sockets.ts'

const EXAMPLE = fileURLToPath(new URL('../../../zones/example.test.zone', import.meta.url))
/** Records that BIND rejects in zone files: MD, MF and a few forms that only Cairn accepts. */
const NOT_OF_BIND = /^(?:SOA|MD|MF|SSHFP|NSEC3)$|ohttp/
/** One record of each type, served from a dedicated zone. */
const EVERY_TYPE = TYPE_CASES.filter(
  ([type, text]) => ![type, text].some((w) => NOT_OF_BIND.test(w)),
)
const TYPES_ZONE = `$TTL 60
@ SOA ns hostmaster 1 3600 600 86400 30
@ NS ns
ns A 192.0.2.1
${EVERY_TYPE.map(([type, text], i) => `n${i} ${type} ${text}`).join('\n')}
`
const WRONG = `hmac-sha256:${KEY_NAME}:${Buffer.from('not the secret').toString('base64')}`
const UNKNOWN = `hmac-sha256:nobody:${KEY_SECRET}`
const MD5 = `hmac-md5:${KEY_NAME}:${KEY_SECRET}`

const hasTools = ['kdig', 'dig', 'named-checkzone'].every((name) => hasProgram(name, '-V'))

describe.skipIf(!hasTools)('transfers (skipped without kdig, dig and named-checkzone)', () => {
  let server: TestServer
  let types = ''
  /** A second server without keys that allows transfers to 127.0.0.1 only. */
  let open: TestServer

  beforeAll(async () => {
    const folder = makeDirectory()
    mkdirSync(join(folder, 'zones'))
    copyFileSync(EXAMPLE, join(folder, 'zones', 'example.test.zone'))
    types = join(folder, 'zones', 'types.test.zone')
    writeFileSync(types, TYPES_ZONE)
    const flags = ['--dns.transfer-allow=127.0.0.1', '--server.drain=0s']
    const env = { CAIRN_DNS_TSIG_KEYS: `${KEY_NAME}=${KEY_SECRET}` }
    server = await TestServer.start({ flags, env }, folder)
    const second = makeDirectory()
    mkdirSync(join(second, 'zones'))
    copyFileSync(EXAMPLE, join(second, 'zones', 'example.test.zone'))
    const allow = ['--dns.transfer-allow=127.0.0.1,fd00::/8']
    open = await TestServer.start({ flags: allow }, second)
  })

  afterAll(async () => {
    await server[Symbol.asyncDispose]()
    await open[Symbol.asyncDispose]()
  })

  async function kdig(...args: readonly string[]): Promise<string> {
    return await tool('kdig', ['@127.0.0.1', '-p', String(server.dns), ...args])
  }

  /** Sends an ordinary query, from an address that may not transfer. */
  async function ask(...args: readonly string[]): Promise<string> {
    return await tool('dig', [...digTarget(server.dns), ...args])
  }

  async function dig(...args: readonly string[]): Promise<string> {
    return await tool('dig', ['@127.0.0.1', '-p', String(server.dns), ...args])
  }

  test('a transferred zone matches its file as parsed by BIND', async () => {
    const options = '-q -i none -k ignore -D -s full -o - example.test'.split(' ')
    const written = await tool('named-checkzone', [...options, EXAMPLE])
    const sent = await dig('+onesoa', 'AXFR', 'example.test', '-y', KEY)
    expect(recordsIn(sent)).toEqual(recordsIn(written))
    expect(recordsIn(sent).length).toBeGreaterThan(100)
  })

  test('records of every type are sent as BIND reads them', async () => {
    const options = '-q -i none -k ignore -D -s full -o - types.test'.split(' ')
    const written = recordsIn(await tool('named-checkzone', [...options, types]))
    expect(written.length).toBe(EVERY_TYPE.length + 3)
    expect(recordsIn(await dig('+onesoa', 'AXFR', 'types.test', '-y', KEY))).toEqual(written)
    // A query returns the same record as the transfer.
    const at = EVERY_TYPE.findIndex(([type]) => type === 'NAPTR')
    expect(written).toContain(recordsIn(await ask(`n${at}.types.test`, 'NAPTR'))[0])
  })

  test('dig and kdig, AXFR and IXFR, agree', async () => {
    const zone = 'example.test'
    const a = await dig('AXFR', zone, '-y', KEY)
    const b = await kdig('AXFR', zone, '-y', KEY)
    expect(recordsIn(a).length).toBe(recordsIn(b).length)
    expect(a).toContain('XFR size:')
    const serial = await serialOf(server.dns, zone)
    expect(recordsIn(await dig(`IXFR=${serial}`, zone, '-y', KEY))).toHaveLength(1)
    const old = await kdig(`IXFR=${serial - 1_000}`, zone, '-y', KEY)
    expect(recordsIn(old)).toEqual(recordsIn(await kdig('AXFR', zone, '-y', KEY)))
  })

  test('refuses to transfer the registry zone, even to authorized clients', async () => {
    for (const how of [
      ['+tcp', 'AXFR'],
      ['+tcp', 'IXFR=1'],
      ['+notcp', 'IXFR=1'],
    ]) {
      const output = await kdig(...how, 'nacos', '-y', KEY)
      expect(output).toContain('REFUSED')
      expect(recordsIn(output)).toEqual([])
    }
    expect(await kdig('SOA', 'nacos', '+short')).toContain('hostmaster.nacos.')
  })

  test.each([
    ['no key', [], 'REFUSED'],
    ['a wrong secret', ['-y', WRONG], 'BADSIG'],
    ['an unknown key', ['-y', UNKNOWN], 'BADKEY'],
    ['another algorithm', ['-y', MD5], 'BADKEY'],
  ])('an unauthenticated client gets no records: %s', async (_, key, error) => {
    for (const type of ['AXFR', 'IXFR=1']) {
      const output = await kdig('+tcp', type, 'example.test', ...key)
      expect(output).toContain(error)
      expect(recordsIn(output)).toEqual([])
    }
  })

  test('signed ordinary queries get signed responses over UDP and TCP', async () => {
    for (const transport of ['+notcp', '+tcp']) {
      const output = await ask(transport, 'SOA', 'example.test', '-y', KEY)
      expect(output).toContain('status: NOERROR')
      expect(output).toContain('TSIG PSEUDOSECTION')
      expect(output).not.toContain("Couldn't verify signature")
      expect(await ask(transport, 'SOA', 'example.test', '-y', WRONG)).toContain('NOTAUTH')
    }
  })

  test('over UDP, AXFR is NOTIMP and IXFR returns the SOA; other zones are NOTAUTH', async () => {
    expect(await kdig('+notcp', 'AXFR', 'example.test', '-y', KEY)).toContain('NOTIMP')
    const output = await kdig('+notcp', 'IXFR=1', 'example.test', '-y', KEY)
    expect(recordsIn(output)).toHaveLength(1)
    expect(await kdig('AXFR', 'www.example.test', '-y', KEY)).toContain('NOTAUTH')
    expect(await kdig('AXFR', 'other.test', '-y', KEY)).toContain('NOTAUTH')
  })

  test("without keys, only the client's network authorizes a transfer", async () => {
    const output = await tool('kdig', [
      '@127.0.0.1',
      '-p',
      String(open.dns),
      'AXFR',
      'example.test',
    ])
    expect(recordsIn(output).length).toBeGreaterThan(2)
    const at = ['@127.0.0.1', '-p', String(open.dns)]
    const signed = await tool('kdig', [...at, 'AXFR', 'example.test', '-y', KEY])
    expect(signed).toContain('BADKEY')
  })

  test.runIf(HAS_IPV6)('an IPv6 client outside the allowed networks is refused', async () => {
    const six = await tool('kdig', ['@::1', '-p', String(open.dns), 'AXFR', 'example.test'])
    expect(six).toContain('REFUSED')
  })

  test('a change without a new serial is logged, and is sent with the next serial', async () => {
    const file = join(server.folder, 'zones', 'example.test.zone')
    const text = readFileSync(EXAMPLE, 'utf8')
    const serial = await serialOf(server.dns, 'example.test')
    writeFileSync(file, `${text}\nadded 300 IN A 192.0.2.99\n`)
    server.signal('SIGHUP')
    await server.logged('zone_serial_unchanged')
    const more = `added 300 IN A 192.0.2.99\nmore 300 IN A 192.0.2.98\n`
    writeFileSync(file, `${text.replace(String(serial), String(serial + 1))}\n${more}`)
    server.signal('SIGHUP')
    await eventually(async () => {
      expect(await serialOf(server.dns, 'example.test')).toBe(serial + 1)
    })
    const changes = await dig(`IXFR=${serial}`, 'example.test', '-y', KEY)
    expect(recordsIn(changes).filter((line) => /^(?:added|more)\./.test(line))).toEqual([
      'added.example.test. 300 IN A 192.0.2.99',
      'more.example.test. 300 IN A 192.0.2.98',
    ])
  })

  test('metrics count transfers and TSIG failures', async () => {
    const url = `${server.url}/metrics`
    // The transfer thread reports its counters after the client has got the last message.
    for (const pattern of [
      /cairn_dns_transfers_total\{kind="axfr",result="full"\} [1-9]/,
      /cairn_dns_transfers_total\{kind="ixfr",result="full"\} [1-9]/,
      /cairn_dns_transfers_total\{kind="ixfr",result="current"\} 1\n/,
      /cairn_dns_transfers_total\{kind="axfr",result="refused"\} 2\n/,
      /cairn_dns_tsig_failures_total\{error="badsig"\} [1-9]/,
      /cairn_dns_tsig_failures_total\{error="badkey"\} [1-9]/,
      /cairn_dns_transfers_running 0\n/,
    ]) {
      await expect.poll(async () => (await sendRequest(url)).text()).toMatch(pattern)
    }
  })
})

test('invalid keys are reported with their location, and secrets are never printed', async () => {
  using folders = new DisposableStack()
  const folder = makeDirectory()
  folders.defer(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'keys'), `good ${KEY_SECRET}\nbad se/cret\ngood ${KEY_SECRET}\n`)
  const flags = ['--dns.tsig-keys-file=keys', '--dns.secondaries=127.0.0.1 other']
  const { code, stderr } = await runCairn(flags, { folder })
  expect(code).toBe(78)
  expect(stderr.trim().split('\n')).toEqual([
    'keys:2:1 expected a key name and a base64 secret',
    'keys:3:1 the key "good." appears twice',
    'dns.secondaries "127.0.0.1 other": the key "other." does not exist',
  ])
  const env = { CAIRN_DNS_TSIG_KEYS: `xfr=${KEY_SECRET}` }
  const printed = await runCairn(['settings'], { env })
  expect(printed.stdout).toContain('# dns.tsig_keys = "********"')
  expect(printed.stdout).not.toContain(KEY_SECRET)
  const absent = await runCairn(['--dns.tsig-keys-file=none'], { folder })
  expect([absent.code, absent.stderr]).toEqual([75, 'none no such file (dns.tsig_keys_file)\n'])
})
