import type { ConfigRef } from '../../core/config/state.ts'
import type {
  AdminAction,
  ReadOwnAccount,
  ListNamespaces,
  PublicAction,
  ReadConfig,
  ReadMetrics,
  ReadService,
  BrowseChanges,
  BrowseConfigs,
  BrowseServices,
  WriteConfig,
  WriteService,
} from '../../engine/auth/actions.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import type { ServiceRef } from '../../core/registry/state.ts'

interface HasService {
  readonly ref: ServiceRef
}

export function open(): PublicAction {
  return { action: 'open' }
}

export function admin(): AdminAction {
  return { action: 'admin' }
}

export function metrics(): ReadMetrics {
  return { action: 'metrics' }
}

export function listsNamespaces(): ListNamespaces {
  return { action: 'list_namespaces' }
}

export function readsOwnAccount(): ReadOwnAccount {
  return { action: 'know_oneself' }
}

export function seesServices({ namespace }: { readonly namespace: NamespaceId }): BrowseServices {
  return { action: 'see_services', namespace }
}

export function seesConfigs({ namespace }: { readonly namespace: NamespaceId }): BrowseConfigs {
  return { action: 'see_configs', namespace }
}

export function seesChanges({ namespace }: { readonly namespace: NamespaceId }): BrowseChanges {
  return { action: 'see_changes', namespace }
}

interface HasConfig {
  readonly config: ConfigRef
}

export function readsConfig({ config }: HasConfig): ReadConfig {
  return { action: 'read_config', config }
}

export function writesConfig({ config }: HasConfig): WriteConfig {
  return { action: 'write_config', config }
}

export function readsService({ ref }: HasService): ReadService {
  return { action: 'read', service: ref }
}

/**
 * Builds the permission-check input for an instance's registration: a write to the service,
 * together with the instance concerned.
 */
export function keepsAlive(
  service: ServiceRef,
  instance: NonNullable<WriteService['alive']>[number],
): WriteService {
  return { action: 'write', service, alive: [instance] }
}

/** Like `keepsAlive`, for a heartbeat, which counts even if it is read late. */
export function sendsHeartbeat(
  service: ServiceRef,
  instance: NonNullable<WriteService['alive']>[number],
  heartbeatAt: number,
): WriteService {
  return { action: 'write', service, alive: [instance], heartbeatAt }
}

export function writesService({ ref }: HasService): WriteService {
  return { action: 'write', service: ref }
}
