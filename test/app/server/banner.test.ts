import { expect, test } from 'vitest'
import { formatBanner, type BannerInfo } from '../../../src/app/server/banner.ts'

const INFO: BannerInfo = {
  version: '0.1.0',
  name: 'vm1',
  mode: 'standalone',
  readyInSeconds: 0.42,
  http: { addresses: ['127.0.0.1', '::1'], port: 8848 },
  dataDir: '/var/lib/cairn',
  settingsFile: '/etc/cairn/cairn.toml',
  grpc: undefined,
  dns: {
    addresses: ['127.0.0.1', '::1'],
    port: 5300,
    zones: ['nacos.'],
    upstreams: ['10.0.0.2:53'],
  },
}

test('without a terminal the banner lists only the listeners and files', () => {
  expect(formatBanner(INFO, false)).toBe(
    `cairn 0.1.0  standalone  ready in 0.4 s
  console   http://127.0.0.1:8848/
  nacos     127.0.0.1:8848 (HTTP)                 spring.cloud.nacos.server-addr=127.0.0.1:8848
  dns       127.0.0.1:5300 udp+tcp                zone nacos.
  forward   10.0.0.2:53
  metrics   http://127.0.0.1:8848/metrics         health http://127.0.0.1:8848/readyz
  data      /var/lib/cairn                        settings /etc/cairn/cairn.toml
`,
  )
})

test('on a terminal the banner suggests commands to try', () => {
  const text = formatBanner(INFO, true)
  expect(text).toContain('ready in 0.4 s')
  expect(text).toContain(
    "try   curl -X POST 'http://127.0.0.1:8848/nacos/v1/ns/instance?serviceName=orders&ip=10.0.0.7&port=8080'\n" +
      '      dig @127.0.0.1 -p 5300 orders.nacos SRV\n',
  )
})

test('gRPC is shown only when it runs', () => {
  expect(formatBanner(INFO, true)).not.toContain('gRPC')
  const grpc = { addresses: ['127.0.0.1'], port: 9848 }
  expect(formatBanner({ ...INFO, grpc }, true)).toContain('127.0.0.1:8848 (HTTP)  :9848 (gRPC)')
})

test('a wildcard address is shown unchanged, and URLs use the host name', () => {
  const http = { addresses: ['0.0.0.0'], port: 80 }
  const dns = { addresses: ['::'], port: 53, zones: ['a.', 'b.', 'c.', 'd.'], upstreams: [] }
  const text = formatBanner({ ...INFO, http, dns }, true)
  expect(text).toContain('nacos     0.0.0.0:80 (HTTP)')
  expect(text).toContain('server-addr=vm1:80')
  expect(text).toContain('health http://vm1:80/readyz')
  expect(text).toContain('dns       [::]:53 udp+tcp')
  expect(text).toContain('zones a. b. c. and 1 more')
  expect(text).toContain('dig @127.0.0.1 orders.a SRV')
})

test('with a certificate the console is shown with https', () => {
  const text = formatBanner({ ...INFO, http: { ...INFO.http, isEncrypted: true } }, false)
  expect(text).toContain('console   https://127.0.0.1:8848/\n')
})
