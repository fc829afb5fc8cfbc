import { EtcdStore } from '../../../src/adapters/etcd/etcd-store.ts'
import type { WriteId } from '../../../src/core/store/ids.ts'
import type { StoreWrite } from '../../../src/core/store/write.ts'
import { CairnError, type ErrorCode } from '../../../src/kernel/errors.ts'
import type { SimRandom } from '../random.ts'
import { SimClock } from '../clock.ts'
import { MemoryReplica } from './memory-replica.ts'
import { SimEtcd } from './sim-etcd.ts'
import { SimLink } from './sim-link.ts'

/** A simulated member whose replica survives its process. */
export interface SimMember {
  readonly name: string
  readonly replica: MemoryReplica
  link: SimLink | undefined
  store: EtcdStore | undefined
}

export type WriteOutcome = 'made' | 'conflict' | ErrorCode

/** Members that share a simulated etcd, each with the real `EtcdStore`. */
export class EtcdSimulation {
  readonly clock: SimClock = new SimClock()
  readonly etcd: SimEtcd = new SimEtcd()
  readonly members: readonly SimMember[]
  /** The last outcome of each write. */
  readonly outcomes: Map<WriteId, WriteOutcome> = new Map()
  readonly events: string[] = []
  readonly #random: SimRandom

  constructor(names: readonly string[], random: SimRandom) {
    this.#random = random
    this.members = names.map((name) => ({
      name,
      replica: new MemoryReplica(),
      link: undefined,
      store: undefined,
    }))
    this.etcd.onNews = () => {
      for (const { link } of this.members) link?.wake()
    }
  }

  start(member: SimMember): void {
    const { name, replica } = member
    const link = new SimLink(this.etcd, this.clock, this.#random.fork(name))
    member.link = link
    const telemetry = { event: (_level: string, event: string) => void this.events.push(event) }
    const opening = EtcdStore.open({
      client: link,
      replica,
      clock: this.clock,
      member: name,
      telemetry,
    })
    void opening.then(async (store) => {
      await store.catchUp()
      if (member.link === link) member.store = store
      else store[Symbol.dispose]()
    })
  }

  /** Stops a member, unless it is still starting. */
  stop(member: SimMember): void {
    if (member.store === undefined) return
    member.store[Symbol.dispose]()
    member.store = member.link = undefined
  }

  /** Retries a write as the engine does, while its outcome is unknown and the process is alive. */
  async write(member: SimMember, write: StoreWrite): Promise<void> {
    const { store } = member
    if (store === undefined) return
    for (let tries = 0; tries < 5 && member.store === store; tries++) {
      const outcome = await commit(store, write)
      const isLost = this.outcomes.get(write.id) === 'timeout'
      // After a timeout, a rejection does not reveal the outcome of the first attempt.
      if (!isLost || outcome === 'made' || outcome === 'conflict')
        this.outcomes.set(write.id, outcome)
      if (this.outcomes.get(write.id) !== 'timeout') return
    }
  }

  async runUntil(until: number): Promise<void> {
    while (this.clock.step(until)) await settled()
  }

  async runFor(ms: number): Promise<void> {
    await this.runUntil(this.clock.now() + ms)
  }
}

async function commit(store: EtcdStore, write: StoreWrite): Promise<WriteOutcome> {
  try {
    return (await store.commit(write)) === 'conflict' ? 'conflict' : 'made'
  } catch (error) {
    if (error instanceof CairnError) return error.code
    throw error
  }
}

function settled(): Promise<void> {
  return new Promise((resolve) => {
    process.nextTick(resolve)
  })
}
