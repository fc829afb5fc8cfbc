import { ANONYMOUS, parseRoleName, type RoleName } from '../../core/auth/ids.ts'
import {
  accountEntry,
  administratorsEntry,
  roleEntry,
  ROLE_PREFIX,
} from '../../core/auth/storage-format.ts'
import { appliesToNamespace } from '../../core/auth/permissions.ts'
import {
  ANONYMOUS_ACCOUNT,
  builtInPermissions,
  METRICS_ROLE,
  stillOpenRole,
  STILL_OPEN_ROLE,
} from '../../core/auth/roles.ts'
import type { Account, Administrators } from '../../core/auth/state.ts'
import type { EntryChange } from '../../core/store/write.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import { ignore, invalid } from '../../kernel/errors.ts'
import { internalGrant, type Grant } from './authorizer.ts'
import type { AdminAction } from './actions.ts'
import type { Accounts } from './accounts.ts'
import type { Audit } from './audit.ts'
import { INTERNAL_WRITE, type StoreClient, type MaybePromise } from '../store/store-client.ts'
import type { Telemetry } from '../ports.ts'

/** Inputs to the startup decision on whether authentication may be disabled. */
export interface StartupConditions {
  /** Whether the server is reachable only from its own host. */
  readonly isLocal: boolean
  /** Whether the settings explicitly allow running without authentication. */
  readonly mayBeOpen: boolean
  /** Whether the data directory is new, meaning that no earlier version has used it. */
  readonly isNew: boolean
  /** Whether the server is a cluster member, in which case all members share the decision. */
  readonly isMember: boolean
  /** The server required authentication when it last ran with this data directory. */
  readonly wasClosed?: boolean
}

interface AccessGap {
  readonly role: RoleName
  readonly namespaces: readonly string[]
}

export interface AnonymousAccessDeps {
  readonly accounts: Accounts
  readonly durable: Pick<StoreClient, 'write' | 'size'>
  readonly telemetry: Pick<Telemetry, 'event'>
  readonly audit: Pick<Audit, 'write'>
}

const DONE = { changes: [], outcome: 'done' } as const

const LOOPBACK_ONLY_MESSAGE =
  'server.listen: refusing to listen on the network without authentication. ' +
  'Run `cairn auth enable`, or set access.allow_unauthenticated = true'

const STAYS_CLOSED_MESSAGE =
  'the setting has no effect, because the stored data requires authentication: ' +
  'remove the setting, or run `cairn auth disable`'

/**
 * Controls whether unauthenticated requests have full access, either server-wide or in some
 * namespaces.
 */
export class AnonymousAccess {
  readonly #deps: AnonymousAccessDeps
  /** Returns further entries for the write that enables authentication. */
  entriesOnClose: ((grant: Grant<AdminAction>) => readonly EntryChange[]) | undefined

  constructor(deps: AnonymousAccessDeps) {
    this.#deps = deps
  }

  /** Whether authentication is required but no administrator account exists yet. */
  get isLocked(): boolean {
    return !this.#deps.accounts.isOpen && !this.#deps.accounts.hasAdministrator
  }

  /**
   * The namespaces that require authentication while all other namespaces allow anonymous access.
   * Undefined if the server is not in this mode.
   */
  get closedNamespaces(): readonly string[] | undefined {
    const { accounts } = this.#deps
    if (accounts.isOpen || !this.#anonymous.roles.includes(STILL_OPEN_ROLE)) return undefined
    return accounts.role(STILL_OPEN_ROLE)?.rights[0]?.except ?? []
  }

  /**
   * The roles of the `anonymous` account. Omits the internal `STILL_OPEN_ROLE`, which grants
   * anonymous access to all but some namespaces.
   */
  get roles(): readonly RoleName[] {
    return this.#anonymous.roles.filter((role) => role !== STILL_OPEN_ROLE)
  }

  /**
   * The roles of the `anonymous` account that grant access to namespaces which are meant to require
   * authentication. Each role is listed with those namespaces.
   */
  get gaps(): readonly AccessGap[] {
    const { accounts } = this.#deps
    return this.roles.flatMap((role) => {
      const rights = accounts.role(role)?.rights ?? builtInPermissions(role) ?? []
      const namespaces = (this.closedNamespaces ?? []).filter((namespace) => {
        return rights.some((right) => appliesToNamespace(right, namespace))
      })
      return namespaces.length === 0 ? [] : [{ role, namespaces }]
    })
  }

  /**
   * Requires authentication for one namespace, or for all if `namespace` is undefined. This cannot
   * lock the operator out, even if no account exists yet, because the server generates a
   * full-access key at each start.
   */
  close(grant: Grant<AdminAction>, namespace: NamespaceId | undefined): MaybePromise<'done'> {
    return this.#deps.audit.write(grant, 'closed', namespace ?? 'all', () => {
      const { accounts } = this.#deps
      const names = new Set(accounts.administrators?.names)
      names.delete(ANONYMOUS)
      const changes = accounts.isOpen ? [administratorsEntry({ names })] : []
      if (accounts.isOpen) changes.push(...(this.entriesOnClose?.(grant) ?? []))
      const { roles } = this.#anonymous
      if (namespace === undefined) {
        changes.push(this.#withRoles(roles.filter((role) => role === METRICS_ROLE)))
        return { changes: [...changes, ...this.#withoutStillOpen()], outcome: 'done' }
      }
      const remaining = roles.filter((role) => !role.endsWith(`@${namespace}`))
      const closed = accounts.isOpen ? [] : this.closedNamespaces
      if (closed === undefined) changes.push(this.#withRoles(remaining))
      else {
        changes.push(roleEntry(stillOpenRole([...new Set([...closed, namespace])])))
        changes.push(this.#withRoles([...new Set([...remaining, STILL_OPEN_ROLE])]))
      }
      return { changes, outcome: 'done' }
    })
  }

  /**
   * Allows anonymous access to one namespace. If `namespace` is undefined, disables authentication
   * for the whole server.
   */
  open(grant: Grant<AdminAction>, namespace: NamespaceId | undefined): MaybePromise<'done'> {
    return this.#deps.audit.write(grant, 'opened', namespace ?? 'all', () => {
      const { administrators, isOpen } = this.#deps.accounts
      if (namespace === undefined) {
        const names = new Set([...(administrators?.names ?? []), ANONYMOUS])
        const changes = [administratorsEntry({ names }), ...this.#withoutStillOpen()]
        if (this.closedNamespaces !== undefined) changes.push(this.#withRoles(this.roles))
        return { changes, outcome: 'done' }
      }
      if (isOpen) return DONE
      const closed = this.closedNamespaces?.filter((id) => id !== namespace)
      if (closed !== undefined)
        return { changes: [roleEntry(stillOpenRole(closed))], outcome: 'done' }
      const role = parseRoleName(`writer@${namespace}`)
      const roles = new Set([...this.#anonymous.roles, role])
      return { changes: [this.#withRoles([...roles])], outcome: 'done' }
    })
  }

  /**
   * Stores the initial authentication mode if the store has none, then checks that the mode is
   * safe. Rejects with `invalid_argument` if authentication was disabled only because the server
   * listened on loopback, and the server is now reachable from the network.
   */
  async initialize(conditions: StartupConditions): Promise<void> {
    const { accounts, durable, telemetry } = this.#deps
    const { isLocal, mayBeOpen, isNew, isMember } = conditions
    if (accounts.administrators === undefined) {
      const isFirst = isNew && durable.size === 0
      const administrators = initialAdministrators(isFirst, conditions)
      const written = durable.write(INTERNAL_WRITE, () => {
        if (accounts.administrators !== undefined) return DONE
        // A store without a record of `anonymous` gives it the role `metrics`, as it always has.
        const anonymous = isFirst ? [this.#withRoles([])] : []
        return { changes: [administratorsEntry(administrators), ...anonymous], outcome: 'done' }
      })
      // An existing registry must start even if this write cannot succeed now.
      if (isFirst || conditions.wasClosed === true) await written
      else void Promise.resolve(written).catch(ignore)
    } else if (accounts.isOpen && conditions.wasClosed === true && !isMember) {
      // Nobody can open a stopped server, so its database is an older copy or has lost writes.
      await this.close(internalGrant({ action: 'admin' }), undefined)
    }
    const obstacle = this.findStartObstacle(conditions)
    if (obstacle !== undefined) throw invalid(obstacle)
    if (mayBeOpen && !accounts.isOpen && this.closedNamespaces === undefined) {
      const where = 'access.allow_unauthenticated'
      telemetry.event('warn', 'setting_suspicious', { where, message: STAYS_CLOSED_MESSAGE })
    }
    if (!accounts.isOpen || isLocal || mayBeOpen) return
    const opened = accounts.administrators?.opened ?? 'by_update'
    if (opened === 'by_update') {
      telemetry.event('warn', 'open_to_network', { message: OPEN_TO_NETWORK })
    } else {
      // A standalone server has migrated its data into a new cluster.
      await this.close(internalGrant({ action: 'admin' }), undefined)
    }
  }

  /** Returns why a server with this data must not start under these conditions, or undefined. */
  findStartObstacle(conditions: Omit<StartupConditions, 'isNew'>): string | undefined {
    const { isOpen, administrators } = this.#deps.accounts
    if (!isOpen || conditions.isLocal || conditions.mayBeOpen || conditions.isMember)
      return undefined
    return administrators?.opened === 'on_loopback' ? LOOPBACK_ONLY_MESSAGE : undefined
  }

  /**
   * Calls `listener` with whether authentication is disabled, immediately and after each change.
   * Also rewrites the list of administrators if the store loses it, for example when an older
   * version restores a backup. Otherwise the next cluster member to start would mistake the missing
   * list for an upgrade and disable authentication.
   */
  watch(listener: (isOpen: boolean) => void): void {
    const { accounts, durable } = this.#deps
    let isMissing = false
    const writeBack = async (): Promise<void> => {
      await durable.write(INTERNAL_WRITE, () => {
        const { administrators, isOpen } = accounts
        if (!isMissing || isOpen || administrators === undefined) return DONE
        return { changes: [administratorsEntry(administrators)], outcome: 'done' }
      })
    }
    accounts.onAdministratorsChange = (isLost) => {
      isMissing = isLost
      listener(accounts.isOpen)
      // Deferred, because the store is still applying the change.
      if (isLost) Promise.resolve().then(writeBack).catch(ignore)
    }
    listener(accounts.isOpen)
  }

  get #anonymous(): Account {
    return this.#deps.accounts.find(ANONYMOUS) ?? ANONYMOUS_ACCOUNT
  }

  /**
   * Returns the store change that deletes `STILL_OPEN_ROLE`, the internal role that grants
   * anonymous access to all but some namespaces. Returns no changes if the role does not exist.
   */
  #withoutStillOpen(): readonly EntryChange[] {
    if (this.#deps.accounts.role(STILL_OPEN_ROLE) === undefined) return []
    return [{ key: ROLE_PREFIX + STILL_OPEN_ROLE, value: undefined }]
  }

  #withRoles(roles: readonly RoleName[]): EntryChange {
    return accountEntry({ ...this.#anonymous, roles })
  }
}

export const OPEN_TO_NETWORK =
  'authentication is disabled, so any client can change any data: run `cairn auth enable`'

function initialAdministrators(
  isFirst: boolean,
  { isLocal, mayBeOpen, wasClosed = false }: StartupConditions,
): Administrators {
  // The data was lost, or replaced by a copy from before logins existed. Only an explicit
  // `access.allow_unauthenticated` opens an emptied store: a loopback address may be behind a
  // reverse proxy.
  if (wasClosed && !(isFirst && mayBeOpen)) return { names: new Set() }
  const everybody = new Set([ANONYMOUS])
  if (mayBeOpen) return { names: everybody }
  if (isLocal) return { names: everybody, opened: 'on_loopback' }
  // An upgrade must not lock out the clients of an existing registry.
  return isFirst ? { names: new Set() } : { names: everybody, opened: 'by_update' }
}
