import { decode, encode, RECURSION_AVAILABLE, RECURSION_DESIRED, type OptAnswer } from 'dns-packet'
import { execFile, spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect as connectHttp2, constants } from 'node:http2'
import { request as requestHttps } from 'node:https'
import { connect as connectTcp } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { hasOpenssl, makeCertificate, tlsFlags } from '../../support/certificate.ts'
import {
  framed,
  handshake,
  portIn,
  question,
  send,
  type Http2Response,
} from '../../support/dot-doh-client.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const ZONE = `$TTL 60
@ SOA ns hostmaster 1 3600 600 86400 30
@ NS ns
ns A 192.0.2.1
www 77 A 192.0.2.2
www 99 A 192.0.2.3
`
const run = promisify(execFile)

function has(program: string): boolean {
  return spawnSync(program, ['-V']).error === undefined
}

const SKIP_NOTE = '(skipped without openssl)'

describe.skipIf(!hasOpenssl)(`DNS over TLS and HTTPS ${SKIP_NOTE}`, () => {
  const folder = makeDirectory()
  let server: TestServer
  let dot = 0
  let doh = 0
  let ca = ''

  beforeAll(async () => {
    mkdirSync(join(folder, 'zones'))
    writeFileSync(join(folder, 'zones', 'example.test.zone'), ZONE)
    const files = makeCertificate(folder)
    ca = files.cert
    const flags = [...tlsFlags(files), '--listen=127.0.0.1', '--dns.workers=2']
    server = await TestServer.start({ flags }, folder)
    dot = portIn(server.banner, 'tls')
    doh = portIn(server.banner, 'https')
  })

  afterAll(async () => {
    await server[Symbol.asyncDispose]()
  })

  test.skipIf(!has('kdig'))('kdig +tls, certificate checked, padded', async () => {
    const tls = ['+tls-ca=' + ca, '+tls-hostname=localhost']
    const output = await dig('kdig', dot, [...tls, '+padding', 'www.example.test'])
    expect(output).toContain('TLS session (TLS1.3)')
    expect(output).toContain('192.0.2.2')
    expect(output).toMatch(/PADDING: \d+ B/)
    expect(output).toContain('Received 468 B')
  })

  test.skipIf(!has('kdig'))('kdig +tls without padding gets none', async () => {
    const output = await dig('kdig', dot, ['+tls', '+nopadding', 'www.example.test'])
    expect(output).not.toContain('PADDING')
    expect(output).toContain('192.0.2.2')
  })

  test.skipIf(!has('kdig'))('kdig +https by POST and by GET', async () => {
    const tls = ['+https=/dns-query', '+tls-ca=' + ca, '+tls-hostname=localhost']
    const posted = await dig('kdig', doh, [...tls, 'www.example.test'])
    expect(posted).toContain('HTTP/2-POST')
    expect(posted).toContain('192.0.2.2')
    const got = await dig('kdig', doh, [...tls, '+https-get', 'www.example.test'])
    expect(got).toContain('HTTP/2-GET')
    expect(got).toContain('192.0.2.2')
  })

  test.skipIf(!has('dig'))('dig +tls and dig +https', async () => {
    for (const [port, how] of [
      [dot, '+tls'],
      [doh, '+https'],
    ] as const) {
      const output = await dig('dig', port, [how, 'www.example.test'])
      expect(output).toContain('192.0.2.2')
      expect(output).toMatch(/COOKIE: [0-9a-f]{48} \(good\)/)
    }
  })

  test.skipIf(!has('curl'))('curl over HTTP/2 and HTTP/1.1', async () => {
    const dns = question('www.example.test').toString('base64url')
    const url = `https://localhost:${doh}/dns-query?dns=${dns}`
    for (const [version, line] of [
      ['--http2', 'HTTP/2 200'],
      ['--http1.1', 'HTTP/1.1 200 OK'],
    ] as const) {
      const { stdout } = await run('curl', ['-sS', version, '--cacert', ca, '-D', '-', url])
      expect(stdout).toContain(line)
      expect(stdout).toContain('content-type: application/dns-message')
      // The smaller TTL of the two records.
      expect(stdout).toContain('cache-control: max-age=77')
    }
  })

  test.each([
    ['www.example.test', 200, '77'],
    ['nope.example.test', 200, '30'],
    ['other.invalid', 200, '0'],
  ])('%s is cacheable for its TTL', async (name, status, seconds) => {
    const answer = await requestDoh(`/dns-query?dns=${question(name).toString('base64url')}`)
    expect(answer.status).toBe(status)
    expect(answer.headers['cache-control']).toBe(`max-age=${seconds}`)
  })

  const TYPE = { 'content-type': 'application/dns-message' }
  test.each([
    ['another path', { path: '/' }, 404],
    ['no message', {}, 400],
    ['padded base64', { path: '/dns-query?dns=AAA%3D' }, 400],
    ['an invalid message', { path: '/dns-query?dns=AAAA' }, 400],
    ['another method', { method: 'PUT', headers: TYPE, body: 'x' }, 405],
    ['another type', { method: 'POST', headers: { 'content-type': 'text/plain' }, body: 'x' }, 415],
    ['no type', { method: 'POST', body: 'x' }, 415],
    ['too long', { method: 'POST', headers: TYPE, body: 'x'.repeat(4_097) }, 413],
    ['junk', { method: 'POST', headers: TYPE, body: 'x' }, 400],
  ])('%s is refused', async (_, how: RequestParts, status) => {
    expect((await requestDoh('/dns-query', how)).status).toBe(status)
    const { path = '/dns-query', method = 'GET', headers = {}, body = '' } = how
    const outgoing = { ':path': path, ':method': method, ...headers }
    expect((await requestHttp2(doh, outgoing, Buffer.from(body))).status).toBe(status)
  })

  test('accepts a message of the maximum length', async () => {
    const start = question('www.example.test')
    const body = Buffer.concat([start, Buffer.alloc(4_096 - start.length)])
    const { status } = await requestDoh('/dns-query', { method: 'POST', headers: TYPE, body })
    expect(status).toBe(200)
  })

  test('a hundred queries on one HTTP/2 connection', async () => {
    const session = connectHttp2(`https://localhost:${doh}`, { ca: readFileSync(ca) })
    const outgoing = Array.from({ length: 100 }, () =>
      send(
        session,
        { ':path': '/dns-query', ':method': 'POST', ...TYPE },
        question('www.example.test'),
      ),
    )
    for (const { status, body } of await Promise.all(outgoing)) {
      expect(status).toBe(200)
      expect(decode(body).answers).toHaveLength(2)
    }
    session.close()
  })

  test('closes only the connection whose client keeps cancelling requests', async () => {
    const url = `https://127.0.0.1:${doh}`
    const bad = connectHttp2(url, { rejectUnauthorized: false })
    const good = connectHttp2(url, { rejectUnauthorized: false })
    bad.on('error', () => undefined)
    while (!bad.destroyed) {
      const stream = bad.request({ ':path': '/dns-query' })
      stream.on('error', () => undefined)
      stream.close(constants.NGHTTP2_CANCEL)
      await new Promise((done) => void setImmediate(done))
    }
    const post = { ':path': '/dns-query', ':method': 'POST', ...TYPE }
    const answer = await send(good, post, question('www.example.test'))
    good.close()
    expect(answer.status).toBe(200)
  })

  test('requires at least TLS 1.2, and ALPN dot or none', async () => {
    await expect(handshake(dot, { minVersion: 'TLSv1.1', maxVersion: 'TLSv1.1' })).rejects.toThrow()
    await expect(handshake(dot, { ALPNProtocols: ['h2'] })).rejects.toThrow()
    const named = await handshake(dot, { ALPNProtocols: ['dot'] })
    expect(named.alpnProtocol).toBe('dot')
    named.destroy()
    const nameless = await handshake(dot, { maxVersion: 'TLSv1.2' })
    expect(nameless.getProtocol()).toBe('TLSv1.2')
    nameless.destroy()
  })

  test('a session can be resumed on any worker', async () => {
    const first = await handshake(dot, { maxVersion: 'TLSv1.2' })
    const session = first.getSession()
    first.destroy()
    for (let i = 0; i < 8; i++) {
      const again = await handshake(dot, { maxVersion: 'TLSv1.2', session })
      expect(again.isSessionReused()).toBe(true)
      again.destroy()
    }
  })

  test('three queries in one write are all answered despite a half-close', async () => {
    const socket = await handshake(dot)
    const outgoing = framed(question('www.example.test'))
    socket.end(Buffer.concat([outgoing, outgoing, outgoing]))
    const chunks: Buffer[] = []
    for await (const chunk of socket) chunks.push(chunk as Buffer)
    const all = Buffer.concat(chunks)
    const length = all.readUInt16BE(0) + 2
    expect(all.length).toBe(3 * length)
    expect(decode(all.subarray(2, length)).answers).toHaveLength(2)
  })

  test('a client that disconnects during the handshake frees its slot', async () => {
    for (const port of [dot, doh]) {
      // The client completes the handshake before the server does.
      for (let i = 0; i < 20; i++) (await handshake(port)).destroy()
      const halves = Array.from({ length: 10 }, () => connectTcp(port, '127.0.0.1'))
      await Promise.all(halves.map((socket) => once(socket, 'connect')))
      for (const socket of halves) socket.on('error', () => undefined).end('half a hello')
    }
    await eventually(async () => {
      const metrics = await (await sendRequest(`${server.url}/metrics`)).text()
      expect(metrics).toMatch(/cairn_dns_tcp_connections\{proto="dot"\} 0/)
      expect(metrics).toMatch(/cairn_dns_tcp_connections\{proto="doh"\} 0/)
    })
  })

  test('limits the connections per client, including handshakes', async () => {
    const sockets = Array.from({ length: 120 }, () =>
      connectTcp(dot, '127.0.0.1').on('error', () => undefined),
    )
    await eventually(() => {
      const cut = sockets.filter((socket) => socket.closed || socket.readableEnded)
      // The limit is 50 per worker and address, and the kernel spreads connections over two
      // workers.
      expect(cut.length).toBeGreaterThanOrEqual(20)
    })
    for (const socket of sockets) socket.destroy()
    await eventually(async () => {
      const metrics = await (await sendRequest(`${server.url}/metrics`)).text()
      expect(metrics).toMatch(/cairn_dns_tcp_refused_total\{proto="dot"\} [1-9]/)
    })
    await eventually(async () => {
      const again = await handshake(dot)
      again.destroy()
    })
  })

  test('responses are counted by transport', async () => {
    const metrics = await (await sendRequest(`${server.url}/metrics`)).text()
    for (const proto of ['dot', 'doh']) {
      expect(metrics).toMatch(
        new RegExp(
          `cairn_dns_responses_total\\{proto="${proto}",type="A",rcode="NOERROR"\\} [1-9]`,
        ),
      )
    }
  })

  test('SIGHUP loads a new certificate, and ignores an invalid one', async () => {
    expect(await organizationAt(dot)).toBe('first')
    const kept = await handshake(dot)
    makeCertificate(folder, 'second')
    server.signal('SIGHUP')
    await server.logged('tls_certificate_changed')
    await eventually(async () => {
      expect(await organizationAt(dot)).toBe('second')
      expect(await organizationAt(doh)).toBe('second')
    })
    // Existing connections are still served.
    kept.write(framed(question('www.example.test')))
    const [answer] = (await once(kept, 'data')) as [Buffer]
    expect(decode(answer.subarray(2)).answers).toHaveLength(2)
    kept.destroy()
    writeFileSync(ca, 'no certificate')
    server.signal('SIGHUP')
    await server.logged('tls_certificate_refused')
    expect(await organizationAt(dot)).toBe('second')
    makeCertificate(folder, 'third')
    // No signal is needed, because the files are polled every five seconds.
    await eventually(async () => expect(await organizationAt(doh)).toBe('third'))
  })

  async function requestDoh(usual: string, how: RequestParts = {}): Promise<HttpAnswer> {
    const { path = usual, method = 'GET', headers = {}, body = '' } = how
    const done = Promise.withResolvers<HttpAnswer>()
    const outgoing = requestHttps(
      { host: 'localhost', port: doh, path, method, headers, ca: readFileSync(ca) },
      (response) => {
        response.resume()
        response.once('end', () => {
          done.resolve({ status: response.statusCode ?? 0, headers: response.headers })
        })
      },
    )
    outgoing.once('error', done.reject)
    outgoing.end(body)
    return await done.promise
  }
})

test.skipIf(!hasOpenssl).each([
  ['a listed proxy', '127.0.0.1', 'REFUSED'],
  ['anybody else', '127.0.0.9', 'NOERROR'],
])(`DoH from %s that names an outside client ${SKIP_NOTE}`, async (_, proxy, expected) => {
  const folder = makeDirectory()
  const flags = [
    ...tlsFlags(makeCertificate(folder)),
    '--listen=127.0.0.1',
    `--http.proxies=${proxy}`,
  ]
  await using server = await TestServer.start({ flags }, folder)
  const instance = 'serviceName=web&ip=10.0.0.7&port=80'
  await sendRequest(`${server.url}/nacos/v1/ns/instance?${instance}`, { method: 'POST' })
  const rcodeFor = async (client: string): Promise<unknown> => {
    const type = { 'content-type': 'application/dns-message' }
    const headers = { ':method': 'POST', ':path': '/dns-query', 'x-forwarded-for': client, ...type }
    const { body } = await requestHttp2(
      portIn(server.banner, 'https'),
      headers,
      question('web.nacos'),
    )
    return (decode(body) as { rcode?: string }).rcode
  }
  await eventually(async () => expect(await rcodeFor('10.1.1.1')).toBe('NOERROR'))
  expect(await rcodeFor('10.1.1.1, 8.8.8.8')).toBe(expected)
})

test.skipIf(!hasOpenssl)(`a DoH client that no proxy names is public ${SKIP_NOTE}`, async () => {
  const folder = makeDirectory()
  await using upstream = createSocket('udp4').bind(0, '127.0.0.1')
  await once(upstream, 'listening')
  upstream.on('message', (query, { port, address }) => {
    const response = encode({ ...decode(query), type: 'response', flags: RECURSION_AVAILABLE })
    upstream.send(response, port, address)
  })
  const views =
    '[dns.namespace_networks]\ninner = ["127.0.0.0/8", "10.0.0.0/8"]\nopen = ["0.0.0.0/0"]\n'
  writeFileSync(join(folder, 'cairn.toml'), views)
  const flags = [
    ...tlsFlags(makeCertificate(folder)),
    '--config=cairn.toml',
    '--listen=127.0.0.1',
    '--http.proxies=127.0.0.1,10.0.0.80',
    `--dns.forward=127.0.0.1:${upstream.address().port}`,
  ]
  await using server = await TestServer.start({ flags }, folder)
  for (const namespace of ['public', 'inner', 'open']) {
    const instance = `serviceName=web&ip=10.0.0.7&port=80&namespaceId=${namespace}`
    await sendRequest(`${server.url}/nacos/v1/ns/instance?${instance}`, { method: 'POST' })
  }
  const ask = async (name: string, client?: string): Promise<Buffer> => {
    const headers = {
      ':method': 'POST',
      ':path': '/dns-query',
      'content-type': 'application/dns-message',
      ...(client !== undefined && { 'x-forwarded-for': client }),
    }
    const { questions } = decode(question(name))
    const additionals = [{ type: 'OPT', name: '.' } as OptAnswer]
    const query = encode({ type: 'query', flags: RECURSION_DESIRED, questions, additionals })
    return (await requestHttp2(portIn(server.banner, 'https'), headers, query)).body
  }
  const names = ['web.nacos', 'web.default.inner.nacos', 'web.default.open.nacos', 'example.org']
  const rcodesFor = async (client?: string): Promise<unknown> => {
    const responses = await Promise.all(names.map((name) => ask(name, client)))
    return responses.map((response) => (decode(response) as { rcode?: string }).rcode)
  }
  await eventually(async () =>
    expect(await rcodesFor('10.1.1.1')).toEqual(['NOERROR', 'NOERROR', 'NOERROR', 'NOERROR']),
  )
  for (const client of ['203.0.113.9', undefined, 'unknown', '10.0.0.80'])
    expect(await rcodesFor(client), client).toEqual(['REFUSED', 'REFUSED', 'NOERROR', 'REFUSED'])
  expect(String(await ask('web.nacos'))).toContain('did not name its client')
  expect(String(await ask('web.nacos', '203.0.113.9'))).not.toContain('did not name its client')
})

test.skipIf(!hasOpenssl)(`an invalid certificate prevents startup ${SKIP_NOTE}`, async () => {
  const folder = makeDirectory()
  try {
    const files = makeCertificate(folder)
    writeFileSync(files.cert, 'no certificate')
    const { code, stderr } = await runCairn([...tlsFlags(files), '--http.port=0', '--dns.port=0'])
    expect(code).toBe(78)
    expect(stderr).toMatch(/^cairn: dns\.tls_cert .* has no PEM certificate; .*\n$/m)
  } finally {
    rmSync(folder, { recursive: true })
  }
})

interface RequestParts {
  readonly path?: string
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Buffer
}

interface HttpAnswer {
  readonly status: number
  readonly headers: NodeJS.Dict<string | string[]>
}

async function dig(program: string, port: number, args: readonly string[]): Promise<string> {
  const { stdout } = await run(program, ['@127.0.0.1', '-p', String(port), ...args])
  return stdout
}

async function organizationAt(port: number): Promise<string> {
  const socket = await handshake(port)
  const { O: organization } = socket.getPeerCertificate().subject
  socket.destroy()
  return String(organization)
}

async function requestHttp2(
  port: number,
  headers: Readonly<Record<string, string>>,
  body: Buffer,
): Promise<Http2Response> {
  const session = connectHttp2(`https://localhost:${port}`, { rejectUnauthorized: false })
  session.on('error', () => undefined)
  try {
    return await send(session, headers, body)
  } finally {
    session.close()
  }
}
