import type { MemberName } from './ids.ts'

/**
 * Why a peer connection was rejected: too many unauthenticated connections (`crowd`), an untrusted
 * certificate, a name that belongs to no other member, or a handshake that did not finish in time.
 */
export type PeerRejectionReason = 'crowd' | 'certificate' | 'name' | 'timeout'

/** Statistics on the traffic between this member and its peers, for metrics. */
export interface PeerStats {
  readonly peers: readonly PeerLinkStats[]
  readonly refused: Readonly<Record<PeerRejectionReason, number>>
}

interface PeerLinkStats {
  readonly name: MemberName
  readonly counts: PeerCounts
  /**
   * Number of open connections to the peer: 0 or 1, or briefly 2 if both sides connected at once.
   */
  readonly connections: number
  readonly waitingBytes: number
}

export interface PeerCounts {
  sent: number
  sentBytes: number
  received: number
  receivedBytes: number
  /**
   * Messages dropped because the peer was not connected (`absent`) or the send queue was `full`.
   */
  readonly dropped: Record<'absent' | 'full', number>
}
