import { parentPort, workerData } from 'node:worker_threads'
import { TransferZones } from '../../../core/dns/transfer/zones.ts'
import { formatName, lowerName, nameKey, parseName } from '../../../core/dns/name.ts'
import { openEntry } from '../../../core/dns/stored/packed-entries.ts'
import { TransferredZones } from '../../../core/dns/stored/transferred-zones.ts'
import { unpackRecords } from '../../../core/dns/zone-file/packed-records.ts'
import type { LogFields, LogLevel } from '../../../engine/ports.ts'
import { ZoneNotifier } from './notifier.ts'
import { TransferServer } from './transfer-server.ts'
import type { FromTransferThread, ToTransferThread, TransferData } from './worker-messages.ts'
import { readSerialsFile, writeSerialsFile } from './serials-file.ts'
import { monitorSecondary } from './secondary-monitor.ts'
import { planTransfer, type TransferPlan } from '../../../core/dns/transfer/plan.ts'
import type { TransferRequest } from '../../../core/dns/transfer/request.ts'

/** The zone transfer thread. Holds the records of zones and generates transfer messages. */
class TransferWorker {
  readonly #zones: TransferZones
  readonly #stored = new TransferredZones()
  readonly #serialsFile: string
  readonly #hasSecondaries: boolean
  readonly #server: TransferServer
  readonly #notifier: ZoneNotifier
  #isReportScheduled = false
  #haveZonesChanged = false

  constructor({ keys, secondaries, transfersMax, serialsFile }: TransferData) {
    this.#serialsFile = serialsFile
    this.#hasSecondaries = secondaries.length > 0
    this.#zones = new TransferZones(readSerialsFile(serialsFile))
    const shared = {
      now: () => Math.floor(Date.now() / 1000),
      telemetry: { event: reportEvent },
      onCount: () => this.#reportCounts(),
    }
    this.#server = new TransferServer({
      ...shared,
      plan: this.#plan.bind(this),
      keys,
      transfersMax,
    })
    this.#notifier = new ZoneNotifier({ ...shared, secondaries })
    for (const each of secondaries) {
      void monitorSecondary(each, {
        listZones: () =>
          new Map([...this.#stored.served, ...this.#zones.served].map((own) => [own.zone, own])),
        report: (secondary, serials) => {
          for (const { zone, state, serial } of serials)
            if (state === 'ahead' && serial !== undefined) this.#stored.doubt(zone, serial)
          post({ kind: 'serials', secondary, serials })
        },
      })
    }
  }

  handle(command: ToTransferThread): void {
    if (command.kind === 'ask') {
      const { line, message } = command
      this.#server.handle(line, message, (reply, transferList) => {
        post({ kind: 'reply', line, message: reply }, transferList)
      })
    } else if (command.kind === 'forget') {
      this.#server.dropWorker(command.line)
    } else if (command.kind === 'unload') {
      this.#zones.unload(command.apex)
      if (this.#stored.has(formatName(command.apex))) this.#notifier.onZoneChanged(command.apex)
      this.#reportZones()
    } else if (command.kind === 'stored') {
      const changedZones = this.#stored.apply(command.entries.map(openEntry))
      for (const apex of changedZones.map((name) => parseName(name))) {
        if (this.#zones.find(nameKey(apex)) === undefined) this.#notifier.onZoneChanged(apex)
      }
    } else if (command.kind === 'stored_keys') {
      this.#server.setStoredKeys(command.keys)
    } else if (command.kind === 'start') {
      this.#notifier.start()
    } else {
      this.#load(command.apex, command.records)
    }
  }

  /** A file precedes the stored zone of the same name. */
  #plan({ zone, serial }: TransferRequest, address: string): TransferPlan | undefined {
    const file = this.#zones.find(zone)
    if (file !== undefined) return planTransfer(file, serial)
    const apex = formatName(Buffer.from(zone, 'latin1'))
    return this.#stored.plan(apex, { address, serial, hasSecondaries: this.#hasSecondaries })
  }

  #load(apex: Uint8Array, records: Uint8Array): void {
    this.#stored.endJournal(formatName(lowerName(apex)))
    const change = this.#zones.load(apex, unpackRecords(records))
    if (change === 'newer') this.#notifier.onZoneChanged(lowerName(apex))
    if (change === 'stuck') reportEvent('warn', 'zone_serial_unchanged', { zone: formatName(apex) })
    this.#reportZones()
    this.#reportCounts()
  }

  /** Stores the announced versions and reports the stuck zones, once per event-loop tick. */
  #reportZones(): void {
    if (this.#haveZonesChanged) return
    this.#haveZonesChanged = true
    setImmediate(() => {
      this.#haveZonesChanged = false
      writeSerialsFile(this.#serialsFile, this.#zones.announced)
      post({ kind: 'stuck', zones: this.#zones.stuck })
    })
  }

  /** Sends the counters to the main thread, at most once per event-loop tick. */
  #reportCounts(): void {
    if (this.#isReportScheduled) return
    this.#isReportScheduled = true
    setImmediate(() => {
      this.#isReportScheduled = false
      const { running, bytes } = this.#server
      const transfers = [...this.#server.counts()]
      const notifies = [...this.#notifier.counts()]
      post({ kind: 'counts', counts: { transfers, notifies, running, bytes } })
    })
  }
}

function reportEvent(level: LogLevel, name: string, fields: LogFields): void {
  post({ kind: 'event', level, name, facts: fields })
}

function post(message: FromTransferThread, transferList: readonly ArrayBuffer[] = []): void {
  parentPort?.postMessage(message, [...transferList])
}

const worker = new TransferWorker(workerData)
parentPort?.on('message', (command: ToTransferThread) => worker.handle(command))
