import { encodeLabel } from '../../core/dns/labels.ts'
import { DEFAULT_GROUP, PUBLIC_NAMESPACE } from '../../core/registry/ids.ts'
import { dnsViewsOf, VIEWS_MAX } from './dns-views.ts'
import { supportsSigning } from '../../core/notify/request.ts'
import type { BridgeSettings } from './sections/bridge.ts'
import type { Settings } from './settings.ts'
import type { SettingsError } from './toml.ts'

/** Returns the errors that arise only from combinations of settings. */
export function crossValidate(settings: Settings, rows: Rows): readonly SettingsError[] {
  const originOf = (key: string): string => rows.find((row) => row.key === key)?.origin ?? key
  return [
    ...checkPorts(settings, originOf),
    ...checkConnectionLimits(settings, originOf),
    ...checkDnsTls(settings, originOf),
    ...checkTlsPairs(settings, originOf),
    ...checkRequiredTls(settings, originOf),
    ...checkOidc(settings, originOf),
    ...checkAliases(settings, originOf),
    ...checkLocalities(settings, originOf),
    ...checkViewLimits(settings, originOf),
    ...checkCluster(settings, originOf),
    ...checkFloatingAddress(settings, originOf),
    ...checkBridges(settings, rows),
    ...checkWebhooks(settings, rows),
  ]
}

type Rows = readonly { readonly key: string; readonly origin: string }[]
type OriginLookup = (key: string) => string

function* checkPorts(
  { http, grpc, peer, dns }: Settings,
  originOf: OriginLookup,
): Iterable<SettingsError> {
  const keyByPort = new Map<number, string>()
  const ports: Readonly<Record<string, number | 'off'>> = {
    'http.port': http.port,
    'grpc.port': grpc.port,
    'peer.port': peer.port,
    'dns.port': dns.port,
    'dns.dot_port': dns.dotPort,
    'dns.doh_port': dns.dohPort,
  }
  for (const [key, port] of Object.entries(ports)) {
    if (port === 'off') continue
    const other = keyByPort.get(port)
    keyByPort.set(port, key)
    if (port === 0 || other === undefined) continue
    // Report the error at the setting that the operator wrote.
    const [explicitKey, otherKey] = originOf(key) === 'default' ? [other, key] : [key, other]
    yield {
      where: originOf(explicitKey),
      what: `${explicitKey}: port ${port} is already used by ${otherKey}`,
    }
  }
}

/** The maximum length of a DNS label (RFC 1035 §2.3.4). */
const LABEL_MAX = 63

function* checkAliases({ dns }: Settings, originOf: OriginLookup): Iterable<SettingsError> {
  const kinds = [
    ['dns.group_aliases', dns.groupAliases, 'group', { label: 'default', name: DEFAULT_GROUP }],
    [
      'dns.namespace_aliases',
      dns.namespaceAliases,
      'namespace',
      { label: 'public', name: PUBLIC_NAMESPACE },
    ],
  ] as const
  for (const [key, aliases, role, reserved] of kinds) {
    for (const [label, name] of aliases) {
      const what = aliasError(label, name, role, reserved)
      if (what !== undefined) yield { where: originOf(key), what: `${key}: ${what}` }
    }
  }
}

function aliasError(
  label: string,
  name: string,
  role: 'group' | 'namespace',
  reserved: { readonly label: string; readonly name: string },
): string | undefined {
  if (label.startsWith('_'))
    return `"${label}" must not begin with "_", which is reserved for selectors`
  if (label === reserved.label && name !== reserved.name)
    return `"${label}" is reserved for ${reserved.name}`
  if (encodeLabel(name, role).length <= LABEL_MAX) return undefined
  return `the ${role} "${name}" is too long for a DNS label, so it cannot have the alias "${label}"`
}

function* checkConnectionLimits(
  { dns }: Settings,
  originOf: OriginLookup,
): Iterable<SettingsError> {
  const key = 'dns.tcp_connections_per_client_max'
  if (dns.tcpConnectionsPerClientMax <= dns.tcpConnectionsMax) return
  // Report this only if the per-client limit is explicit. A small total limit alone is valid.
  if (originOf(key) === 'default') return
  yield { where: originOf(key), what: `${key}: must not exceed dns.tcp_connections_max` }
}

function* checkDnsTls({ dns }: Settings, originOf: OriginLookup): Iterable<SettingsError> {
  const { tlsCert, tlsKey } = dns
  const ports = { 'dns.dot_port': dns.dotPort, 'dns.doh_port': dns.dohPort }
  for (const [key, port] of Object.entries(ports)) {
    if (port === 'off' || (tlsCert !== '' && tlsKey !== '')) continue
    yield { where: originOf(key), what: `${key}: requires dns.tls_cert and dns.tls_key` }
  }
}

function* checkTlsPairs(
  { dns, grpc, http }: Settings,
  originOf: OriginLookup,
): Iterable<SettingsError> {
  for (const [section, { tlsCert, tlsKey }] of Object.entries({ dns, grpc, http })) {
    if ((tlsCert === '') === (tlsKey === '')) continue
    const names = [`${section}.tls_cert`, `${section}.tls_key`]
    const [present = '', missing] = tlsCert === '' ? names.toReversed() : names
    yield { where: originOf(present), what: `${present}: has no effect without ${missing}` }
  }
}

function* checkRequiredTls(
  { access, grpc, http }: Settings,
  originOf: OriginLookup,
): Iterable<SettingsError> {
  if (!access.requireTls) return
  const key = 'access.require_tls'
  for (const [section, { port, tlsCert }] of Object.entries({ http, grpc })) {
    if (port === 'off' || tlsCert !== '') continue
    yield { where: originOf(key), what: `${key}: requires ${section}.tls_cert` }
  }
}

function* checkOidc({ oidc, http }: Settings, originOf: OriginLookup): Iterable<SettingsError> {
  if (oidc.issuer === '') return
  const missing = Object.entries({
    'oidc.client_id': oidc.clientId === '',
    'oidc.client_secret_file': oidc.clientSecretFile === '',
    'oidc.roles': oidc.roles.size === 0,
    'http.console_url': http.consoleUrl === '',
  }).flatMap(([key, isMissing]) => (isMissing ? [key] : []))
  if (missing.length > 0)
    yield { where: originOf('oidc.issuer'), what: `oidc.issuer: requires ${missing.join(', ')}` }
}

/** Reports each client network that `dns.localities` maps to more than one Nacos cluster. */
function* checkLocalities({ dns }: Settings, originOf: OriginLookup): Iterable<SettingsError> {
  const key = 'dns.localities'
  const clusters = new Map<string, string>()
  for (const { network, cluster } of dns.localities) {
    const { octets, bits } = network
    const id = `${octets.map((octet, i) => octet & maskOf(bits - 8 * i)).join('.')}/${bits}`
    const other = clusters.get(id)
    clusters.set(id, cluster)
    if (other === undefined || other === cluster) continue
    const what = `${key}: ${network.text} is mapped to two clusters, ${other} and ${cluster}`
    yield { where: originOf(key), what }
  }
}

/** Limits the networks of all views together, because each is compared with all others. */
const NETWORKS_MAX = 1_000

function* checkViewLimits(settings: Settings, originOf: OriginLookup): Iterable<SettingsError> {
  const key = 'dns.namespace_networks'
  const lists = dnsViewsOf(settings)
  const networks = lists.reduce((sum, view) => sum + view.networks.length, 0)
  if (lists.length <= VIEWS_MAX && networks <= NETWORKS_MAX) return
  const what =
    `${key}: supports at most ${VIEWS_MAX} distinct lists and ${NETWORKS_MAX} ` +
    'networks in total'
  yield { where: originOf(key), what }
}

/**
 * Returns a netmask byte whose highest `bits` bits are set. For example, 4 gives 0xf0, 8 or more
 * gives 0xff, and 0 or less gives 0.
 */
function maskOf(bits: number): number {
  return 255 & ~(255 >> Math.max(0, bits))
}

function* checkCluster(
  { server, cluster }: Settings,
  originOf: OriginLookup,
): Iterable<SettingsError> {
  const key = 'cluster.members'
  const names = cluster.members.map(({ name }) => String(name))
  if (names.length === 0) return
  const duplicate = names.find((name, i) => names.indexOf(name) !== i)
  if (duplicate !== undefined)
    yield { where: originOf(key), what: `${key}: "${duplicate}" appears twice` }
  if (!names.includes(server.name)) {
    const what = `${key}: server.name is "${server.name}", which is not one of ${names.join(', ')}`
    yield { where: originOf(key), what }
  }
  const needed = (['etcd', 'ca', 'cert', 'key'] as const).filter((key) => cluster[key].length === 0)
  if (names.length === 1 || needed.length === 0) return
  const missing = needed.map((name) => `cluster.${name}`).join(', ')
  yield { where: originOf(key), what: `${key}: a cluster of several members requires ${missing}` }
}

function* checkFloatingAddress(
  { server, cluster: { floatingAddress, members } }: Settings,
  originOf: OriginLookup,
): Iterable<SettingsError> {
  const key = 'cluster.floating_address'
  const self = members.find(({ name }) => name === server.name)
  if (!server.listen.includes(floatingAddress) && self?.host !== floatingAddress) return
  const what = `${key}: must be neither this member's own address nor in server.listen`
  yield { where: originOf(key), what }
}

function* checkBridges({ bridge }: Settings, rows: Rows): Iterable<SettingsError> {
  for (const { name, url, username, passwordFile } of bridge) {
    const key = `bridge.${name}`
    const isExplicit = (row: (typeof rows)[number]): boolean =>
      row.key.startsWith(`${key}.`) && row.origin !== 'default'
    const locate = (): string => rows.find(isExplicit)?.origin ?? key
    if (url === '') yield { where: locate(), what: `${key}.url: is missing` }
    if ((username === '') !== (passwordFile === '')) {
      yield { where: locate(), what: `${key}: username and password_file must be set together` }
    }
  }
  const mirroring = bridge.filter(({ configs }) => configs === 'follow')
  for (const [i, current] of mirroring.entries()) {
    const other = mirroring.slice(0, i).find((before) => sharesNamespace(before, current))
    if (other === undefined) continue
    const key = `bridge.${current.name}.configs`
    const what = `${key}: bridge.${other.name} already mirrors configs in the same namespace`
    yield { where: rows.find((row) => row.key === key)?.origin ?? key, what }
  }
}

/** Returns true if two bridges have a namespace in common. An empty list means all namespaces. */
function sharesNamespace(a: BridgeSettings, b: BridgeSettings): boolean {
  if (a.namespaces.length === 0 || b.namespaces.length === 0) return true
  return a.namespaces.some((id) => b.namespaces.includes(id))
}

function* checkWebhooks({ notify }: Settings, rows: Rows): Iterable<SettingsError> {
  for (const { name, url, template, secretFile } of notify) {
    const section = `notify.${name}`
    const whereOf = (key: string): string => {
      const explicit = rows.filter(
        (row) => row.key.startsWith(`${section}.`) && row.origin !== 'default',
      )
      return (explicit.find((row) => row.key === key) ?? explicit[0])?.origin ?? section
    }
    if (url === '') yield { where: whereOf(''), what: `${section}.url: is missing` }
    if (secretFile === '' || supportsSigning(template)) continue
    const key = `${section}.secret_file`
    yield { where: whereOf(key), what: `${key}: ${template} does not support signing` }
  }
}
