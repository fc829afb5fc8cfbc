import type { Registry } from 'prom-client'
import type { Engine } from '../../../engine/engine.ts'
import { createCollectors } from './collectors.ts'

/** Statistics of instance lists pushed over UDP. */
export interface UdpPushStats {
  /**
   * Number of UDP subscriptions. The total number of subscriptions, which also covers gRPC,
   * includes these.
   */
  readonly size: number
  /** Number of instance lists that could not be pushed, by cause. */
  readonly missed: Readonly<Record<string, number>>
}

export function declarePushMetrics(
  registry: Registry,
  engine: () => Engine | undefined,
  udp: () => UdpPushStats | undefined,
): void {
  const { gauge, counter } = createCollectors(registry, engine)
  counter(
    'cairn_pushes_total',
    'Pushes to clients over gRPC and UDP, by result.',
    ({ deliveries }) => deliveries.counts,
    'result',
  )
  gauge(
    'cairn_subscriptions',
    'Service subscriptions, by transport.',
    ({ subscriptions }) => {
      const size = udp()?.size ?? 0
      return { grpc: subscriptions.size - size, udp: size }
    },
    'way',
  )
  gauge(
    'cairn_releases_waiting',
    'Releases on this member that are waiting for their instances to pass a check.',
    ({ releases }) => releases.waiting,
  )
  gauge(
    'cairn_event_streams',
    'Open event streams, such as live-update connections from the web console.',
    ({ changeStreams }) => changeStreams.size,
  )
  createCollectors(registry, udp).counter(
    'cairn_udp_missed_total',
    'Failed UDP pushes, by cause. The affected clients fall back to polling.',
    ({ missed }) => missed,
    'cause',
  )
}
