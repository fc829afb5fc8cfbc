import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SystemClock } from '../../../src/adapters/clock/system-clock.ts'
import { PeerNetwork } from '../../../src/adapters/peers/peer-network.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import type { LogFields } from '../../../src/engine/ports.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import {
  makeClusterCertificates,
  readFiles,
  type MemberFiles,
} from '../../support/cluster-certificates.ts'
import { freePort } from '../../support/free-port.ts'

export interface PeerLogEntry extends LogFields {
  readonly event: string
}

/** Real peer networks on 127.0.0.1, without engines. */
export class RealPeers implements AsyncDisposable {
  readonly members: PeerNetwork[] = []
  readonly ports: number[] = []
  readonly log: PeerLogEntry[] = []
  readonly certificates: ReadonlyMap<string, MemberFiles>
  readonly directory: string = mkdtempSync(join(tmpdir(), 'cairn-peers-'))
  readonly #names: readonly string[]

  readonly #ticks: (() => void)[] = []

  private constructor(names: readonly string[]) {
    this.#names = names
    this.certificates = makeClusterCertificates(this.directory, [...names, 'stranger'])
  }

  /**
   * Resolves once all running members are interconnected. `absent` members are configured but not
   * started.
   */
  static async start(names: readonly string[], absent: readonly string[] = []): Promise<RealPeers> {
    const all = new RealPeers([...names, ...absent])
    for (const _ of all.#names) all.ports.push(await freePort())
    for (const name of names) all.members.push(await all.startMember(name))
    await all.connected()
    return all
  }

  /** Advances the peer inactivity timers by one second. */
  tick(): void {
    for (const run of this.#ticks) run()
  }

  async startMember(name: string): Promise<PeerNetwork> {
    const member = new PeerNetwork({
      self: parseMemberName(name),
      members: this.addresses(),
      identity: this.identityOf(name),
      clock: this.#clock(),
      info: { version: '0.1.0', http: 0 },
      rng: new SeededRng(1),
      telemetry: { event: (_level, event, fields) => this.log.push({ event, ...fields }) },
    })
    await member.open('127.0.0.1', this.ports[this.#names.indexOf(name)] ?? 0)
    member.start()
    return member
  }

  addresses(): ConstructorParameters<typeof PeerNetwork>[0]['members'] {
    return this.#names.map((name, i) => {
      return { name: parseMemberName(name), host: '127.0.0.1', port: this.ports[i] ?? 0 }
    })
  }

  identityOf(name: string): MemberFiles {
    const files = this.certificates.get(name)
    if (files === undefined) throw new Error(`no certificate for ${name}`)
    return readFiles(files)
  }

  async connected(): Promise<void> {
    const running = new Set(this.members.map(({ self }) => self))
    await until(() =>
      this.members.every((member) =>
        member.read().peers.every((peer) => peer.connections > 0 || !running.has(peer.name)),
      ),
    )
  }

  /** Returns a clock whose periodic timers fire only on `tick()`. */
  #clock(): SystemClock {
    const clock = new SystemClock()
    clock.every = (_period, run) => {
      this.#ticks.push(run)
      return { [Symbol.dispose]: () => void this.#ticks.splice(this.#ticks.indexOf(run), 1) }
    }
    return clock
  }

  [Symbol.asyncDispose](): Promise<void> {
    for (const member of this.members) member[Symbol.dispose]()
    rmSync(this.directory, { recursive: true, force: true })
    return Promise.resolve()
  }
}

/** Polls until the condition is true. Relies on the test timeout to end the wait otherwise. */
export async function until(condition: () => boolean): Promise<void> {
  const clock = new SystemClock()
  while (!condition()) await new Promise<void>((resolve) => clock.after(POLL_MS, resolve))
}
const POLL_MS = millis(5)
