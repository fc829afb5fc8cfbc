import { expect, test } from 'vitest'
import { resolveSettings, type Env } from '../../../src/app/settings/read.ts'
import type { Settings } from '../../../src/app/settings/settings.ts'

const MIB = 2 ** 20

function settingsOf(memoryMib: number, env: Env = {}, heapMib = 0.75 * memoryMib): Settings {
  const host = { name: 'a', cores: 2, memoryBytes: memoryMib * MIB, heapBytes: heapMib * MIB }
  const { settings, mistakes } = resolveSettings({ file: undefined, env, flags: [] }, host)
  expect(mistakes).toEqual([])
  return settings
}

test.each([
  [200, 32, 2_500, 50],
  [512, 32, 2_500, 128],
  // A host with 1 GiB, less the kernel's share.
  [960, 64, 5_000, 240],
  [2_048, 128, 10_000, 512],
  [65_536, 256, 10_000, 16_384],
])('%i MiB allow %i MiB of responses, %i connections and a registry of %i MiB', (mib, ...rest) => {
  const { http, naming } = settingsOf(mib)
  expect([http.answersBytesMax / MIB, http.connectionsMax, naming.memoryMax / MIB]).toEqual(rest)
})

test('the largest request fits into the buffers of the smallest host', () => {
  const { http, grpc } = settingsOf(64)
  expect(http.bodiesBytesMax).toBeGreaterThan(http.bodyMaxBytes)
  expect(grpc.arrivingBytesMax).toBeGreaterThan(grpc.messageBytesMax)
})

test('a raised request size raises the default buffer with it', () => {
  const env = { CAIRN_HTTP_BODY_MAX: '64MiB', CAIRN_GRPC_MESSAGE_MAX: '64MiB' }
  const { http, grpc } = settingsOf(512, env)
  expect(http.bodiesBytesMax).toBeGreaterThan(http.bodyMaxBytes)
  expect(grpc.arrivingBytesMax).toBeGreaterThan(grpc.messageBytesMax)
})

test('a per-client limit of DNS connections that a large host accepts is valid on a small one', () => {
  const { dns } = settingsOf(512, { CAIRN_DNS_TCP_CONNECTIONS_PER_CLIENT_MAX: '800' })
  expect([settingsOf(512).dns.tcpConnectionsMax, dns.tcpConnectionsMax]).toEqual([250, 800])
})

test('explicit limits apply whatever the memory is', () => {
  const env = { CAIRN_NAMING_MEMORY_MAX: '1GiB', CAIRN_GRPC_CONNECTIONS_MAX: '30000' }
  const { naming, grpc } = settingsOf(512, env)
  expect([naming.memoryMax / MIB, grpc.connectionsMax]).toEqual([1_024, 30_000])
})

test("server.memory replaces the host's memory", () => {
  expect(settingsOf(65_536, { CAIRN_SERVER_MEMORY: '512MiB' })).toEqual(settingsOf(512))
})

test('the default registry takes at most half of a lowered heap limit', () => {
  expect(settingsOf(8_192, {}, 600).naming.memoryMax).toBe(300 * MIB)
})
