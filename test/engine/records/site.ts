import type { DnsEntry } from '../../../src/core/dns/stored/storage-format.ts'
import { parseEdits, type RecordEdit } from '../../../src/core/dns/stored/edits.ts'
import { parseRecordName } from '../../../src/core/dns/stored/names.ts'
import { storedTypeNumber } from '../../../src/core/dns/rdata/type-names.ts'
import { openEntry, packEntry } from '../../../src/core/dns/stored/packed-entries.ts'
import { TransferredZones } from '../../../src/core/dns/stored/transferred-zones.ts'
import type { ReadRecords, WriteRecords } from '../../../src/engine/auth/actions.ts'
import { internalGrant, type Grant } from '../../../src/engine/auth/authorizer.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import type {
  ImportOutcome,
  RecordChanges,
  RecordOutcome,
  ZoneRequest,
} from '../../../src/engine/records/record-changes.ts'
import { DnsFixture } from '../../core/dns/answer/fixture.ts'
import { buildUnstarted, type EngineFixture } from '../build.ts'
import { MemoryStore } from '../memory-store.ts'
import type { ZoneRecord } from '../../../src/core/dns/zone-file/diagnostics.ts'

export const WRITER: Grant<WriteRecords> = internalGrant({ action: 'write_records' })
export const READER: Grant<ReadRecords> = internalGrant({ action: 'read_records' })
const ADMIN = internalGrant({ action: 'admin' })

type SiteOptions = Parameters<typeof buildUnstarted>[0] & {
  readonly dns?: DnsFixture
  readonly store?: MemoryStore
}

/** Parses `add NAME [TYPE] VALUE|VALUE`, the form of a command. */
export function editsOf(line: string, more: Partial<RecordEdit> = {}): readonly RecordEdit[] {
  const [action, name = '', ...rest] = line.split(' ')
  const type = /^[A-Z]+$/.test(rest[0] ?? '') ? storedTypeNumber(rest.shift() ?? '') : undefined
  const values = rest.length === 0 ? [] : rest.join(' ').split('|')
  const verb = action as RecordEdit['action']
  return parseEdits({ action: verb, name: parseRecordName(name), type, values, ...more })
}

/** One member with a real DNS table. */
export class Site {
  readonly dns: DnsFixture
  readonly fixture: EngineFixture
  readonly records: Engine['records']
  /** What the transfer thread would have. */
  readonly transferred: TransferredZones = new TransferredZones()

  private constructor({
    dns = new DnsFixture({ bytes: 1 << 22 }),
    store,
    ...settings
  }: SiteOptions) {
    this.dns = dns
    const onRecordsServed = (entries: readonly DnsEntry[]): void =>
      void this.transferred.apply(entries.map(packEntry).map(openEntry))
    const ports = { ...settings.ports, zoneTable: dns.table, onRecordsServed }
    this.fixture = buildUnstarted({ ...settings, ports }, undefined, store ?? new MemoryStore())
    this.records = this.fixture.member.records
  }

  static async start(options: SiteOptions = {}): Promise<Site> {
    const site = new Site(options)
    await site.settle(site.fixture.member.start())
    return site
  }

  /** Runs the slices that the promise waits for. */
  async settle<Result>(promise: Promise<Result>): Promise<Result> {
    const state = { isDone: false }
    const finish = (): void => void (state.isDone = true)
    promise.then(finish, finish)
    do {
      this.fixture.clock.pass(1)
      await new Promise(setImmediate)
    } while (!state.isDone)
    return promise
  }

  run(line: string, more?: Partial<RecordEdit>): Promise<RecordOutcome> {
    const change = async (): Promise<RecordOutcome> =>
      this.records.changes.change(WRITER, { edits: editsOf(line, more) })
    return this.settle(change())
  }

  import(
    texts: string | Readonly<Record<string, string>>,
    {
      origin,
      ...options
    }: Partial<Parameters<RecordChanges['importFile']>[1]> & { origin?: string | undefined } = {},
  ): Promise<ImportOutcome> {
    const sources =
      typeof texts === 'string'
        ? [{ text: texts, origin }]
        : Object.entries(texts).map(([name, text]) => ({ name, text }))
    return this.settle(this.records.changes.importFile(WRITER, { sources, ...options }))
  }

  addZone(apex: string, fields: Partial<ZoneRequest> = {}): Promise<RecordOutcome> {
    return this.settle(this.records.changes.putZone(ADMIN, { apex, isNew: true, ...fields }))
  }

  removeZone(apex: string, keepsRecords = false): Promise<RecordOutcome> {
    return this.settle(this.records.changes.removeZone(ADMIN, apex, { keepsRecords }))
  }

  export(apex?: string): Promise<string> {
    return this.settle(this.records.queries.export(READER, apex))
  }

  /** Returns the records of a full transfer, with the SOA first and only once. */
  transfer(apex: string): readonly ZoneRecord[] {
    const plan = this.transferred.plan(apex, {
      address: '',
      serial: undefined,
      hasSecondaries: true,
    })
    return [...(plan?.records ?? [])].slice(0, -1)
  }

  serialOf(apex: string): number | undefined {
    return this.records.store.tree.zones.get(apex)?.serial
  }

  get faults(): readonly string[] {
    return Array.from(this.records.listFaults(), ({ code, subject }) => `${code} ${subject}`.trim())
  }
}
