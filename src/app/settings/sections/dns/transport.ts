import { millis } from '../../../../kernel/brand.ts'
import { choice, duration, BOOLEAN, integer, MIB, size } from '../../value-types.ts'
import type { HostFacts, DefineSetting } from '../../define-setting.ts'
import type { MemoryDefaults } from '../../memory-defaults.ts'

/** The default of `dns.tcp_connections_max` with enough memory. */
const TCP_CONNECTIONS = 1_000

/** Declares the settings for the DNS server's sockets and worker threads. */
export function describeDnsTransport(
  define: DefineSetting,
  host: HostFacts,
  port: number,
  memory: MemoryDefaults,
) {
  const workersMax = host.canSharePorts === false ? 1 : 64
  const workers = Math.min(defaultWorkers(host), workersMax)
  return {
    /** The DNS port for both UDP and TCP. 0 means any free port. */
    port,
    workers: define('dns.workers', integer(1, workersMax), workers, {
      doc: 'Number of DNS worker threads. Default: 2, or 1 with fewer than three CPU cores.',
    }),
    ednsUdpSize: define('dns.edns_udp_size', integer(512, 4_096), 1_232, {
      doc: 'Maximum UDP response size in bytes. Larger ones are truncated; clients then use TCP.',
    }),
    tableBytes: define('dns.table_bytes', size('1MiB', '2047MiB'), 512 * MIB, {
      doc: 'Maximum size of the in-memory DNS table. Memory is used only as the table grows.',
    }),
    /** The implementation of UDP I/O. */
    engine: define('dns.engine', choice(['auto', 'batch', 'dgram']), 'auto', {
      doc: 'UDP implementation: batch (fast), dgram (Node.js sockets) or auto.',
    }),
    /** If true, the DNS threads run at real-time priority. */
    realtime: define('dns.realtime', BOOLEAN, false, {
      doc: 'Run DNS threads at real-time priority (SCHED_RR). Requires CAP_SYS_NICE.',
    }),
    receiveBufferBytes: define('dns.receive_buffer', size('64KiB', '1GiB'), 4 * MIB, {
      doc: 'UDP receive buffer per socket; the kernel caps it at net.core.rmem_max.',
    }),
    ...describeTcpConnections(define, memory),
    tcpIdleMs: define('dns.tcp_idle', duration('100ms', '1h'), millis(10_000), {
      doc: 'Idle timeout of DNS connections over TCP (RFC 7766).',
    }),
    tcpMessageTimeoutMs: define('dns.tcp_message_timeout', duration('100ms', '1m'), millis(5_000), {
      doc: 'Timeout for receiving one complete query over TCP.',
    }),
  }
}

function describeTcpConnections(define: DefineSetting, memory: MemoryDefaults) {
  const range = integer(1, 100_000)
  const perClient = define('dns.tcp_connections_per_client_max', range, 50, {
    doc: 'Maximum DNS connections over TCP from one IPv4 address or IPv6 /64.',
  })
  // A per-client limit that is valid on a large host must also be valid on a small one.
  const total = Math.max(memory.count(TCP_CONNECTIONS), Math.min(perClient, TCP_CONNECTIONS))
  const tcpConnectionsMax = define('dns.tcp_connections_max', range, total, {
    doc: 'Maximum DNS connections over TCP. At the limit, idle connections are closed.',
  })
  return { tcpConnectionsMax, tcpConnectionsPerClientMax: perClient }
}

/**
 * Returns the default number of DNS workers, leaving one core for the main thread. Two workers
 * answer several hundred thousand queries per second, and each takes about 14 MB.
 */
function defaultWorkers({ cores }: HostFacts): number {
  return cores < 3 ? 1 : 2
}
