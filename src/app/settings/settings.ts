import { PORT } from './value-types.ts'
import { describeAccess, type AccessSettings } from './sections/access.ts'
import { describeBackup, type BackupSettings } from './sections/backup.ts'
import { describeBridges, type BridgeSettings } from './sections/bridge.ts'
import { describeCluster, type ClusterSection } from './sections/cluster.ts'
import { describeConfigSection, type ConfigSettings } from './sections/config.ts'
import { describeDns, type DnsSettings } from './sections/dns.ts'
import { describeGrpc, type GrpcSettings } from './sections/grpc.ts'
import { describeHealth, type HealthSettings } from './sections/health.ts'
import { describeHistory, type HistorySettings } from './sections/history.ts'
import { describeHttp, type HttpSettings } from './sections/http.ts'
import { describeLog, type LogSettings } from './sections/log.ts'
import { describeMetrics, type MetricsSettings } from './sections/metrics.ts'
import { describeNaming, type NamingSettings } from './sections/naming.ts'
import { describeNotify, type NotifySettings } from './sections/notify.ts'
import { describeServer, type ServerSettings } from './sections/server.ts'
import { deriveMemoryDefaults } from './memory-defaults.ts'
import type { SectionNames } from './named-sections.ts'
import type { HostFacts, DefineSetting } from './define-setting.ts'
import { describeOidc, type OidcSettings } from './sections/oidc.ts'

/** All server settings, parsed, validated and deeply frozen. */
export interface Settings {
  readonly server: ServerSettings
  readonly http: HttpSettings
  readonly grpc: GrpcSettings
  readonly peer: { readonly port: number }
  readonly cluster: ClusterSection
  readonly dns: DnsSettings
  readonly naming: NamingSettings
  readonly health: HealthSettings
  readonly config: ConfigSettings
  readonly history: HistorySettings
  readonly access: AccessSettings
  readonly oidc: OidcSettings
  readonly backup: BackupSettings
  readonly bridge: readonly BridgeSettings[]
  readonly notify: readonly NotifySettings[]
  readonly metrics: MetricsSettings
  readonly log: LogSettings
}

const NO_TABLES: SectionNames = { bridge: [], notify: [] }

/**
 * Declares all settings through `define` and returns their values. `named` lists the
 * `[bridge.NAME]` and `[notify.NAME]` tables in the file.
 */
export function describeSettings(
  define: DefineSetting,
  host: HostFacts,
  named: SectionNames = NO_TABLES,
): Settings {
  const server = describeServer(define, host)
  const memory = deriveMemoryDefaults(server.memoryBytes, host.heapBytes ?? Infinity)
  const http = describeHttp(define, memory)
  const grpc = describeGrpc(define, derivePort(http.port, 1_000, 9848), memory)
  const peer = {
    port: define('peer.port', PORT, derivePort(http.port, -1_000, 7848), {
      doc: 'Port for traffic between cluster members; http.port - 1000. Unused when standalone.',
    }),
  }
  const cluster = describeCluster(define)
  const dns = describeDns(define, host, server.name, memory)
  const naming = describeNaming(define, memory)
  const health = describeHealth(define)
  const config = describeConfigSection(define, memory)
  const history = describeHistory(define)
  const access = describeAccess(define)
  const oidc = describeOidc(define)
  const backup = describeBackup(define)
  const bridge = describeBridges(define, named.bridge)
  const notify = describeNotify(define, named.notify, health.checkNetworks)
  const metrics = describeMetrics(define)
  const log = describeLog(define)
  const core = { server, http, grpc, peer, cluster, dns, naming, health }
  return { ...core, config, history, access, oidc, backup, bridge, notify, metrics, log }
}

/**
 * Returns the default gRPC or peer port as `httpPort + offset`, the convention that Nacos clients
 * rely on. Returns 0 (any free port) if `httpPort` is 0, and `fallback` if the sum is out of range.
 */
function derivePort(httpPort: number, offset: number, fallback: number): number {
  const port = httpPort + offset
  if (httpPort === 0) return 0
  return port > 0 && port <= 65_535 ? port : fallback
}
