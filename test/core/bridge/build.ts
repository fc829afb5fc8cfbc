import { parseBridgeName, type BridgeName } from '../../../src/core/registry/ids.ts'
import {
  parseRemoteInstance,
  type RemoteInstance,
  type RawRemoteInstance,
} from '../../../src/core/bridge/remote-instance.ts'

export const OLD: BridgeName = bridge('old')

export function bridge(text: string): BridgeName {
  const name = parseBridgeName(text)
  if (name === undefined) throw new Error(`${text} is not a valid bridge name`)
  return name
}

/**
 * Returns the instance 10.0.0.n:8080 as a remote registry lists it, with the overrides in `other`.
 */
export function remoteInstance(n: number, other: Partial<RawRemoteInstance> = {}): RemoteInstance {
  const usual = { port: 8080, cluster: 'DEFAULT', weight: 1, enabled: true, healthy: true }
  return parseRemoteInstance({ ip: `10.0.0.${n}`, ...usual, metadata: {}, ...other })
}
