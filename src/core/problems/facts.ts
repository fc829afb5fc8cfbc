/** The input of `assessCluster`. */
import { asObject, asString, asStrings } from '../../kernel/json.ts'
import type { ServiceRef } from '../registry/state.ts'
import { parseServerFaults, type ServerFault } from './server-faults.ts'
import type { Digests } from '../cluster/differences.ts'
import type { CaState } from './kinds/certificates.ts'
import type { CertificateValidity, RaftView } from '../cluster/raft-status.ts'

/** What a member says about itself. Members send it to each other as JSON. */
export interface MemberReport {
  readonly name: string
  /** True if the member's established connection to etcd accepts writes. */
  readonly canWrite: boolean
  /** True if the member's writes keep timing out. */
  readonly areWritesStalled?: boolean | undefined
  /** True if etcd refuses the member's login or its writes. */
  readonly isRefusedByEtcd?: boolean | undefined
  /** True if etcd lacks the data that the member's replica holds. */
  readonly isDataLost: boolean
  readonly isCompactionRefused: boolean
  /** The certificates in use, by the setting that names their file. */
  readonly certificates: Readonly<Record<string, CertificateValidity>>
  readonly ca: CaState
  readonly settings: Digests
  /**
   * Only for members of 0.12.0, which list here the settings that have a default of 0.11.0. Unless
   * every report has the property, they ignore their own list, and so would report a difference.
   */
  readonly formerDefaults?: Digests
  readonly zones: Digests
  readonly mayDiffer: readonly string[]
  /** Undefined if the member has no floating address. */
  readonly floating?: FloatingReport | undefined
  readonly faults: readonly ServerFault[]
  /** The members from which this member receives no messages. */
  readonly lostPeers: readonly string[]
  readonly tls?: TlsMode | undefined
  /** The store revision that the member has applied. */
  readonly revision?: number | undefined
  /** A revision that all must reach. `revision` can also count writes that no member watches. */
  readonly lastChange?: number | undefined
}

const TLS_MODES = ['off', 'HTTP only', 'gRPC only', 'offered', 'required'] as const
export type TlsMode = (typeof TLS_MODES)[number]

export interface FloatingReport {
  readonly address: string
  readonly isHeld: boolean
  readonly hasKeepalived: boolean
}

export interface ServerFacts {
  readonly name: string
  readonly host: string
  readonly state: 'STARTING' | 'UP' | 'SUSPICIOUS' | 'DOWN' | 'ISOLATION'
  /** The member's version, or '' if it is unknown. */
  readonly version: string
  /** Undefined if the member did not reply. */
  readonly report: MemberReport | undefined
}

/** A host without a healthy instance, and the services that have a failed instance on it. */
export interface FailedHost {
  readonly host: string
  readonly down: readonly ServiceRef[]
  readonly degraded: readonly ServiceRef[]
}

/** Instances of a service that the same members cannot check. */
export interface MissedInstances {
  readonly ref: ServiceRef
  readonly addresses: readonly string[]
  readonly members: readonly string[]
  /** Describes the error of one of the checks. */
  readonly cause: string
}

/** The services with an instance that has registered on a drained host at least a day ago. */
export interface DrainedNewcomers {
  readonly host: string
  readonly services: readonly ServiceRef[]
}

export interface ServiceFacts {
  readonly failedHosts: readonly FailedHost[]
  readonly drainedNewcomers: readonly DrainedNewcomers[]
  /** The instances that no member can check. */
  readonly unchecked: readonly MissedInstances[]
  /** The instances that pass only on other members, those that most members miss first. */
  readonly unreached: readonly MissedInstances[]
  /** The instances that stay healthy although their checks time out. */
  readonly busy: readonly MissedInstances[]
  /** The instances that are checked at the same host and port as another of their service. */
  readonly sharedTargets: readonly {
    readonly ref: ServiceRef
    readonly addresses: readonly string[]
  }[]
  /** The database servers, other than primaries, that reject the login of their health check. */
  readonly rejectedMonitors: readonly {
    readonly ref: ServiceRef
    readonly addresses: readonly string[]
  }[]
  /** The MySQL servers that have blocked this member's host. */
  readonly blockedMonitors: ServiceFacts['rejectedMonitors']
  /** The replicas whose source Cairn lastingly cannot tell. */
  readonly unknownSources: ServiceFacts['rejectedMonitors']
  /** The MySQL replicas whose checks see neither a status nor a position. */
  readonly blindMonitors: ServiceFacts['rejectedMonitors']
  /** The former primaries that are read-only, but do not follow the primary. */
  readonly staleReplicas: readonly {
    readonly ref: ServiceRef
    readonly address: string
    /** The reason as a code, and as the end of a sentence. */
    readonly obstacle: string
    readonly cause: string
  }[]
  /** The other replicas that lastingly do not follow a working primary. */
  readonly brokenReplicas: ServiceFacts['staleReplicas']
  /** The superseded claimants that lack transactions of a recorded primary that is read-only. */
  readonly missingWrites: readonly {
    readonly ref: ServiceRef
    readonly address: string
    readonly primary: string
  }[]
  /** The databases whose role names return SERVFAIL on this member. */
  readonly withoutRoles: readonly ServiceRef[]
}

export interface ClusterFacts {
  readonly isStandalone?: boolean
  /** The members whose revision stays behind. */
  readonly behind?: readonly string[]
  /** The unfit members. They are known from status reports, even while they do not reply. */
  readonly unfit?: readonly string[]
  /** The servers that this member does not hear, although they keep writing to etcd. */
  readonly splitOff?: readonly string[]
  readonly services?: ServiceFacts
  /** Wall-clock ms. */
  readonly now: number
  readonly raft: RaftView
  readonly servers: readonly ServerFacts[]
}

const CA_STATES = ['ready', 'missing_key', 'replacing'] as const

/** Parses another member's report, which may come from another release. */
export function parseMemberReport(value: unknown): MemberReport {
  const json = asObject<MemberReport>(value)
  const certificates = Object.entries(asObject(json.certificates)).flatMap(([setting, fields]) => {
    const { startsAt, endsAt } = asObject<CertificateValidity>(fields)
    if (typeof endsAt !== 'number') return []
    return [[setting, typeof startsAt === 'number' ? { startsAt, endsAt } : { endsAt }] as const]
  })
  return {
    name: asString(json.name),
    canWrite: json.canWrite !== false,
    areWritesStalled: json.areWritesStalled === true,
    isRefusedByEtcd: json.isRefusedByEtcd === true,
    isDataLost: json.isDataLost === true,
    isCompactionRefused: json.isCompactionRefused === true,
    certificates: Object.fromEntries(certificates),
    ca: CA_STATES.find((state) => state === json.ca) ?? 'external',
    settings: { ...parseDigests(json.settings), ...parseDigests(json.formerDefaults) },
    zones: parseDigests(json.zones),
    mayDiffer: asStrings(json.mayDiffer),
    floating: parseFloatingReport(json.floating),
    faults: parseServerFaults(json.faults),
    lostPeers: asStrings(json.lostPeers),
    lastChange: typeof json.lastChange === 'number' ? json.lastChange : undefined,
    tls: TLS_MODES.find((mode) => mode === json.tls),
    revision: typeof json.revision === 'number' ? json.revision : undefined,
  }
}

function parseFloatingReport(value: unknown): FloatingReport | undefined {
  const { address, isHeld, hasKeepalived } = asObject<FloatingReport>(value)
  if (typeof address !== 'string') return undefined
  return { address, isHeld: isHeld === true, hasKeepalived: hasKeepalived === true }
}

function parseDigests(value: unknown): Digests {
  const entries = Object.entries(asObject(value))
  return Object.fromEntries(entries.map(([subject, digest]) => [subject, asString(digest)]))
}
