import type { BridgeName } from '../../core/registry/ids.ts'
import type { Bridges } from '../../engine/bridge/bridges.ts'
import type { RemoteRegistry, Telemetry } from '../../engine/ports.ts'
import { readBridgeFiles, type BridgeFiles } from './bridge-credentials.ts'
import { NacosRegistry, unavailableRegistry } from '../remote/nacos-registry.ts'
import { LastGoodFiles } from '../settings/secret-file.ts'
import type { BridgeSettings } from '../settings/sections/bridge.ts'
import type { Settings } from '../settings/settings.ts'

/**
 * Starts and stops bridges (links that exchange services with a remote registry) to match the
 * `[bridge.NAME]` sections of the settings.
 */
export class BridgeSubsystem {
  readonly #bridges: Bridges
  /**
   * The serialized settings and credentials that each bridge was opened with, for change detection.
   */
  readonly #opened = new Map<BridgeName, string>()

  readonly #telemetry: Pick<Telemetry, 'event'>
  readonly #files: LastGoodFiles

  constructor(bridges: Bridges, telemetry: Pick<Telemetry, 'event'>) {
    this.#bridges = bridges
    this.#telemetry = telemetry
    this.#files = new LastGoodFiles(telemetry)
  }

  /** Opens, reopens and closes bridges to match the settings. Unchanged bridges keep running. */
  reload({ bridge }: Pick<Settings, 'bridge'>): void {
    for (const section of bridge) {
      const files = readBridgeFiles(section, this.#files)
      const { fault: message } = files
      if (message !== undefined) {
        this.#telemetry.event('error', 'bridge_off', { bridge: section.name, message })
      }
      const fingerprint = JSON.stringify([section, files])
      if (this.#opened.get(section.name) === fingerprint) continue
      this.#opened.set(section.name, fingerprint)
      this.#bridges.open(() => registryOf(section, files), section)
    }
    const names = new Set(bridge.map(({ name }) => name))
    for (const name of this.#opened.keys()) if (!names.has(name)) this.#opened.delete(name)
    this.#files.retain('bridge', bridge)
    this.#bridges.retain(names)
  }
}

function registryOf(section: BridgeSettings, files: BridgeFiles): RemoteRegistry {
  const { url, username, grpcPort, grpcTls } = section
  const { password, ca, fault: error } = files
  return error === undefined
    ? new NacosRegistry({ url, username, password, ca, grpcPort, grpcTls })
    : unavailableRegistry(error)
}
