/**
 * `down` is a service without a healthy instance. `unforwarded` is a delegation that no forwarding
 * rule covers.
 */
export type TargetState = 'ok' | 'down' | 'missing' | 'loop' | 'unforwarded'

/** What DNS has at the end of an alias or a delegation. */
export interface TargetStatus {
  readonly state: TargetState
  readonly service?: { readonly namespace: string; readonly group: string; readonly name: string }
}
