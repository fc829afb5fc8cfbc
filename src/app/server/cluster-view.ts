import type { ClusterView } from '../../adapters/http/dependencies.ts'
import type { PeerNetwork } from '../../adapters/peers/peer-network.ts'
import type { DnsMember } from '../../core/dns/compile/members.ts'
import {
  splitAddress,
  type ListedMember,
  type NacosMemberState,
} from '../../core/nacos/encode-members.ts'
import type { Membership } from '../../engine/cluster/membership.ts'
import type { EngineClock, MemberAddress } from '../../engine/ports.ts'
import { millis } from '../../kernel/brand.ts'
import { formatAddress } from '../../kernel/address.ts'

/** The difference between Nacos' HTTP port and its peer port. */
const PEER_PORT_OFFSET = 1_000

export interface ClusterViewDeps {
  /** Returns the `host:port` at which clients reach this member. */
  readonly selfAddress: () => string
  readonly selfState: () => 'STARTING' | 'UP'
  readonly peerPort: number
  readonly version: string
  readonly commit: string | undefined
  /** The peer network, or undefined in standalone mode. */
  readonly peers: PeerNetwork | undefined
  readonly membership: Membership | undefined
  readonly clock: Pick<EngineClock, 'wall'>
}

/** Creates this member's view of the cluster, in the form that the Nacos APIs expose. */
export function createClusterView(deps: ClusterViewDeps): ClusterView {
  return {
    members: () => [selfOf(deps), ...peersOf(deps)],
    ownerOf: (ref) => {
      const owner = deps.membership?.ownerOf(ref)
      const other = deps.peers?.members.find(({ name }) => name === owner)
      return other === undefined ? deps.selfAddress() : addressOf(deps, other)
    },
  }
}

/** How often the member list is checked for changes to publish in DNS. */
const POLL_INTERVAL_MS = millis(1_000)

/** Publishes the cluster's member list to DNS, immediately and after every change. */
export function publishMembersToDns(
  view: ClusterView,
  publish: (members: readonly DnsMember[]) => void,
  clock: Pick<EngineClock, 'every'>,
): Disposable {
  let published = ''
  const poll = (): void => {
    // Sort so that every member assigns the same indexes.
    const all = view.members()
    const members = all.toSorted((a, b) => (a.address < b.address ? -1 : 1))
    const dnsMembers = members.map(({ address, state }): DnsMember => {
      const [host, httpPort] = splitAddress(address)
      const isSelf = address === all[0]?.address
      return { host: host.replace(/^\[|\]$/g, ''), httpPort, isAlive: state !== 'DOWN', isSelf }
    })
    const text = JSON.stringify(dnsMembers)
    if (text !== published) publish(dnsMembers)
    published = text
  }
  poll()
  return clock.every(POLL_INTERVAL_MS, poll)
}

function selfOf(deps: ClusterViewDeps): ListedMember {
  const { selfAddress, peerPort, version, commit, clock, peers } = deps
  const name = peers?.self ?? ''
  return {
    name,
    address: selfAddress(),
    peerPort,
    state: deps.selfState(),
    lastSeenAt: clock.wall(),
    version,
    commit,
  }
}

function peersOf(deps: ClusterViewDeps): readonly ListedMember[] {
  const { peers, membership, clock } = deps
  const seen = new Map(membership?.members.map((peer) => [peer.name, peer]))
  return (peers?.members ?? []).map((member) => {
    const { state, silentMs } = seen.get(member.name) ?? { state: 'suspect', silentMs: 0 }
    return {
      name: member.name,
      address: addressOf(deps, member),
      peerPort: member.port,
      state: STATES[state],
      lastSeenAt: millis(clock.wall() - silentMs),
      version: peers?.infoOf(member.name)?.version ?? '',
      commit: peers?.infoOf(member.name)?.commit,
    }
  })
}

const STATES = { alive: 'UP', suspect: 'SUSPICIOUS', dead: 'DOWN' } satisfies Record<
  string,
  NacosMemberState
>

/**
 * Returns the `host:port` of a peer's HTTP API, using the port that the peer advertises if it is
 * known.
 */
function addressOf({ peers }: ClusterViewDeps, { name, host, port }: MemberAddress): string {
  const advertised = peers?.infoOf(name)?.http ?? 0
  const http = advertised === 0 ? port + PEER_PORT_OFFSET : advertised
  return formatAddress(host, http)
}
