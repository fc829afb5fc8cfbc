import type { IncomingHttpHeaders } from 'node:http'
import type { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { parseContextPath, resolveContextPath } from '../../../src/adapters/http/context-path.ts'
import { ReverseProxies } from '../../../src/adapters/proxy/reverse-proxies.ts'

const PROXIES = new ReverseProxies(['10.0.0.0/24'], '')

function request(headers: IncomingHttpHeaders, remoteAddress: string = '10.0.0.1') {
  return { headers, socket: { remoteAddress } as Socket }
}

test.each([
  ['x-forwarded-for', '192.0.2.7', '192.0.2.7'],
  ['x-forwarded-for', '192.0.2.7:51234', '192.0.2.7'],
  ['x-forwarded-for', '192.0.2.1,192.0.2.7:1, 10.0.0.2:80', '192.0.2.7'],
  ['x-forwarded-for', '[2001:DB8::7]:51234', '2001:db8::7'],
  ['x-forwarded-for', '[2001:db8::7]', '2001:db8::7'],
  ['x-forwarded-for', '2001:db8::7:51234', '2001:db8::7'],
  ['x-forwarded-for', 'fe80::7%eth0', 'fe80::7'],
  ['x-forwarded-for', '::ffff:c000:207', '192.0.2.7'],
  ['x-forwarded-for', '10.0.0.3, 10.0.0.2', '10.0.0.3'],
  ['x-forwarded-for', '192.0.2.1, unknown, 10.0.0.2', '10.0.0.2'],
  ['x-forwarded-for', '<b>', '10.0.0.1'],
  ['forwarded', 'for=192.0.2.1, proto=https;For="[2001:db8::7]:4711";by=_a', '2001:db8::7'],
  ['forwarded', 'for=192.0.2.1;a=", for="192.0.2.7:_port"', '192.0.2.7'],
  ['forwarded', 'host="a;for=192.0.2.1;";for=192.0.2.7', '10.0.0.1'],
  ['forwarded', 'for=_hidden', '10.0.0.1'],
  ['x-real-ip', '192.0.2.7', '192.0.2.7'],
])('%s: %s identifies %s, but only from a listed proxy', (name, value, address) => {
  expect(PROXIES.clientAddress(request({ [name]: value }))).toBe(address)
  expect(PROXIES.clientAddress(request({ [name]: value }, '10.0.1.1'))).toBe('10.0.1.1')
})

test('X-Forwarded-For takes precedence unless another header is configured', () => {
  const both = request({ 'x-forwarded-for': '192.0.2.1', 'x-real-ip': '192.0.2.2' })
  expect(PROXIES.clientAddress(both)).toBe('192.0.2.1')
  expect(new ReverseProxies(['10.0.0.1'], 'X-Real-IP').clientAddress(both)).toBe('192.0.2.2')
  expect(new ReverseProxies(['10.0.0.1'], 'Forwarded').clientAddress(both)).toBe('10.0.0.1')
})

test.each([
  [{ 'x-forwarded-proto': 'HTTPS, http' }, true],
  [{ forwarded: 'for=192.0.2.7;proto=https' }, true],
  [{ 'x-forwarded-proto': 'http' }, false],
  [{}, false],
])('the scheme in %o is trusted only from a listed proxy', (headers, isSecure) => {
  expect(PROXIES.isSecure(request(headers))).toBe(isSecure)
  expect(PROXIES.isSecure(request(headers, '10.0.1.1'))).toBe(false)
})

test.each([
  ['/nacos', '/nacos/cairn/v1/me?a=//b', '/cairn/v1/me?a=//b'],
  ['/nacos', '/nacos/nacos/v1/cs/configs', '/nacos/nacos/v1/cs/configs'],
  ['/nacos', '//nacos//nacos/v1/cs/configs', '//nacos//nacos/v1/cs/configs'],
  ['/', '/nacos/nacos/v1/cs/configs', '/nacos/nacos/v1/cs/configs'],
  ['/a/b', '/a/b/nacos/v3/admin/cs/config', '/nacos/v3/admin/cs/config'],
  ['/nacos', '/nacos/login', '/login'],
  ['/nacos', '/nacos/', '/nacos/'],
  ['/nacos', '/v1/ns/instance', '/v1/ns/instance'],
  ['/', '//v1/ns/instance?a', '/nacos/v1/ns/instance?a'],
  ['/', '/serverlist', '/nacos/serverlist'],
  ['/', '/', '/'],
  ['/', '/metrics', '/metrics'],
  ['/a/b', '/a/b/v1/ns/instance', '/nacos/v1/ns/instance'],
  ['/a/b', '/a/b/assets/main.js', '/assets/main.js'],
  ['/a/b', '/a/bc/v1/ns/instance', '/a/bc/v1/ns/instance'],
  ['/a/b', '/nacos/v1/ns/instance', '/nacos/v1/ns/instance'],
])('with the context path %s, %s is routed as %s', (contextPath, url, expected) => {
  expect(resolveContextPath(url, contextPath)).toBe(expected)
})

test.each([
  ['', '/'],
  ['registry/', '/registry'],
  ['/nacos/', '/nacos'],
  ['/cairn', undefined],
  ['/nacos/v1', undefined],
  ['/..', undefined],
  ['/a?b', undefined],
])('the context path "%s" is read as %s', (text, expected) => {
  expect(parseContextPath(text)).toBe(expected)
})
