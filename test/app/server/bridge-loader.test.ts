import { expect, test, vi } from 'vitest'
import { createBridgeLoader } from '../../../src/app/server/bridge-loader.ts'
import type { BridgeSettings } from '../../../src/app/settings/sections/bridge.ts'
import type { Bridges } from '../../../src/engine/bridge/bridges.ts'
import type { Telemetry } from '../../../src/engine/ports.ts'

test('a bridge stays off if its code is no longer installed, and the reload succeeds', async () => {
  const event = vi.fn<Telemetry['event']>()
  const retain = vi.fn<Bridges['retain']>()
  const bridges = { retain } as Partial<Bridges> as Bridges
  const reload = createBridgeLoader(bridges, { event }, () => Promise.reject(new Error('ENOENT')))
  await reload({ bridge: [{ name: 'old' } as BridgeSettings] })
  const message = 'cannot load the bridge code; restart the server: ENOENT'
  expect(event.mock.calls).toEqual([['error', 'bridge_off', { bridge: 'old', message }]])
  await reload({ bridge: [] })
  expect(retain).toHaveBeenCalledExactlyOnceWith(new Set())
})
