import { join } from 'node:path'
import { SystemClock } from '../../src/adapters/clock/system-clock.ts'
import { EtcdClient, type EtcdClientOptions } from '../../src/adapters/etcd/client.ts'
import { EtcdStore } from '../../src/adapters/etcd/etcd-store.ts'
import { restoreEtcd } from '../../src/adapters/etcd/restore.ts'
import { SqliteReplica } from '../../src/adapters/sqlite/sqlite-replica.ts'
import type { LogFields } from '../../src/engine/ports.ts'

export function accessTo(...urls: readonly string[]): EtcdClientOptions {
  return { urls, tls: {}, user: '', password: '' }
}

/** Deletes all data in etcd. */
export async function emptyEtcd(url: string): Promise<void> {
  using client = new EtcdClient(accessTo(url))
  await restoreEtcd(client, none())
}

/** A member's etcd store together with its local replica. */
export class MemberStore implements AsyncDisposable {
  readonly store: EtcdStore
  readonly client: EtcdClient
  readonly #replica: SqliteReplica
  readonly events: readonly string[]

  private constructor(
    store: EtcdStore,
    client: EtcdClient,
    replica: SqliteReplica,
    events: readonly string[],
  ) {
    this.client = client
    this.store = store
    this.#replica = replica
    this.events = events
  }

  static async open(
    folder: string,
    access: EtcdClientOptions,
    member = 'a',
    more: { readonly historyBytes?: number } = {},
  ): Promise<MemberStore> {
    const replica = await SqliteReplica.open(join(folder, 'replica.db'))
    const events: string[] = []
    const telemetry = {
      event: (_level: string, name: string, _facts: LogFields) => events.push(name),
    }
    const client = new EtcdClient(access)
    const clock = new SystemClock()
    const store = await EtcdStore.open({ client, replica, clock, member, telemetry, ...more })
    await store.catchUp()
    return new MemberStore(store, client, replica, events)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.store[Symbol.dispose]()
    await this.#replica[Symbol.asyncDispose]()
  }
}

async function* none(): AsyncGenerator<never, void> {}
