import type { BenchProcess } from '../process.ts'
import type { Certificate } from './certificate.ts'
import type { NativeTools } from './native.ts'

export interface DnsSubject {
  readonly subject: BenchProcess
  readonly dnsPort: number
  /** DNS over TLS, where a certificate was given. */
  readonly dotPort?: number
  /** MB, before it was given any name. */
  readonly emptyRss?: number
  /** The control port of commit-preload.ts. */
  readonly controlPort?: number
  /** Cairn's HTTP port. */
  readonly httpPort?: number
  /** Where a peer's counters are read: Knot's socket, unbound's configuration. */
  readonly control?: string
}

export interface DnsServerSetup {
  readonly names: number
  /** Instances of each of the registry's names. */
  readonly instances: number
  readonly workers: number
  readonly cores: readonly number[]
  /** Whether the static zone is served, too. */
  readonly hasStatic: boolean
  readonly withCounters: boolean
  /** Whether Cairn can change its registry from inside the process. */
  readonly isInside?: boolean
  readonly isRealtime?: boolean
  readonly certificate?: Certificate
  readonly native?: NativeTools
}
