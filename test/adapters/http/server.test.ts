import { expect, test } from 'vitest'
import { CairnError, ERROR_CODES, InvariantError } from '../../../src/kernel/errors.ts'
import { HTTP_STATUS_BY_CODE } from '../../../src/adapters/http/errors.ts'
import { DEFAULT_HTTP_LIMITS } from '../../../src/adapters/http/dependencies.ts'
import { HttpFixture } from './fixture.ts'

const NS = '/nacos/v1/ns'

test.each([
  [`GET ${NS}/instances`, 'GET', `${NS}/instances`],
  [`PUT ${NS}/instance/list?a=b`, 'PUT', `${NS}/instance/list`],
  [`POST //nacos//v1/ns/foo?x`, 'POST', `${NS}/foo`],
])('%s is no such API: 501', async (request, method, path) => {
  await using fixture = new HttpFixture()
  const { status, text } = await fixture.request(request)
  expect(status).toBe(501)
  expect(JSON.parse(text)).toEqual({
    timestamp: '2026-11-20T00:00:00.000+0000',
    status: 501,
    error: 'Not Implemented',
    message: `no such api:${method}:${path}`,
    path,
  })
})

test.each(['GET /none', 'POST /nacos/v3/auth/none', 'GET /nacos/V1/ns'])(
  '%s is unknown: 404',
  async (request) => {
    await using fixture = new HttpFixture()
    const { status, text, headers } = await fixture.request(request)
    expect(status).toBe(404)
    expect(headers['content-type']).toBe('application/json;charset=UTF-8')
    expect(JSON.parse(text)).toMatchObject({ status: 404, error: 'Not Found' })
  },
)

test.each([
  '//nacos/v1/ns/instance/list?serviceName=x',
  '/nacos//v1/ns///instance/list?serviceName=x',
  '/nacos/v1/ns/instance/list/?serviceName=x',
])('%s is tolerated', async (url) => {
  await using fixture = new HttpFixture()
  expect((await fixture.request(`GET ${url}`)).status).toBe(200)
})

test('a malformed path is rejected with a clear message', async () => {
  await using fixture = new HttpFixture()
  const { status, text } = await fixture.request('GET /nacos/%zz')
  expect(status).toBe(400)
  expect(JSON.parse(text)).toMatchObject({ status: 400, message: 'the path is not a valid URL' })
})

test('HEAD is answered like GET, without a body', async () => {
  await using fixture = new HttpFixture()
  const { status, text, headers } = await fixture.request(`HEAD ${NS}/instance/list?serviceName=x`)
  expect([status, text]).toEqual([200, ''])
  expect(Number(headers['content-length'])).toBeGreaterThan(100)
})

test('responses are neither compressed nor CORS-enabled', async () => {
  await using fixture = new HttpFixture()
  const { headers } = await fixture.request(`GET ${NS}/operator/switches`, undefined, {
    'accept-encoding': 'gzip,deflate,sdch',
    origin: 'http://example.test',
  })
  expect(headers).not.toHaveProperty('content-encoding')
  expect(headers).not.toHaveProperty('access-control-allow-origin')
  expect(headers['x-content-type-options']).toBe('nosniff')
})

test('every error code maps to its HTTP status', async () => {
  for (const code of ERROR_CODES) {
    await using fixture = new HttpFixture({
      counts: () => {
        throw new CairnError(code, `refused: ${code}`, { cause: new Error('/opt/secret') })
      },
    })
    const { status, text } = await fixture.request(`GET ${NS}/operator/metrics`)
    // A permission error uses the Nacos JSON format.
    const body: unknown = code === 'permission_denied' ? JSON.parse(text) : { message: text }
    expect(status).toBe(HTTP_STATUS_BY_CODE[code])
    expect(body).toMatchObject({ message: `refused: ${code}` })
    expect(text).not.toContain('secret')
    expect(fixture.faults).toEqual([])
  }
})

test.each([new InvariantError('one is two'), new TypeError('x is not a function')])(
  'an internal error is reported to the fault handler, not to the client: %s',
  async (error) => {
    await using fixture = new HttpFixture({
      counts: () => {
        throw error
      },
    })
    const { status, text } = await fixture.request(`GET ${NS}/operator/metrics`)
    expect([status, text]).toEqual([500, 'caused: internal error;'])
    expect(fixture.faults).toEqual([error])
  },
)

test('a metrics failure is an internal error', async () => {
  await using fixture = new HttpFixture({ metrics: () => Promise.reject(new Error('broken')) })
  expect((await fixture.request('GET /metrics')).status).toBe(500)
  expect(fixture.faults).toHaveLength(1)
})

test('responses are recorded by route, never by URL', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`GET //nacos/v1/ns/instance/list/?serviceName=secret&accessToken=secret`)
  await fixture.request(`PUT ${NS}/instance/beat`, 'serviceName=secret')
  await fixture.request('GET /secret')
  await fixture.request(`GET ${NS}/secret`)
  await fixture.request(`HEAD /livez`)
  expect(fixture.observed).toEqual([
    'GET /nacos/v1/ns/instance/list 200 true',
    'PUT /nacos/v1/ns/instance/beat 400 true',
    'GET unmatched 404 true',
    'GET unmatched 501 true',
    'HEAD /livez 200 true',
  ])
})

test('/livez and /readyz respond briefly, or with reasons if verbose', async () => {
  await using fixture = new HttpFixture()
  expect(await fixture.text('GET /livez')).toBe('ok')
  expect(await fixture.text('GET /readyz')).toBe('ok')
  expect(await fixture.text('GET /nacos/actuator/health')).toBe('{"status":"UP"}')
  fixture.reasons = ['zones are being read', 'draining']
  expect(await fixture.text('GET /readyz?verbose')).toBe(
    '503 [-] zones are being read\n[-] draining\nnot ready',
  )
  expect(await fixture.text('GET /nacos/actuator/health')).toBe('503 {"status":"OUT_OF_SERVICE"}')
  expect(await fixture.text('GET /livez')).toBe('ok')
  fixture.isLive = false
  expect(await fixture.text('GET /livez')).toBe('503 not live')
})

test('/metrics serves the telemetry output', async () => {
  await using fixture = new HttpFixture()
  const { text, headers } = await fixture.request('GET /metrics')
  expect(text).toBe('cairn_up 1\n')
  expect(headers['content-type']).toBe('text/plain; version=0.0.4')
})

test('/nacos/serverlist lists all members that are not down, without a final newline', async () => {
  await using fixture = new HttpFixture()
  expect(await fixture.text('GET /nacos/serverlist')).toBe('10.0.0.1:8848\r\n10.0.0.2:8848')
})

test('a body over the limit is rejected with a clear message', async () => {
  await using fixture = new HttpFixture({ limits: { ...DEFAULT_HTTP_LIMITS, bodyBytesMax: 1_000 } })
  const { status, text } = await fixture.request(`POST ${NS}/instance`, 'x'.repeat(1_001))
  expect([status, text]).toEqual([413, 'the request body exceeds 1000 bytes (http.body_max)'])
  expect((await fixture.request(`POST ${NS}/instance`, 'x'.repeat(1_000))).status).toBe(400)
  expect(fixture.faults).toEqual([])
})

test('the form limit fits maximal metadata in any encoding, and not a byte more', async () => {
  await using fixture = new HttpFixture()
  const value = '%5Cu0041'.repeat(8_192 - 1)
  const form = `serviceName=x&ip=1.1.1.1&port=80&metadata={"a":"${value}"}&junk=`
  const fill = (bytes: number): string => form + 'x'.repeat(bytes - form.length)
  const max = 16_384 + 8 * 8_192 + 24 * 400
  expect((await fixture.request(`POST ${NS}/instance`, fill(max))).text).toBe('ok')
  expect(await fixture.text(`POST ${NS}/instance`, fill(max + 1))).toBe(
    `413 the request body exceeds ${max} bytes (derived from naming.metadata_bytes_max)`,
  )
})

test('a route without an access rule prevents startup', async () => {
  await using fixture = new HttpFixture()
  const add = (): unknown => fixture.server.get('/past-it', () => 'hello')
  expect(add).toThrow('GET /past-it is not an endpoint')
})
