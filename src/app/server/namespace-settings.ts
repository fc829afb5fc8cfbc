/**
 * Applies the settings that name namespaces. A setting may use a namespace's name or alias, which
 * are stored data, so its meaning is worked out again whenever the namespaces change.
 */
import { isDeepStrictEqual } from 'node:util'
import { serverFault, type ServerFault } from '../../core/problems/server-faults.ts'
import { parseNamespaceId, type NamespaceId } from '../../core/registry/ids.ts'
import { NamespaceIndex, type NamedNamespace } from '../../core/registry/namespace-keys.ts'
import { listClientKinds, type ClientKind } from '../../core/risks/client-kinds.ts'
import { internalGrant } from '../../engine/auth/authorizer.ts'
import type { Engine } from '../../engine/engine.ts'
import { ignore } from '../../kernel/errors.ts'
import { findKeyDefects, listNamespaceKeys } from '../settings/namespace-keys.ts'
import type { Settings } from '../settings/settings.ts'
import type { DnsSubsystem } from './dns.ts'
import { listNamespacePolicies, sitesOf } from './dns/settings.ts'

/** The most defects of one setting that the status names. */
const DEFECTS_MAX = 5

type Dns = Pick<DnsSubsystem, 'visibility' | 'policies' | 'publisher'>

export class NamespaceSettings {
  /** The kinds of client that the guard judges a change for. The array is changed in place. */
  readonly clientKinds: ClientKind[] = []
  /** The bridges and webhooks of the settings, with the IDs of their namespaces. */
  resolved: Pick<Settings, 'bridge' | 'notify'>
  /** Called when a change of the namespaces has changed `resolved`. */
  onResolved: () => void = ignore
  readonly #dns: Dns
  /** The settings in effect, which omit the changes that need a restart. */
  #settings: Settings
  #engine: Engine | undefined

  constructor(settings: Settings, dns: Dns) {
    this.#settings = this.resolved = settings
    this.#dns = dns
    dns.visibility.onChange = () => this.#updateClientKinds()
    this.#updateClientKinds()
  }

  /** Follows an engine's namespaces. Call this before the engine starts. */
  follow(engine: Engine): void {
    this.#engine = engine
    engine.namespaces.onChange = () => {
      const before = this.resolved
      this.#update(engine)
      if (!isDeepStrictEqual(before, this.resolved)) this.onResolved()
    }
    this.#update(engine)
    // The store delivers instances before namespaces. Until it has delivered both, nobody knows
    // which services a view hides.
    if (this.#settings.dns.namespaceNetworks.size > 0)
      void this.#dns.publisher.holdUntil(engine.records.store.loaded)
  }

  reload({ bridge, notify, dns: { namespaceNetworks } }: Settings): void {
    const dns = { ...this.#settings.dns, namespaceNetworks }
    this.#settings = { ...this.#settings, bridge, notify, dns }
    if (this.#engine !== undefined) this.#update(this.#engine)
  }

  /** Returns a fault for each setting that names a namespace in vain. */
  listFaults(): readonly ServerFault[] {
    const engine = this.#engine
    if (engine === undefined || engine.naming.isLoading) return []
    if (engine.namespaces.settingKeys.length === 0) return []
    const withConfigs = engine.configs.usedNamespaces(internalGrant({ action: 'know_oneself' }))
    const inUse = [...engine.registry.snapshot.namespaces.keys(), ...withConfigs]
    const defects = findKeyDefects(this.#settings, listNamespaces(engine, inUse))
    return Array.from(
      Map.groupBy(defects, ({ setting }) => setting),
      ([setting, all]) => {
        const texts = all.slice(0, DEFECTS_MAX).map(({ text }) => text)
        return serverFault('namespace_unmatched', setting, texts.join(', and '))
      },
    )
  }

  #update(engine: Engine): void {
    const settings = this.#settings
    const { namespaceAliases } = settings.dns
    const namespaces = listNamespaces(engine, namespaceAliases.values())
    const index = new NamespaceIndex(namespaces, namespaceAliases)
    engine.namespaces.settingKeys = listNamespaceKeys(settings)
    this.#dns.visibility.setNamespaces(index)
    this.#updatePolicies(index)
    this.resolved = {
      notify: settings.notify.map((webhook) => resolveWebhook(webhook, index)),
      bridge: settings.bridge.map((bridge) => resolveBridge(bridge, index, engine)),
    }
  }

  #updatePolicies(index: NamespaceIndex): void {
    const { policies, publisher } = this.#dns
    const before = new Map(policies)
    policies.clear()
    for (const [id, policy] of listNamespacePolicies(this.#settings, index))
      policies.set(id, policy)
    publisher.republish((id) => !isDeepStrictEqual(before.get(id), policies.get(id)))
  }

  #updateClientKinds(): void {
    const kinds = listClientKinds(sitesOf(this.#settings), this.#dns.visibility.views)
    this.clientKinds.splice(0, Infinity, ...kinds)
  }
}

/** Returns the created namespaces, and those of `others` that nobody has created. */
function listNamespaces(
  { namespaces }: Engine,
  others: Iterable<NamespaceId>,
): readonly NamedNamespace[] {
  const implicit = [...new Set(others)].filter((id) => !namespaces.has(id))
  return [...namespaces.created, ...implicit.map((id) => ({ id, name: id }))]
}

type Webhook = Settings['notify'][number]
type Bridge = Settings['bridge'][number]

function resolveWebhook(webhook: Webhook, index: NamespaceIndex): Webhook {
  return { ...webhook, namespaces: [...index.assign(webhook.namespaces, 'exact').keys()] }
}

/**
 * A bridge opens a connection for each namespace that it lists. A key that is the name or alias of
 * a namespace therefore stands for itself only if a namespace with that ID is in use too.
 */
function resolveBridge(bridge: Bridge, index: NamespaceIndex, { namespaces }: Engine): Bridge {
  const ids = bridge.namespaces.flatMap((text) => {
    const found = index.find({ text, match: 'exact' }).map(parseNamespaceId)
    return found.length === 0 || namespaces.aliases.hasServices(text) ? [text, ...found] : found
  })
  return { ...bridge, namespaces: [...new Set(ids)] }
}
