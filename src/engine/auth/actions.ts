import { ANONYMOUS, type AccountName } from '../../core/auth/ids.ts'
import { resourceOf, type RequiredPermission } from '../../core/auth/permissions.ts'
import {
  hasRecordRight,
  isPermitted,
  canAccessNamespace,
  isPermittedOnAny,
  mayWriteAnyConfig,
  METRICS_ROLE,
  type EffectivePermissions,
  permittedServices,
} from '../../core/auth/roles.ts'
import type { ConfigRef } from '../../core/config/state.ts'
import type { GroupName, NamespaceId } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { AccessRecord } from './access-log.ts'

/**
 * The operation that a request must be authorized for, and its target. Every endpoint declares one;
 * there is no default.
 */
export type Action =
  | PublicAction
  | AdminAction
  | ReadService
  | WriteService
  | DrainHosts
  | WriteServices
  | ReadServices
  | ReadConfig
  | WriteConfig
  | ReadConfigs
  | WriteConfigs
  | CopyConfigs
  | RemoveConfigs
  | ListenConfigs
  | ListNamespaces
  | BrowseServices
  | BrowseConfigs
  | BrowseChanges
  | ReadOwnAccount
  | ReadMetrics
  | ReadRecords
  | WriteRecords
  | ChangePassword

/** An action that needs no permission, such as a health check or login. */
export interface PublicAction {
  readonly action: 'open'
}

/** An action that affects the whole server and requires an administrator. */
export interface AdminAction {
  readonly action: 'admin'
}

export interface ReadService {
  readonly action: 'read'
  readonly service: ServiceRef
}

export interface WriteService {
  readonly action: 'write'
  readonly service: ServiceRef
  /** The instances named in a heartbeat or registration request. Absent for other writes. */
  readonly alive?: readonly Pick<Instance, 'kind' | 'ip' | 'port'>[]
  /**
   * The monotonic time at which a heartbeat reached this host. Absent for other writes. Unlike
   * those, a heartbeat gets its grant even if it is stale, and its use case must allow for that.
   */
  readonly heartbeatAt?: number
}

/** Permission to request a host's drain or its end. Each service is then checked separately. */
export interface DrainHosts {
  readonly action: 'drain_hosts'
}

/** Permission to apply the definitions of several services. Each is then checked separately. */
export interface WriteServices {
  readonly action: 'write_services'
}

/** Permission to list the services of a namespace or of one of its groups. */
export interface ReadServices {
  readonly action: 'list'
  readonly namespace: NamespaceId
  readonly group: GroupName | undefined
}

export interface ReadConfig {
  readonly action: 'read_config'
  readonly config: ConfigRef
}

export interface WriteConfig {
  readonly action: 'write_config'
  readonly config: ConfigRef
}

/** Permission to read all configs of a namespace. */
export interface ReadConfigs {
  readonly action: 'list_configs'
  readonly namespace: NamespaceId
}

/** Permission to write any config of a namespace. */
export interface WriteConfigs {
  readonly action: 'write_configs'
  readonly namespace: NamespaceId
}

/** Permission to copy configs from any namespace into `namespace`. */
export interface CopyConfigs {
  readonly action: 'copy_configs'
  readonly namespace: NamespaceId
}

/**
 * Permission to request deletion of configs by ID, in any namespace. Write permission for each
 * config is checked separately during the deletion.
 */
export interface RemoveConfigs {
  readonly action: 'remove_configs'
  /** If set, configs of other namespaces are left alone. */
  readonly within?: NamespaceId | undefined
}

/** Permission to be notified of config changes. It does not include reading the content. */
export interface ListenConfigs {
  readonly action: 'listen_configs'
  readonly configs: readonly ConfigRef[]
}

/** Permission to list the namespaces in which the account has any permission. */
export interface ListNamespaces {
  readonly action: 'list_namespaces'
}

/** Permission to browse a namespace's services. The client must be allowed to read at least one. */
export interface BrowseServices {
  readonly action: 'see_services'
  readonly namespace: NamespaceId
}

/** Permission to browse a namespace's configs. The client must be allowed to read at least one. */
export interface BrowseConfigs {
  readonly action: 'see_configs'
  readonly namespace: NamespaceId
}

/** Permission to view changes in a namespace, limited to resources that the client may read. */
export interface BrowseChanges {
  readonly action: 'see_changes'
  readonly namespace: NamespaceId
}

/** Permission to read the caller's own identity and permissions. Always granted. */
export interface ReadOwnAccount {
  readonly action: 'know_oneself'
}

/** Permission to change a password. Users may change their own; administrators may change any. */
export interface ChangePassword {
  readonly action: 'change_password'
  readonly account: AccountName
}

/** Permission to read some DNS records. Each name is then checked separately. */
export interface ReadRecords {
  readonly action: 'read_records'
}

/** Permission to change some DNS records. Each name is then checked separately. */
export interface WriteRecords {
  readonly action: 'write_records'
}

export interface ReadMetrics {
  readonly action: 'metrics'
}

/**
 * Actions that modify state. They are rejected if this server process may have been paused since
 * the request was sent, because the client may have given up meanwhile.
 */
export const WRITE_ACTIONS: ReadonlySet<Action['action']> = new Set<Action['action']>([
  'admin',
  'write',
  'drain_hosts',
  'write_services',
  'write_config',
  'write_configs',
  'copy_configs',
  'remove_configs',
  'change_password',
  'write_records',
])

export function summarizeAction(action: Action): Pick<AccessRecord, 'namespace' | 'does'> {
  const does = WRITE_ACTIONS.has(action.action) ? 'writes' : 'reads'
  if ('service' in action) return { namespace: action.service.namespace, does }
  if ('config' in action) return { namespace: action.config.namespace, does }
  if ('configs' in action) return { namespace: action.configs[0]?.namespace, does }
  return { namespace: 'namespace' in action ? action.namespace : undefined, does }
}

/** Returns the service or config of an action, in the form that a permission uses. */
export function describeResource(action: Action): string | undefined {
  if ('service' in action) return resourceOf({ ...action.service, subject: 'naming' })
  if (action.action === 'list') {
    const { namespace, group = '*' } = action
    return resourceOf({ namespace, group, subject: 'naming', name: '*' })
  }
  const [config] = 'configs' in action ? action.configs : 'config' in action ? [action.config] : []
  return config && resourceOf({ ...config, subject: 'config', name: config.dataId })
}

/** Returns true if an account with the given permissions may perform the action. */
export function allows(
  permissions: EffectivePermissions,
  action: Action,
  account: AccountName,
): boolean {
  if (permissions.isAdmin) return true
  switch (action.action) {
    case 'open':
    case 'know_oneself':
      return true
    case 'see_services':
      return isPermittedOnAny(permissions, {
        verb: 'read',
        subject: 'naming',
        namespace: action.namespace,
      })
    case 'see_configs':
      return isPermittedOnAny(permissions, {
        verb: 'read',
        subject: 'config',
        namespace: action.namespace,
      })
    case 'see_changes':
      return canAccessNamespace(permissions, action.namespace)
    case 'admin':
      return false
    case 'metrics':
      return permissions.roles.has(METRICS_ROLE)
    case 'change_password':
      return action.account === account && account !== ANONYMOUS
    case 'list_namespaces':
      return permissions.permissions.length > 0
    case 'drain_hosts':
    case 'write_services':
      return permittedServices(permissions, 'write').length > 0
    case 'read_records':
    case 'write_records':
      return hasRecordRight(permissions, action.action === 'read_records' ? 'read' : 'write')
    case 'remove_configs':
      return mayWriteAnyConfig(permissions)
    case 'listen_configs':
      return action.configs.some((config) =>
        isPermitted(permissions, { verb: 'read', ...configResource(config) }),
      )
    default:
      return isPermitted(permissions, requiredPermission(action))
  }
}

type ResourceAction =
  | ReadService
  | WriteService
  | ReadServices
  | ReadConfig
  | WriteConfig
  | ReadConfigs
  | WriteConfigs
  | CopyConfigs

function requiredPermission(request: ResourceAction): RequiredPermission {
  if ('service' in request) {
    const { namespace, group, name } = request.service
    return { verb: request.action, subject: 'naming', namespace, group, name }
  }
  if ('config' in request) {
    return {
      verb: request.action === 'read_config' ? 'read' : 'write',
      ...configResource(request.config),
    }
  }
  const { action, namespace } = request
  if (action === 'list') {
    return { verb: 'read', subject: 'naming', namespace, group: request.group }
  }
  return { verb: action === 'list_configs' ? 'read' : 'write', subject: 'config', namespace }
}

export function configResource({
  namespace,
  group,
  dataId,
}: ConfigRef): Omit<RequiredPermission, 'verb'> {
  return { subject: 'config', namespace, group, name: dataId }
}
