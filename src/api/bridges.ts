export interface BridgeJson {
  readonly name: string
  /** The member that runs the bridge, if it is another member. */
  readonly holder: string | null
  /** Set if `queryHolders` is true and the holder did not reply, so the state is unknown. */
  readonly holderFault?: string
  readonly services: number
  readonly instances: number
  /** The number of exported instances. */
  readonly given: number
  readonly configs: number
  /** The time since which the remote registry has been unreachable. */
  readonly cutSince: string | null
  /** The error from listing the remote service names. */
  readonly namesFault: string | null
  readonly connections: readonly {
    readonly namespace: string
    readonly isOpen: boolean
    readonly since: string | null
    readonly server: string | null
    readonly reason: string | null
  }[]
  readonly faults: readonly Readonly<Record<'namespace' | 'service' | 'reason', string>>[]
  readonly configFaults: readonly string[]
  /** The number of services beyond `services_max`. */
  readonly leftOut: number
}

export interface BridgeSubscribersJson {
  readonly name: string
  readonly fault: string | null
  readonly count: number | null
  readonly subscribers: readonly SubscriberJson[]
}
export interface SubscriberJson {
  readonly address: string
  readonly agent: string
  readonly namespace: string
  readonly count: number
  readonly services: readonly string[]
}
