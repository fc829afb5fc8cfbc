/** What the benchmark asks of its lab, and what the lab reports. Both travel as JSON. */

/** The ways in which the callers' lookups reach a server. */
export const ROUTES = ['direct', 'dnsmasq', 'coredns'] as const
export const FAULTS = ['Crash', 'Hang', 'Lost host'] as const
export const CHECKS = ['tcp', 'http'] as const
export const LAYOUTS = ['adjacent', 'scattered'] as const

/** The highest number of faults in a scenario for which the lab's network has addresses. */
export const FAULTS_MAX = 150

export type Route = (typeof ROUTES)[number]
export type Fault = (typeof FAULTS)[number]
export type Check = (typeof CHECKS)[number]
export type Layout = (typeof LAYOUTS)[number]

export interface Scenario {
  readonly fault: Fault
  readonly check: Check
  readonly layout: Layout
}

export interface ServerPlan {
  /** The heading of the server's column. */
  readonly name: string
  readonly kind: 'cairn' | 'consul'
  readonly program: string
}

export interface LabPlan {
  readonly folder: string
  readonly route: Route
  /** The program of the route's forwarder, if it has one. */
  readonly forwarder: string
  readonly servers: readonly ServerPlan[]
  /** The command of each language's caller. */
  readonly callers: Readonly<Record<string, readonly string[]>>
  /** The layouts whose shares are measured, which include those of the scenarios. */
  readonly layouts: readonly Layout[]
  readonly scenarios: readonly Scenario[]
  /** The number of faults in each scenario. */
  readonly faults: number
  readonly isTiny: boolean
}

interface Sample {
  readonly server: string
  readonly language: string
}

/** The requests that one caller has lost in one fault. */
interface Loss extends Sample, Scenario {
  readonly requests: number
}

/** The share of one caller's requests that the busiest instance has got without any fault. */
interface Share extends Sample {
  readonly layout: Layout
  readonly percent: number
}

export interface LabReport {
  readonly losses: Loss[]
  readonly shares: Share[]
  /** Why a server has no valid figures, by its name. */
  readonly failures: Record<string, string>
  readonly notes: string[]
}
