import { expect, test } from 'vitest'
import { zoneTableSettings } from '../../../src/app/server/dns/settings.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'

test.each([
  [['127.0.0.1', '::1', '192.0.2.1'], '192.0.2.1'],
  [['127.0.0.1'], '127.0.0.1'],
])('a server that listens on %j publishes %s as its name server', (listen, expected) => {
  const { settings } = resolveSettings(
    { file: undefined, env: {}, flags: [] },
    { name: 'a', cores: 1 },
  )
  const { v4, v6 } = zoneTableSettings({
    ...settings,
    server: { ...settings.server, listen },
  }).nameServers
  expect([...v4, ...v6].map((octets) => octets.join('.'))).toEqual([expected])
})
