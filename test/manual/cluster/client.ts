/** The acknowledgements that a client has received. Times are `performance.now()` values in ms. */
export interface ClientLedger {
  readonly kind: 'http' | 'grpc'
  readonly service: string
  readonly ip: string
  /** When the registration was acknowledged. Undefined if the client is unregistered or leaving. */
  registeredAt: number | undefined
  /** When a server last confirmed that the client is alive. */
  lastSeenAt: number
  /** When the deregistration was acknowledged. */
  goneAt: number | undefined
  /** The number of heartbeat responses that required a new registration. */
  forgotten: number
}

/** A test client that stays registered despite member failures. */
export interface Client {
  readonly ledger: ClientLedger
  /** Registers the instance and keeps it registered until `leave`. */
  join(): void
  /** Deregisters the instance and resolves when a member has confirmed it. */
  leave(): Promise<void>
  end(): void
}

export const PORT = 8_080

export function newLedger(kind: ClientLedger['kind'], service: string, ip: string): ClientLedger {
  return {
    kind,
    service,
    ip,
    registeredAt: undefined,
    lastSeenAt: 0,
    goneAt: undefined,
    forgotten: 0,
  }
}

/** Returns a random element, as clients do when they choose a server. */
export function drawFrom<T>(all: readonly T[]): T {
  const item = all[Math.floor(Math.random() * all.length)]
  if (item === undefined) throw new Error('nothing to draw from')
  return item
}
