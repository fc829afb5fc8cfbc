import type { RegistryLoad } from '../registry/registry-load.ts'
import { WRITE_ACTIONS, type Action } from './actions.ts'

export type LoadChecks = Pick<RegistryLoad, 'isLoading' | 'checkService' | 'checkFinished'>

/** Actions whose results cover many services, and would be incomplete during the load. */
const LIST_ACTIONS: ReadonlySet<Action['action']> = new Set<Action['action']>([
  'list',
  'list_namespaces',
  'see_services',
  'see_changes',
])

/**
 * Throws `unavailable` if the action must wait for the saved instances. Heartbeats pass, and so do
 * registrations, which have the same action and are rejected by their use cases.
 */
export function checkLoaded(action: Action, load: LoadChecks): void {
  if (!load.isLoading || (action.action === 'write' && action.alive !== undefined)) return
  if (action.action === 'read') load.checkService(action.service)
  else if (WRITE_ACTIONS.has(action.action) || LIST_ACTIONS.has(action.action)) load.checkFinished()
}
