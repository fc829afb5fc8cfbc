import { expect, test } from 'vitest'
import { HttpFixture } from './fixture.ts'

const WRITE = 'POST /nacos/v1/ns/instance?serviceName=x&ip=1.1.1.1&port=80'
const DRAIN = 'POST /cairn/v1/instance/drain?serviceName=x&ip=1.1.1.1&port=80'
const READ = 'GET /nacos/v1/ns/instance/list?serviceName=x'

test.each([
  ['a cross-origin form', { origin: 'http://evil.test', host: 'cairn.test:8848' }],
  ['a page in a sandbox', { origin: 'null', host: 'cairn.test:8848' }],
  ['another port', { origin: 'http://cairn.test:3000', host: 'cairn.test:8848' }],
  ['a cross-site fetch', { 'sec-fetch-site': 'cross-site' }],
  [
    'a cross-site page that claims to be the console',
    { 'sec-fetch-site': 'cross-site', 'cairn-console': '1' },
  ],
  ['a same-site page', { 'sec-fetch-site': 'same-site', origin: 'http://b.test', host: 'a.test' }],
])('%s may read, and not write', async (_name, headers) => {
  await using fixture = new HttpFixture()
  for (const request of [WRITE, DRAIN]) {
    const { status, text } = await fixture.request(request, undefined, headers)
    expect([status, text]).toEqual([403, 'cross-origin write requests are not allowed\n'])
  }
  expect((await fixture.request(READ, undefined, headers)).status).toBe(200)
  expect(await fixture.hosts('serviceName=x')).toBe('')
})

test.each([
  ['a Nacos client', { host: 'any.name:8848' }],
  ['a same-origin page', { origin: 'http://cairn.test:8848', host: 'cairn.test:8848' }],
  [
    'a same-origin page behind a proxy',
    { origin: 'https://cairn.test', host: '10.0.0.7:8848', 'sec-fetch-site': 'same-origin' },
  ],
  [
    'the console over plain HTTP behind a proxy that changes the host',
    { origin: 'http://tools.test', host: '10.0.0.7:8848', 'cairn-console': '1' },
  ],
])('%s may write', async (_name, headers) => {
  await using fixture = new HttpFixture()
  expect((await fixture.request(WRITE, undefined, headers)).status).toBe(200)
})

test.each([
  ['localhost:8848', 200],
  ['LOCALHOST', 200],
  ['cairn.localhost', 200],
  ['127.0.0.1:8848', 200],
  ['10.0.0.7', 200],
  ['[::1]:8848', 200],
  ['vm1:8848', 200],
  ['VM1.', 200],
  ['evil.test:8848', 421],
  ['127.0.0.1.evil.test', 421],
  ['notlocalhost', 421],
])('with host checking, %s gets status %d', async (host, status) => {
  await using fixture = new HttpFixture({ hosts: new Set(['vm1']) })
  expect((await fixture.request(READ, undefined, { host })).status).toBe(status)
  expect((await fixture.request(WRITE, undefined, { host })).status).toBe(status)
})
