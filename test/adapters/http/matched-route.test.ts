import { PassThrough } from 'node:stream'
import { fastify } from 'fastify'
import { expect, test } from 'vitest'
import { sendReply, textReply } from '../../../src/adapters/http/messages/send.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { HttpFixture } from './fixture.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'

test('required TLS exempts only health probes, however a path is written', async () => {
  await using fixture = new HttpFixture({ requireTls: true })
  const isRefused = async (url: string) => {
    const { payload } = await fixture.server.inject({ url, remoteAddress: '203.0.113.7' })
    return payload.includes('requires TLS')
  }
  for (const url of ['/metrics', '/%6detrics', '/metrics?/livez', '/livez/x', '/assets/livez']) {
    expect([url, await isRefused(url)]).toEqual([url, true])
  }
  for (const url of ['/livez', '/%6civez', '/nacos/readyz', '/nacos/v1/console/health/liveness']) {
    expect([url, await isRefused(url)]).toEqual([url, false])
  }
})

test('an encoded path is served and counted as its route', async () => {
  await using fixture = new HttpFixture()
  expect(await fixture.text('GET /%6civez')).toBe('ok')
  expect(fixture.observed).toEqual(['GET /livez 200 true'])
})

test('an encoded path decides like its route whether invalid text is allowed', async () => {
  await using fixture = new HttpFixture()
  const form = 'serviceName=x&ip=1.1.1.1&port=80&metadata={"cpu":"%FF"}'
  const beat = await fixture.request('PUT /nacos/v1/ns/instance/%62eat', form)
  const write = await fixture.request('POST /nacos/v1/ns/%69nstance', form)
  expect([beat.status, write.status]).toEqual([200, 400])
})

test('a stream that fails before its first byte gets an error response', async () => {
  const stream = new PassThrough()
  await using fixture = new HttpFixture({
    backup: () => stream.destroy(new CairnError('overloaded', 'no disk')),
  })
  expect(await fixture.text('GET /cairn/v1/backup')).toMatch(/^503 .*no disk/)
})

test('a header that Node rejects does not also fail the error response', async () => {
  await using server = fastify()
  server.get('/', (_request, reply) => {
    expect(() => sendReply(reply, { ...textReply('a'), headers: { key: '\n' } })).toThrow('header')
    sendReply(reply, textReply('failed', 500))
  })
  expect(await server.inject('/')).toMatchObject({ statusCode: 500, payload: 'failed' })
})

test.each([
  [false, 'withoutTls'],
  [true, 'refused'],
])('a plain client of another host is listed (TLS required: %s)', async (requireTls, list) => {
  await using fixture = new HttpFixture({ offersTls: true, requireTls })
  await fixture.server.inject({ url: '/metrics', remoteAddress: '203.0.113.7' })
  await fixture.server.inject({ url: '/livez', remoteAddress: '203.0.113.8' })
  const { plainClients, deniedLog } = fixture.member
  const log = list === 'refused' ? deniedLog : plainClients.served
  const { uses } = await log.list(internalGrant({ action: 'admin' }))
  expect(uses).toMatchObject([{ address: '203.0.113.7', protocol: 'http' }])
})
