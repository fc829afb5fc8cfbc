import type { ClusterResponse, MemberJson, PeerLivenessJson } from '../../../api/cluster.ts'
import { isRelayMember } from '../../../core/cluster/relay-member.ts'
import { livenessAfter } from '../../../core/cluster/members.ts'
import type { ListedMember } from '../../../core/nacos/encode-members.ts'
import {
  hasQuorumWithout,
  type RaftMember,
  type RaftView,
} from '../../../core/cluster/raft-status.ts'
import type { PeerLastSeen } from '../../../engine/queries/peer-last-seen.ts'
import type { HostStats } from '../../../engine/queries/host-stats.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { admin } from '../auth-actions.ts'
import { isoDateOrNull, jsonReply } from './json-replies.ts'
import { exactly } from './exact-fields.ts'

/**
 * Returns the endpoint behind `cairn cluster status`, which merges the Cairn servers and the etcd
 * members into one list.
 */
export function clusterEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /cluster',
    parse: () => undefined,
    access: admin,
    async handle(_input, grant) {
      const [{ raft, health, floatingAddresses }, machines] = await Promise.all([
        deps.clusterHealth(grant),
        deps.hostStats.list(grant),
      ])
      return jsonReply({
        ...clusterToJson(raft, deps.cluster.members(), machines),
        ...(deps.requireTls === true && { requiresTls: true }),
        health,
        floatingAddresses,
        states: listStates(machines, health),
      })
    },
  })
}

function clusterToJson(
  view: RaftView,
  servers: readonly ListedMember[],
  machines: readonly HostStats[],
): Omit<ClusterResponse, 'health' | 'floatingAddresses' | 'states'> {
  const { members, leader, isFull } = view
  const [self] = servers
  const serverOf = ({ host }: RaftMember): ListedMember | undefined =>
    host === '' ? self : servers.find((candidate) => hostOf(candidate) === host)
  const listed = new Set(members.map(serverOf))
  // Another server must be up to serve clients in the meantime.
  const mayStop = (server?: ListedMember, member?: RaftMember): boolean =>
    hasQuorumWithout(view, member) &&
    servers.some((candidate) => candidate !== server && candidate.state === 'UP') &&
    (server === undefined || !isRelayMember(server.name, machines))
  const nameOf = (name: string): string => {
    const server = servers.find((candidate) => candidate.name === name)
    if (server === undefined) return name
    return members.find((candidate) => serverOf(candidate) === server)?.name || hostOf(server)
  }
  const machineOf = (server?: ListedMember): HostStats | undefined => {
    const machine = machines.find(({ name }) => name === server?.name)
    const hears = machine?.hears?.map((peer) => ({ ...peer, name: nameOf(peer.name) }))
    return machine && { ...machine, hears: hears ?? null }
  }
  const rows = members.map((member) => {
    const server = serverOf(member)
    return memberToJson(member, mayStop(server, member), server, machineOf(server))
  })
  const others = servers
    .filter((server) => !listed.has(server))
    // These servers use an etcd on another host.
    .map((server) => {
      const member = { name: '', host: hostOf(server) }
      return memberToJson(member, mayStop(server), server, machineOf(server))
    })
  const revision = machineOf(self)?.revision ?? null
  const named = servers.filter(({ name }) => name !== '')
  const httpAddresses = Object.fromEntries(named.map(({ name, address }) => [name, address]))
  const all = [...rows, ...others]
  return { leader: leader?.name ?? null, isFull, revision, members: all, httpAddresses }
}

function memberToJson(
  { name, host, role, lag, status }: Pick<RaftMember, 'name' | 'host'> & Partial<RaftMember>,
  mayStop: boolean,
  server?: ListedMember,
  machine?: HostStats,
): MemberJson {
  return {
    name,
    address: host,
    // A witness runs no server.
    server: server?.state ?? null,
    version: server?.version ?? null,
    commit: server?.commit ?? null,
    role: role ?? null,
    term: status?.term ?? null,
    index: status?.index ?? null,
    lag: status === undefined ? null : (lag ?? null),
    etcd: status?.version ?? null,
    // A standalone server does not measure this.
    diskBytes: status?.fileBytes || null,
    startedAt: isoDateOrNull(machine?.startedAt ?? undefined),
    freeBytes: machine?.freeBytes ?? null,
    certificateEndsAt: isoDateOrNull(machine?.certificateEndsAt ?? undefined),
    services: machine?.owned?.services ?? null,
    instances: machine?.owned?.instances ?? null,
    answersPerSecond: machine?.answersPerSecond ?? null,
    hears: machine?.hears?.map(peerContactToJson) ?? null,
    revision: machine?.revision ?? null,
    mayStop,
    isSettled: server === undefined || (server.state === 'UP' && machine?.isSettled === true),
  }
}

function peerContactToJson({ name, silentMs }: PeerLastSeen): PeerLivenessJson {
  return { name, state: livenessAfter(silentMs), silentMs }
}

/** Returns a member's host, without the port and without IPv6 brackets. */
function hostOf({ address }: ListedMember): string {
  return address.slice(0, address.lastIndexOf(':')).replace(/^\[(.*)\]$/, '$1')
}

/** Returns the members' unusual states, including that of an unfit member that did not reply. */
function listStates(
  machines: readonly { readonly name: string; readonly states?: readonly string[] | undefined }[],
  { problems }: ClusterResponse['health'],
): ClusterResponse['states'] {
  const reported = machines.flatMap(({ name: member, states = [] }) =>
    states.map((state) => ({ member, state })),
  )
  const silent = problems
    .flatMap(({ code, members }) => (code === 'member_unfit' ? members : []))
    .filter((name) => !reported.some(({ member, state }) => member === name && state === 'unfit'))
  return exactly([...reported, ...silent.map((member) => ({ member, state: 'unfit' }))])
}
