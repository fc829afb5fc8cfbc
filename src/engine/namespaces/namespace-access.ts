import { ANONYMOUS } from '../../core/auth/ids.ts'
import {
  listNamespaceGrants,
  planAnonymousRevocation,
  predatesDeletion,
  type NamespaceGrant,
} from '../../core/auth/namespace-grants.ts'
import { parseNamespaceId, type NamespaceId } from '../../core/registry/ids.ts'
import { isClosed } from '../../core/registry/instance.ts'
import type { EntryChange } from '../../core/store/write.ts'
import { tryParse } from '../../kernel/try-parse.ts'
import type { Accounts } from '../auth/accounts.ts'
import type { AdminAction } from '../auth/actions.ts'
import type { Audit } from '../auth/audit.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Registry } from '../registry/registry.ts'
import type { Namespaces } from './namespaces.ts'
import { servicesOf } from '../../core/registry/state.ts'

interface NamespaceAccessDeps {
  readonly accounts: Pick<Accounts, 'list' | 'role'>
  readonly audit: Pick<Audit, 'list'>
  readonly configs: { refs(): Iterable<{ readonly namespace: NamespaceId }> }
  readonly namespaces: Pick<Namespaces, 'has'>
  readonly registry: Pick<Registry, 'snapshot' | 'load'>
}

interface LeftoverGrant extends NamespaceGrant {
  readonly state: 'missing' | 'implicit' | 'recreated'
}

/** Ends or lists the grants that outlive their namespace. */
export class NamespaceAccess {
  readonly #deps: NamespaceAccessDeps

  constructor(deps: NamespaceAccessDeps) {
    this.#deps = deps
  }

  /**
   * Returns the writes that accompany the deletion of a namespace. Its services and configs survive
   * the deletion, so anonymous clients lose their access only if there are none.
   */
  entriesForRemoval(grant: Grant<AdminAction>, id: NamespaceId): readonly EntryChange[] {
    const { accounts, registry } = this.#deps
    const changes = planAnonymousRevocation(id, accounts.list(grant), (name) => accounts.role(name))
    if (changes.length === 0) return []
    registry.load.checkFinished()
    return this.#hasServices(id) || this.#listConfigNamespaces().has(id) ? [] : changes
  }

  /** Lists the grants that may have been meant for a namespace that was since deleted. */
  listLeftovers(grant: Grant<AdminAction>): readonly LeftoverGrant[] {
    const { accounts, audit, namespaces } = this.#deps
    const records = audit.list(grant)
    let withConfigs: ReadonlySet<NamespaceId> | undefined
    return accounts
      .list(grant)
      .flatMap((account) => listNamespaceGrants(account, (name) => accounts.role(name)))
      .flatMap((each): readonly LeftoverGrant[] => {
        const id = tryParse(() => parseNamespaceId(each.namespace))
        if (id === undefined) return []
        if (namespaces.has(id)) {
          const isInherited = each.account === ANONYMOUS && predatesDeletion(each, records)
          return isInherited ? [{ ...each, state: 'recreated' }] : []
        }
        withConfigs ??= this.#listConfigNamespaces()
        const isInUse = withConfigs.has(id) || this.#hasServices(id)
        return [{ ...each, state: isInUse ? 'implicit' : 'missing' }]
      })
  }

  /** Ignores the services that only wait for their removal after the last client has left. */
  #hasServices(id: NamespaceId): boolean {
    return servicesOf(this.#deps.registry.snapshot.namespaces.get(id)).some(
      ({ declared, instances }) => declared || !instances.list.every(isClosed),
    )
  }

  #listConfigNamespaces(): ReadonlySet<NamespaceId> {
    return new Set(Iterator.from(this.#deps.configs.refs()).map(({ namespace }) => namespace))
  }
}
