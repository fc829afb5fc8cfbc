import { nameKey, parseName } from '../../core/dns/name.ts'
import { RecordDraft } from '../../core/dns/stored/draft.ts'
import { isSameEntry, DNS_PREFIX, toEntryChange } from '../../core/dns/stored/storage-format.ts'
import { isComplete } from '../../core/dns/stored/record-tree.ts'
import {
  parseKeySecret,
  checkKeyPatterns,
  KEY_PREFIX,
  readZoneKey,
  type ZoneKey,
} from '../../core/dns/stored/zone-keys.ts'
import type { UpdateAccess } from '../../core/dns/update/outcome.ts'
import { CairnError, CapacityError } from '../../kernel/errors.ts'
import type { Action, AdminAction } from '../auth/actions.ts'
import type { Audit } from '../auth/audit.ts'
import type { Grant } from '../auth/authorizer.ts'
import { authorOf, type StoreClient } from '../store/store-client.ts'
import type { RecordLock } from './record-lock.ts'
import { zoneNotFound, type RecordStore } from './record-store.ts'

/** Every DNS thread gets all keys after each change. */
const KEYS_MAX = 1_000

export interface ListedKey extends Omit<ZoneKey, 'secret'> {
  readonly name: string
  /** True if a key of `dns.tsig_keys` has the same name, and takes this key's place. */
  readonly isHidden: boolean
  readonly algorithm: string
}

interface ZoneKeysDeps {
  readonly store: RecordStore
  readonly lock: RecordLock
  readonly durable: Pick<StoreClient, 'addConsumer'>
  readonly audit: Pick<Audit, 'write'>
  /** The names in `dns.tsig_keys`, each with a final dot. */
  readonly transferKeys?: readonly string[] | undefined
}

/** The stored TSIG keys, with which clients update and transfer stored zones. */
export class ZoneKeys {
  /** Called on every member when a key has been added, changed or deleted. */
  onChange: ((name: string) => void) | undefined
  readonly #deps: ZoneKeysDeps
  readonly #keys = new Map<string, ZoneKey>()

  constructor(deps: ZoneKeysDeps) {
    this.#deps = deps
    deps.durable.addConsumer({
      prefix: KEY_PREFIX,
      read: readZoneKey,
      apply: (changes) => {
        for (const [name, key] of changes) {
          if (key === undefined) this.#keys.delete(name)
          else this.#keys.set(name, key)
          this.onChange?.(name)
        }
        deps.store.announceAccess()
      },
    })
  }

  get size(): number {
    return this.#keys.size
  }

  /** The zones and keys for the DNS threads. No key transfers a zone file. */
  get access(): UpdateAccess {
    const { store } = this.#deps
    const keys = Array.from(this.#keys, ([name, { secret, zones, mayTransfer }]) => {
      const transferred = mayTransfer ? zones.filter((zone) => store.isServed(zone)) : []
      const wire = { name: parseName(name), ...parseKeySecret(secret) }
      return { ...wire, transferZones: transferred.map(toNameKey) }
    })
    return { zones: new Set(store.tree.zones.keys().map(toNameKey)), keys }
  }

  find(name: string): ZoneKey | undefined {
    return this.#keys.get(name)
  }

  hasKeyFor(apex: string): boolean {
    return this.#keys.values().some(({ zones }) => zones.includes(apex))
  }

  list(_grant: Grant<AdminAction>): readonly ListedKey[] {
    const keys = Array.from(this.#keys, ([name, { secret, zones, names, types, mayTransfer }]) => {
      return {
        name,
        zones,
        names,
        types,
        mayTransfer,
        isHidden: this.#isTransferKey(name),
        algorithm: `hmac-${parseKeySecret(secret).hash}`,
      }
    })
    return keys.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** Returns false if the key exists with the same secret and limits. */
  async add(grant: Grant<AdminAction>, name: string, key: ZoneKey): Promise<boolean> {
    const { lock } = this.#deps
    checkKeyPatterns(key)
    if (this.#isTransferKey(name)) {
      const message = `dns.tsig_keys has a key named ${name}: choose another name`
      throw new CairnError('conflict', message, { reason: 'key_in_settings', values: [name] })
    }
    return await this.#write(grant, 'zone_key_added', name, (before) => {
      lock.checkKeys()
      this.#checkZones(key)
      if (before !== undefined && isSameEntry(before, { ...before, ...key })) return before
      if (before !== undefined) {
        const message = `the key ${name} exists, and keeps its secret`
        throw new CairnError('already_exists', message, { reason: 'key_exists', values: [name] })
      }
      if (this.size >= KEYS_MAX) throw new CapacityError(`the limit of ${KEYS_MAX} keys is reached`)
      return key
    })
  }

  /** Replaces the given limits of a key, and keeps its secret. Returns false if it had them. */
  setLimits(
    grant: Grant<AdminAction>,
    name: string,
    limits: Partial<Omit<ZoneKey, 'secret'>>,
  ): Promise<boolean> {
    return this.#write(grant, 'zone_key_set', name, (before) => {
      if (before === undefined) throw new CairnError('not_found', `the key ${name} does not exist`)
      const after = { ...before, ...limits }
      checkKeyPatterns(after)
      this.#checkZones(after)
      return isSameEntry(before, after) ? before : after
    })
  }

  /** Returns false if the key did not exist. */
  remove(grant: Grant<AdminAction>, name: string): Promise<boolean> {
    return this.#write(grant, 'zone_key_removed', name, () => undefined)
  }

  /** Takes a zone from its keys, so that they do not return with a new zone of that name. */
  async leaveZone(grant: Grant<Action>, apex: string): Promise<void> {
    for (const [name, { zones }] of this.#keys) {
      if (!zones.includes(apex)) continue
      const operation = zones.length > 1 ? 'zone_key_changed' : 'zone_key_removed'
      await this.#write(grant, operation, name, (before) => {
        const others = before?.zones.filter((zone) => zone !== apex) ?? []
        return before && others.length > 0 ? { ...before, zones: others } : undefined
      })
    }
  }

  /** Also changes the head, so that an update which was decided with the old key fails. */
  async #write(
    grant: Grant<Action>,
    operation: string,
    name: string,
    decide: (before: ZoneKey | undefined) => ZoneKey | undefined,
  ): Promise<boolean> {
    const { store, lock, audit } = this.#deps
    const outcome = await audit.write(grant, operation, name, () => {
      lock.check(grant)
      const before = this.#keys.get(name)
      const after = decide(before)
      if (before === after) return { changes: [], outcome: 'unchanged' }
      const head = new RecordDraft(store.tree).toEntries(authorOf(grant))
      const changes = [...head, toEntryChange(KEY_PREFIX + name, after)]
      return { changes, outcome: 'done', guardedPrefix: DNS_PREFIX }
    })
    await store.whenCompiled()
    return outcome === 'done'
  }

  #checkZones({ zones }: ZoneKey): void {
    const missing = zones.find((zone) => !isComplete(this.#deps.store.tree.zones.get(zone)))
    if (missing !== undefined) throw zoneNotFound(missing)
  }

  #isTransferKey(name: string): boolean {
    return this.#deps.transferKeys?.includes(`${name}.`) === true
  }
}

function toNameKey(name: string): string {
  return nameKey(parseName(name))
}
