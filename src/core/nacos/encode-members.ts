import type { Millis } from '../../kernel/brand.ts'

/** The Nacos version that this server reports. Clients and consoles parse it. */
export const NACOS_VERSION = '2.5.1'

export const MEMBER_STATES = ['STARTING', 'UP', 'SUSPICIOUS', 'DOWN', 'ISOLATION'] as const
export type NacosMemberState = (typeof MEMBER_STATES)[number]

/** A cluster member as seen by this member, for the Nacos member list. */
export interface ListedMember {
  /** The member's configured name. Empty for a standalone server. */
  readonly name: string
  /** `host:port` of the member's HTTP API, with IPv6 hosts in brackets. */
  readonly address: string
  readonly peerPort: number
  readonly state: NacosMemberState
  /** Wall-clock time at which the member was last seen. */
  readonly lastSeenAt: Millis
  /** The member's Cairn version, or '' if it has not reported one. */
  readonly version: string
  /** The member's abbreviated Git commit, if it has reported one. */
  readonly commit?: string | undefined
}

const ABILITIES = {
  remoteAbility: { supportRemoteConnection: true, grpcReportEnabled: true },
  configAbility: { supportRemoteMetrics: false },
  namingAbility: { supportJraft: true },
}

/** Returns a member's JSON object, with the combined fields of all Nacos versions. */
export function memberObject(member: ListedMember): object {
  const { address, state } = member
  const [ip, port] = splitAddress(address)
  const extendInfo = {
    // An integer as in Nacos, because Go cannot decode a fraction into an integer field.
    lastRefreshTime: Math.floor(member.lastSeenAt),
    raftMetaData: {},
    raftPort: String(member.peerPort),
    readyToUpgrade: true,
    supportGrayModel: true,
    version: NACOS_VERSION,
    site: 'unknow',
    adWeight: '0',
    weight: '1',
    cairnVersion: member.version,
  }
  const fields = { ip, port, state, extendInfo, address, failAccessCnt: 0, abilities: ABILITIES }
  return { ...fields, grpcReportEnabled: true }
}

export function membersJson(members: readonly ListedMember[]): string {
  return JSON.stringify(members.map(memberObject))
}

export function splitAddress(address: string): readonly [string, number] {
  const colon = address.lastIndexOf(':')
  return [address.slice(0, colon), Number(address.slice(colon + 1))]
}
