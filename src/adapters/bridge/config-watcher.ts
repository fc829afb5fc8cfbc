import { RequestTimeout } from '../../client/timeouts.ts'
import type { Reconnector } from '../../client/reconnector.ts'
import { createNegotiator } from '../../client/transport-negotiation.ts'
import type { ConfigConnection, ConfigKey } from '../../client/transport.ts'
import { parseConfigGroup, parseDataId } from '../../core/config/ids.ts'
import type { ConfigMirrorListener, ConfigMirrorSource } from '../../engine/ports.ts'
import type { NacosConnectionDeps } from './nacos-connection.ts'

/** Reports changes to the configs of one remote namespace. Reconnects automatically. */
export class RemoteConfigWatcher implements Pick<
  ConfigMirrorSource,
  'watch' | typeof Symbol.dispose
> {
  readonly #link: Reconnector<ConfigConnection>
  readonly #timeout: RequestTimeout

  constructor(
    { settings, access, runtime, servers, protocols }: NacosConnectionDeps,
    listener: ConfigMirrorListener,
  ) {
    this.#timeout = new RequestTimeout(runtime, settings.timeout)
    const transportDeps = { settings, access, clock: runtime }
    const changed = ({ group, dataId }: ConfigKey): void => {
      listener.changed({ group: parseConfigGroup(group), dataId: parseDataId(dataId) })
    }
    this.#link = servers.createLink<ConfigConnection>({
      open: createNegotiator(
        [protocols.grpc(transportDeps), protocols.http(transportDeps)],
        runtime,
        (...args) => {
          const [transport, server, ends, signal] = args
          return transport.openConfigs(server, { ...ends, onChange: changed }, signal)
        },
      ),
      opened: async () => listener.opened(),
      isNeeded: () => true,
      changed: () => undefined,
    })
  }

  async watch(configs: Parameters<ConfigMirrorSource['watch']>[0]): Promise<void> {
    const connection = await this.#timeout.run((signal) => this.#link.get(signal))
    await this.#timeout.run((signal) => connection.listen(configs, signal))
  }

  [Symbol.dispose](): void {
    this.#link.close()
  }
}
