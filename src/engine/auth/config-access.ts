/** Tells which configs a grant covers. */
import type { ConfigRef } from '../../core/config/state.ts'
import {
  configResource,
  type CopyConfigs,
  type ReadOwnAccount,
  type ListenConfigs,
  type ReadConfigs,
  type BrowseConfigs,
  type WriteConfigs,
} from './actions.ts'
import type { Grant } from './authorizer.ts'

/** Returns true if the grant's holder may read the config. */
export function mayReadConfig(
  grant: Grant<ListenConfigs | CopyConfigs | BrowseConfigs | ReadOwnAccount>,
  config: ConfigRef,
): boolean {
  return grant.may({ verb: 'read', ...configResource(config) })
}

/** Returns true if a listener may still read the config. Checked before each push. */
export function mayStillReadConfig(grant: Grant<ListenConfigs>, config: ConfigRef): boolean {
  return grant.mayStill({ verb: 'read', ...configResource(config) })
}

/**
 * Returns true if the grant gives access to the config. A `copy_configs` grant covers any config
 * that the caller may read, in any namespace. Other grants cover only their own namespace.
 */
export function coversConfig(
  grant: Grant<ReadConfigs | BrowseConfigs | WriteConfigs | CopyConfigs>,
  ref: ConfigRef,
): boolean {
  const { action } = grant
  const isAnywhere = action.action === 'copy_configs'
  if (!isAnywhere && ref.namespace !== action.namespace) return false
  const needsItemCheck = isAnywhere || action.action === 'see_configs'
  return !needsItemCheck || grant.may({ verb: 'read', ...configResource(ref) })
}
