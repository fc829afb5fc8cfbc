/**
 * `down` is a service without a healthy instance. `unforwarded` is a delegation that no forwarding
 * rule covers. `no_address` is a service that has only host names, which an ALIAS cannot return.
 */
export type TargetState = 'ok' | 'down' | 'missing' | 'no_address' | 'loop' | 'unforwarded'

/** What DNS has at the end of an alias or a delegation. */
export interface TargetStatus {
  readonly state: TargetState
  readonly service?: { readonly namespace: string; readonly group: string; readonly name: string }
}
