import { invalid } from '../../kernel/errors.ts'
import {
  parseClusterName,
  parseHost,
  parsePort,
  parseWeight,
  type BridgeName,
  type NamespaceId,
} from '../registry/ids.ts'
import { DRAIN_KEY, NO_METADATA, type Instance } from '../registry/instance.ts'
import { metadataCharCount } from '../registry/instances.ts'
import { parseLeaseTimes } from '../registry/lease-times.ts'
import { ROLE_KEY } from '../routing/listed-instances.ts'
import {
  PLAIN_VERDICT,
  readVerdict,
  VERDICT_KEY,
  type SourceVerdict,
} from '../routing/source-verdict.ts'

/**
 * Maximum metadata size in characters. A larger record might be too long to replicate to other
 * members.
 */
const METADATA_MAX = 2 ** 18

/**
 * Metadata key that names the registry from which an imported or exported instance came. Instances
 * with this key are never imported or exported again, which prevents loops between registries.
 */
export const ORIGIN_KEY = 'cairn.origin'

/**
 * The application name that a bridge reports to the remote registry, so that it can be
 * distinguished from users' applications.
 */
export const BRIDGE_APP_NAME = 'cairn-bridge'

/** A service of the remote registry, whose group or name may be invalid in Cairn. */
export interface RemoteServiceRef {
  readonly namespace: NamespaceId
  readonly group: string
  readonly name: string
}

type SharedFields = Pick<
  Instance,
  'ip' | 'port' | 'cluster' | 'weight' | 'enabled' | 'healthy' | 'metadata' | 'times'
>

/** An instance as the remote registry lists it. */
export interface RemoteInstance extends SharedFields {
  /** True if the instance is persistent in the remote registry. */
  readonly persistent: boolean
  /** How the remote registry's DNS treats the instance. Absent for Nacos and Cairn 0.3. */
  readonly verdict?: SourceVerdict | undefined
}

/** An instance from the remote registry, before validation. */
export interface RawRemoteInstance {
  readonly ip: string
  readonly port: number
  readonly cluster: string
  readonly weight: number
  readonly enabled: boolean
  readonly healthy: boolean
  readonly metadata: Readonly<Record<string, string>>
  readonly persistent?: boolean
}

/** Validates a remote instance. Throws `invalid_argument` if it could not be registered locally. */
export function parseRemoteInstance({
  enabled,
  healthy,
  ...raw
}: RawRemoteInstance): RemoteInstance {
  const { [VERDICT_KEY]: verdict, [ROLE_KEY]: _role, ...own } = raw.metadata
  const pairs = Object.entries(own)
  const metadata = pairs.length === 0 ? NO_METADATA : new Map(pairs)
  if (metadataCharCount(metadata) > METADATA_MAX)
    throw invalid('the instance metadata is too large')
  return {
    ip: parseHost(raw.ip),
    port: parsePort(String(raw.port)),
    cluster: parseClusterName(raw.cluster),
    weight: parseWeight(raw.weight),
    enabled,
    healthy,
    metadata,
    times: parseLeaseTimes(metadata),
    persistent: raw.persistent === true,
    ...(verdict !== undefined && { verdict: readVerdict(verdict) }),
  }
}

/**
 * A remote instance converted for the local registry. The omitted fields are set when it is stored.
 */
export type ImportedInstance = Omit<Instance, 'key' | 'since' | 'drain'>

/**
 * How instances imported from a remote registry are ranked. `near` instances are equal to local
 * ones. `far` instances are in another data centre and are used only for failover.
 */
export type BridgePlace = 'near' | 'far'

export function toImportedInstance(
  remote: RemoteInstance,
  bridge: BridgeName,
  place: BridgePlace = 'near',
): ImportedInstance {
  const { ip, port, cluster, weight, enabled, times, verdict = {} } = remote
  const healthy = remote.healthy || verdict.isUp === true
  const metadata = new Map(remote.metadata).set(ORIGIN_KEY, bridge)
  const text = JSON.stringify(verdict)
  if (text !== PLAIN_VERDICT) metadata.set(VERDICT_KEY, text)
  if (verdict.isDraining === true) metadata.set(DRAIN_KEY, 'true')
  const shared = { ip, port, cluster, weight, enabled, healthy, metadata, times }
  const far = place === 'far' || undefined
  return { ...shared, kind: 'ephemeral', copiedFrom: bridge, far }
}

/** Returns true unless the remote registry has taken an instance offline. */
export function isOnline({ enabled }: RemoteInstance): boolean {
  return enabled
}
