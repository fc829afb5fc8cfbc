// A MySQL or MariaDB replica can have several replication channels, each with a source of its own.
// This file reduces them to the one status by which the other rules judge a replica:
//
// 1. If a channel leads directly to the service's primary, that channel alone counts. The other
//    channels carry other databases, so they can neither hide its fault nor cause one.
// 2. Otherwise, as in a cascade, Cairn cannot tell which channel carries the primary's changes, so
//    all channels must run.

import type { Channel, ProbeResult } from '../health/check.ts'

type ChannelStatus = Pick<ProbeResult, 'isReplicating' | 'isApplying' | 'source' | 'sourceId'>

/** Returns the status of a replica that depends on all of these channels. */
export function combineChannels(channels: readonly Channel[]): ChannelStatus {
  const isReplicating = channels.length > 0 && channels.every(({ isConnected }) => isConnected)
  const appliers = new Set(channels.map(({ isApplying }) => isApplying))
  const hasStopped = !isReplicating || appliers.has(false)
  const only = isReplicating && channels.length === 1 ? channels[0] : undefined
  return {
    isReplicating,
    isApplying: hasStopped || !appliers.has(undefined) ? !hasStopped : undefined,
    source: only?.source,
    sourceId: only?.sourceId,
  }
}

/**
 * Returns a replica's result with the status of its channel to the primary, if it has one.
 * `primaryNames` are the addresses and IDs by which a channel may name the primary.
 */
export function selectChannel(
  { channels = [], ...result }: ProbeResult,
  primaryNames: readonly string[],
): ProbeResult {
  const findBy = (field: 'source' | 'sourceId'): readonly Channel[] =>
    channels.filter((channel) => primaryNames.includes(channel[field] ?? ''))
  // Unrelated MariaDB servers can have the same `server_id`, so an address outranks it.
  const direct = findBy('source').length > 0 ? findBy('source') : findBy('sourceId')
  // A channel that was replaced by another to the same server may still be configured.
  const channel = direct.find(({ isConnected }) => isConnected) ?? direct[0]
  if (channel === undefined) return result
  const replication = { ...result.replication, isConnected: channel.isConnected }
  const { detachedUptimeMs: _, ...whileConnected } = result
  const rest = channel.isConnected ? whileConnected : result
  return { ...rest, ...combineChannels([channel]), replication }
}
