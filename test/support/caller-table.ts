import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setClient } from '../../src/adapters/dns/client-address.ts'
import { encodeCallerFile } from '../../src/adapters/dns/caller-file.ts'
import { DnsClient } from '../../src/core/dns/message/client.ts'
import { parseName } from '../../src/core/dns/name.ts'
import {
  highWordOf,
  lowWordOf,
  recordNameId,
  serviceNameId,
} from '../../src/core/dns/table/name-id.ts'
import type { MemberObservation, UsedName } from '../../src/core/dns/callers/name-use.ts'
import { createCallerMemory, CallerTable } from '../../src/core/dns/callers/caller-table.ts'
import type { EngineClock, CallerSource } from '../../src/engine/ports.ts'

const HOUR_MS = 3_600_000

/** Makes the next server in a data directory believe that it has seen no lookup for some hours. */
export function seedObservation(dataDir: string, hours = 48): void {
  const savedAt = Date.now()
  const since = savedAt - hours * HOUR_MS
  const head = { since, clientsSince: since, gaps: [], savedAt, isFinal: true, peers: [] }
  mkdirSync(dataDir, { recursive: true, mode: 0o700 })
  writeFileSync(join(dataDir, 'name-usage'), [...encodeCallerFile(head, [])].join(''))
}

export function recordLookup(table: CallerTable, id: number, address: string): void {
  const client = new DnsClient()
  setClient(client, address)
  table.record(lowWordOf(id), highWordOf(id), client)
}

/** A real table without DNS threads or a file, which has observed for some hours. */
export class FakeCallerSource implements CallerSource {
  readonly table: CallerTable = new CallerTable(
    createCallerMemory({ namesMax: 30_000, pairsMax: 1_000 }, 1),
  )
  readonly #clock: Pick<EngineClock, 'wall'>
  readonly #since: number

  constructor(clock: Pick<EngineClock, 'wall'>, hours = 48) {
    this.#clock = clock
    this.#since = clock.wall() - hours * HOUR_MS
  }

  ask(name: UsedName, address: string): void {
    this.table.now = Math.max(1, Math.floor(this.#clock.wall() / 1_000))
    const id =
      typeof name === 'string' ? recordNameId(parseName(name)) : serviceNameId(name.ref, name.label)
    recordLookup(this.table, id, address)
  }

  /** Like `ask`, for a query of a known type. */
  askFor(name: Exclude<UsedName, string>, type: number): void {
    this.ask(name, '10.0.9.9')
    this.table.recordType(lowWordOf(serviceNameId(name.ref, name.label)), type)
  }

  observe(): MemberObservation {
    return { since: this.#since, clientsSince: this.#since, gaps: [] }
  }

  forgetClients(): Promise<void> {
    this.table.forgetClients().toArray()
    return Promise.resolve()
  }
}
