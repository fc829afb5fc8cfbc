import type { Metered } from './meter.ts'
import type { ChurnResult } from './churn.ts'
import type { Mix } from './packets.ts'
import type { Latency } from './query-counts.ts'

export interface NativeLoad {
  readonly blast: string
  /** The files of packets-file.ts. */
  readonly packets: string
  readonly changes?: string
}

/**
 * Parameters of the DNS load generator, a separate process on its own core. It samples the server's
 * CPU time at the same instants at which it starts and stops counting answers.
 */
export interface DnsLoad {
  readonly port: number
  /** The server, whose CPU time is read. */
  readonly pid: number
  /** Cores of the server. */
  readonly cores?: readonly number[]
  readonly mix: Mix
  readonly names: number
  /** The number of the first name; 1 by default. */
  readonly firstName?: number
  /** Records that are expected for each name. */
  readonly instances?: number
  readonly seconds: number
  readonly warmupSeconds: number
  readonly sockets: number
  readonly window: number
  /** One query in flight per client, `sockets` × `window` clients. */
  readonly isSpread?: boolean
  /** With `isSpread`, the C generator sends each query from a random one of so many addresses. */
  readonly clients?: number
  /** The C generator and its input files. */
  readonly native?: NativeLoad
  /** Path of the certificate that the server must present for DNS over TLS. */
  readonly certificate?: string
  /** Open loop at so many queries per second; without it, a closed loop. */
  readonly rate?: number
  /**
   * Whether the server's other threads share the generator's core. The generator then runs at
   * real-time priority and sleeps between bursts.
   */
  readonly isApart?: boolean
  /** Changes to the registry while an open loop runs; 0 per second: probes alone. */
  readonly churn?: { readonly httpPort: number; readonly perSecond: number }
}

export interface DnsMeasurement extends Metered {
  readonly tool: 'c' | 'ffi' | 'tcp' | 'dnsperf'
  readonly sent: number
  readonly answered: number
  readonly late: number
  readonly lost: number
  readonly skipped: number
  /** Error counts by kind. Any error fails the run. */
  readonly faults: Readonly<Record<string, number>>
  readonly latency?: Latency
  /** Open loop: share of the time in which the generator was held up. Over 1 %, p99 shows that. */
  readonly stalled?: number
  /** Closed loop: share of the time in which the generator had work; near 1, it is the limit. */
  readonly generatorBusy?: number
  /** Octets of DNS, without headers of the layers below. */
  readonly octetsPerAnswer?: number
  readonly churn?: ChurnResult
}
