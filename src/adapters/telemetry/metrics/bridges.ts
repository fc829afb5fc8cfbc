import type { BridgeStatus } from '../../../engine/bridge/bridge.ts'
import type { MetricCollectors, MetricRow } from './collectors.ts'

/**
 * Declares the metrics of bridges, which synchronize with remote Nacos registries. Each sample is
 * labelled with the bridge's configured name.
 */
export function declareBridgeMetrics({ gauge }: MetricCollectors<readonly BridgeStatus[]>): void {
  gauge(
    'cairn_bridge_cut_seconds',
    'Time for which the remote registry has been fully or partly unreachable, or 0.',
    perBridge(({ unreachableSince }) =>
      unreachableSince === undefined ? 0 : (Date.now() - unreachableSince) / 1_000,
    ),
    'bridge',
  )
  gauge(
    'cairn_bridge_services',
    'Services imported from the remote registry.',
    perBridge(({ services }) => services),
    'bridge',
  )
  gauge(
    'cairn_bridge_instances',
    'Instances imported from the remote registry.',
    perBridge(({ instances }) => instances),
    'bridge',
  )
  gauge(
    'cairn_bridge_given_instances',
    'Instances exported to the remote registry.',
    perBridge(({ exported }) => exported),
    'bridge',
  )
  gauge(
    'cairn_bridge_configs',
    'Configs mirrored from the remote registry.',
    perBridge(({ configs }) => configs),
    'bridge',
  )
  gauge(
    'cairn_bridge_missing_services',
    'Services that the bridge could not fully import or export.',
    perBridge(
      ({ serviceErrors, leftOut }) =>
        new Set(Array.from(serviceErrors(), ({ ref }) => ref)).size + leftOut,
    ),
    'bridge',
  )
  gauge(
    'cairn_bridge_requests_running',
    'Requests to the remote registry that are in flight.',
    perBridge(({ requests }) => requests),
    'bridge',
  )
}

function perBridge(select: (bridge: BridgeStatus) => number) {
  return (bridges: readonly BridgeStatus[]): readonly MetricRow[] => {
    return bridges.map((bridge) => [bridge.name, select(bridge)])
  }
}
