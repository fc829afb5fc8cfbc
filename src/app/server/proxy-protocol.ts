import {
  ProxyProtocolReader,
  type ProxyProtocolOptions,
} from '../../adapters/proxy/proxy-protocol.ts'
import type { Settings } from '../settings/settings.ts'

/** Creates the PROXY protocol reader for a port. Returns undefined if the port lists no proxy. */
export function createProxyProtocolReader(
  section: 'http' | 'grpc',
  settings: Settings,
  deps: Pick<ProxyProtocolOptions, 'clock' | 'telemetry'>,
): ProxyProtocolReader | undefined {
  const { proxyProtocolFrom, connectionsMax } = settings[section]
  if (proxyProtocolFrom.length === 0) return undefined
  return new ProxyProtocolReader({
    ...deps,
    setting: `${section}.proxy_protocol_from`,
    networks: proxyProtocolFrom.map(({ text }) => text),
    pendingMax: connectionsMax,
  })
}
