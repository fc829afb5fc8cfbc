import { OPERATOR_ACCOUNT } from '../../../src/core/auth/ids.ts'
import type { UpdateResult } from '../../../src/core/dns/counters.ts'
import { WITHHELD, UPDATE } from '../../../src/core/dns/answer/responder.ts'
import { nameKey, parseName } from '../../../src/core/dns/name.ts'
import type { ZoneKey } from '../../../src/core/dns/stored/zone-keys.ts'
import type { TsigKey } from '../../../src/core/dns/transfer/tsig.ts'
import { UpdateGate } from '../../../src/core/dns/update/update-gate.ts'
import { internalGrant, type Grant } from '../../../src/engine/auth/authorizer.ts'
import type { AdminAction } from '../../../src/engine/auth/actions.ts'
import type { EnginePorts, LogFields } from '../../../src/engine/ports.ts'
import { DnsFixture } from '../../core/dns/answer/fixture.ts'
import { SimClock } from '../../sim/clock.ts'
import { encodeUpdate, rcodeOf, type TestKey } from '../../support/update-client.ts'
import { Site } from './site.ts'

export const ADMIN: Grant<AdminAction> = internalGrant({ action: 'admin' }, '', OPERATOR_ACCOUNT)
export const SECRET: string = new Uint8Array(32).fill(7).toBase64()
/** The key `xfr` of `dns.tsig_keys`. */
const TRANSFER_KEY: TsigKey = { name: parseName('xfr'), secret: Uint8Array.fromBase64(SECRET) }

/** A member with the zone `lan`, whose DNS thread and main thread are joined by calls. */
export class UpdateSite {
  readonly clock: SimClock = new SimClock()
  readonly dns: DnsFixture
  readonly gate: UpdateGate
  readonly results: UpdateResult[] = []
  readonly events: (LogFields & { readonly event: string })[] = []
  /** The number of messages from the DNS thread to the main thread. */
  messages = 0
  site!: Site

  private constructor(waitingMax: number) {
    this.gate = new UpdateGate({
      waitingMax,
      submit: (update, receivedAt) => {
        this.messages++
        const outcome = this.site.records.updates.apply(update, this.clock.wall() - receivedAt)
        void outcome.then((done) => this.gate.finish(update.signature, done))
      },
      report: (rejection) => {
        this.messages++
        this.site.records.updates.reject(rejection)
      },
      count: (result) => void this.results.push(result),
    })
    const everyone = { octets: new Uint8Array(4), bits: 0, key: undefined }
    const withheld = new Set([nameKey(parseName('nacos'))])
    const access = { withheld, rules: [everyone], keys: [TRANSFER_KEY] }
    const transfer = { access, now: () => this.#seconds }
    this.dns = new DnsFixture({ bytes: 1 << 23, responder: { updates: this.gate, transfer } })
  }

  static async start(waitingMax = 1_000): Promise<UpdateSite> {
    const self = new UpdateSite(waitingMax)
    const ports: Partial<EnginePorts> = {
      onUpdateAccess: (access) => self.gate.setAccess(access),
      telemetry: {
        event: (_level, event, fields) => void self.events.push({ ...fields, event }),
        count: () => undefined,
      },
    }
    const records = { recordsMax: Infinity, isUnlocked: false, transferKeys: ['xfr.'] }
    self.site = await Site.start({ clock: self.clock, dns: self.dns, ports, records })
    await self.site.addZone('lan.', { serial: 1 })
    await self.addKey('all')
    return self
  }

  get #seconds(): number {
    return Math.floor(this.clock.wall() / 1_000)
  }

  /** The reasons of the logged rejections. */
  get reasons(): readonly unknown[] {
    return this.events.flatMap(({ event, reason }) =>
      event === 'dns_update_rejected' ? [reason] : [],
    )
  }

  key(name = 'all'): TestKey {
    return { name, secret: SECRET, seconds: this.#seconds }
  }

  addKey(name: string, limits: Partial<ZoneKey> = {}): Promise<boolean> {
    const key = { secret: SECRET, zones: ['lan.'], names: [], types: [], mayTransfer: false }
    return this.site.settle(this.site.records.keys.add(ADMIN, name, { ...key, ...limits }))
  }

  /** Sends the lines with the key `all`, and returns the response code. */
  update(...lines: readonly string[]): Promise<string> {
    return this.send(encodeUpdate('lan', lines, this.key()))
  }

  send(message: Uint8Array): Promise<string> {
    return this.site.settle(this.submit(message))
  }

  /** Like `send`, but does not run the clock. */
  async submit(message: Uint8Array, waitedMs = 0): Promise<string> {
    const { responder, output } = this.dns
    const respond = (): number =>
      responder.respond(new DataView(message.buffer, message.byteOffset), 0, message.length, 0)
    responder.client.nowMs = this.clock.wall() - waitedMs
    let length = respond()
    if (length === UPDATE) {
      responder.updateRcode = await new Promise<number>((resolve) => this.gate.wait(resolve))
      length = respond()
      responder.updateRcode = undefined
    }
    if (length === WITHHELD) return 'silence'
    return length > 0 ? rcodeOf(output) : `no response (${length})`
  }
}
