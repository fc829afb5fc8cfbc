import type { Bridges } from '../../engine/bridge/bridges.ts'
import type { Telemetry } from '../../engine/ports.ts'
import { errorMessage } from '../../kernel/errors.ts'
import type { Settings } from '../settings/settings.ts'
import type { BridgeSubsystem } from './bridges.ts'

type BridgeCode = Promise<{ readonly BridgeSubsystem: typeof BridgeSubsystem }>

/**
 * Returns a function that applies the bridge settings. It loads the code with the first bridge. If
 * an upgrade has removed that code from the disk, the bridges stay off until a restart.
 */
export function createBridgeLoader(
  bridges: Bridges,
  telemetry: Pick<Telemetry, 'event'>,
  importCode: () => BridgeCode = () => import('./bridges.ts'),
): (settings: Pick<Settings, 'bridge'>) => Promise<void> {
  let loading: Promise<BridgeSubsystem> | undefined
  return async (settings) => {
    if (loading === undefined && settings.bridge.length === 0) {
      // Removes the instances that former bridges imported.
      bridges.retain(new Set())
      return
    }
    loading ??= importCode().then((code) => new code.BridgeSubsystem(bridges, telemetry))
    const subsystem = await loading.catch((error: unknown) => {
      loading = undefined
      const message = `cannot load the bridge code; restart the server: ${errorMessage(error)}`
      for (const { name } of settings.bridge) {
        telemetry.event('error', 'bridge_off', { bridge: name, message })
      }
      return undefined
    })
    subsystem?.reload(settings)
  }
}
