import { expandWildcards, type InterfaceAddress } from '../../../adapters/dns/local-addresses.ts'
import type { DnsWorkerPoolOptions } from '../../../adapters/dns/worker-pool.ts'
import type { UdpSettings } from '../../../adapters/dns/worker-data.ts'
import { parseIpBytes } from '../../../kernel/ip.ts'
import type { AnswerPolicy, NamespacePolicy } from '../../../core/routing/answer-policy.ts'
import type { NameServers } from '../../../core/dns/compile/apex.ts'
import type { ZoneTableSettings } from '../../../core/dns/compile/zone-table.ts'
import { parseName } from '../../../core/dns/name.ts'
import { NO_UPDATE_ACCESS } from '../../../core/dns/update/outcome.ts'
import type { NamespaceIndex } from '../../../core/registry/namespace-keys.ts'
import type { Build } from '../../build.ts'
import { transferAccess } from './transfer-acl.ts'
import { forwardData } from './forward-settings.ts'
import type { Site } from '../../../core/risks/client-kinds.ts'
import type { AnswersSetting } from '../../settings/sections/dns/answers.ts'
import { floatingAddressOf } from '../../cluster/floating-address.ts'
import type { Settings } from '../../settings/settings.ts'

type NamespacePolicies = ReadonlyMap<string, NamespacePolicy>

/** Converts the DNS settings to the zone table's configuration. `DnsVisibility` adds the views. */
export function zoneTableSettings(
  settings: Settings,
  interfaces: readonly InterfaceAddress[] = [],
  policies?: NamespacePolicies,
): ZoneTableSettings {
  const { dns } = settings
  return {
    zones: dns.zone.map((zone) => parseName(zone)),
    reverseZones: dns.reverseZones.map((zone) => parseName(zone)),
    ...answerPolicy(settings, policies),
    negativeTtl: dns.negativeTtlSeconds,
    failOpen: dns.failOpen,
    nameServers: listNameServers(settings, interfaces),
  }
}

/** Returns the addresses of `ns1` while this server has no peers. */
export function listNameServers(
  settings: Settings,
  interfaces: readonly InterfaceAddress[],
): NameServers {
  const listening = expandWildcards(settings.server.listen, interfaces)
  // A resolver that follows the NS record to a loopback address would ask itself.
  const reachable = listening.filter((address) => address !== '::1' && !address.startsWith('127.'))
  const addresses = reachable.length > 0 ? reachable : listening
  const addressBytes = addresses.flatMap((address) => parseIpBytes(address) ?? [])
  return {
    v4: addressBytes.filter(({ length }) => length === 4),
    v6: addressBytes.filter(({ length }) => length === 16),
  }
}

/** Returns the default DNS answer policy, which applies unless a service overrides it. */
export function answerPolicy(
  { dns }: Settings,
  policies: NamespacePolicies = new Map(),
): AnswerPolicy {
  return {
    ttl: dns.ttlSeconds,
    graceMs: dns.graceSeconds * 1_000,
    answers: numberOf(dns.answers),
    locality: dns.localityMode,
    failOpen: dns.failOpen,
    sites: new Set(dns.localities.map(({ cluster }) => cluster.toLowerCase())),
    namespaces: policies,
  }
}

/** Returns the answer policies of the namespaces that the settings name, by ID. */
export function listNamespacePolicies({ dns }: Settings, index: NamespaceIndex): NamespacePolicies {
  const ttlKeys = index.assign(dns.namespaceTtl.keys(), 'exact')
  const answersKeys = index.assign(dns.namespaceAnswers.keys(), 'exact')
  const ids = new Set([...ttlKeys.keys(), ...answersKeys.keys()])
  const policies = [...ids].map((id): readonly [string, NamespacePolicy] => {
    const ttl = dns.namespaceTtl.get(ttlKeys.get(id) ?? '')
    const answers = dns.namespaceAnswers.get(answersKeys.get(id) ?? '')
    const count = answers !== undefined && { answers: numberOf(answers) }
    return [id, { ...(ttl !== undefined && { ttl }), ...count }]
  })
  return new Map(policies)
}

/** Returns the networks of `dns.localities`, each with its cluster. */
export function sitesOf({ dns }: Settings): readonly Site[] {
  return dns.localities.map(({ network: { octets, bits }, cluster }) => {
    return { octets: Uint8Array.from(octets), bits, cluster }
  })
}

function numberOf(answers: AnswersSetting): number {
  if (answers === 'auto') return 0
  return answers === 'all' ? -1 : answers
}

type WorkerResources = Pick<DnsWorkerPoolOptions['shared'], 'gate' | 'tls'> &
  Pick<UdpSettings, 'engine'>

/** Builds the configuration that all DNS workers share. */
export function dnsWorkerConfig(
  settings: Settings,
  build: Build,
  { gate, tls, engine }: WorkerResources,
): DnsWorkerPoolOptions['shared'] {
  const { dns, http } = settings
  return {
    responder: {
      udpSize: dns.ednsUdpSize,
      nsid: new TextEncoder().encode(dns.nsid),
      version: `cairn ${build.version}`,
      host: dns.nsid,
      tcpKeepalive: Math.floor(dns.tcpIdleMs / 100),
      strictSrv: dns.strictSrv,
      // `NetworkFollower` supplies them.
      askers: { localNets: [], nameServers: [] },
      localities: sitesOf(settings),
      ecsTrusted: dns.ecsTrusted.map(({ text }) => text),
    },
    access: transferAccess(settings),
    transfersPerSecond: Math.ceil(dns.transfersPerSecond / dns.workers),
    updateAccess: NO_UPDATE_ACCESS,
    updatesWaitingMax: Math.ceil(dns.updatesWaitingMax / dns.workers),
    forward: forwardData(settings),
    groupAliases: dns.groupAliases,
    namespaceAliases: dns.namespaceAliases,
    gate,
    tls,
    udp: {
      engine,
      isRealtime: dns.realtime,
      receiveBufferBytes: dns.receiveBufferBytes,
      floatingAddress: floatingAddressOf(settings),
    },
    tcp: {
      connectionsMax: Math.ceil(dns.tcpConnectionsMax / dns.workers),
      connectionsPerClientMax: dns.tcpConnectionsPerClientMax,
      idleMs: dns.tcpIdleMs,
      messageMs: dns.tcpMessageTimeoutMs,
    },
    proxies: { networks: http.proxies.map(({ text }) => text), clientHeader: http.clientHeader },
  }
}

/** Returns the ports for DNS, DoT and DoH. Port 0 means any free port. */
export function dnsPorts({ dns }: Settings): DnsWorkerPoolOptions['ports'] {
  const { port, dotPort, dohPort } = dns
  return {
    dns: port,
    dot: dotPort === 'off' ? undefined : dotPort,
    doh: dohPort === 'off' ? undefined : dohPort,
  }
}
