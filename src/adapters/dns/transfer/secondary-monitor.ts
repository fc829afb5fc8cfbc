import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseName } from '../../../core/dns/name.ts'
import type { SecondarySerial } from '../../../core/dns/transfer/secondary-serial.ts'
import { SecondaryWatch, type ServedZone } from '../../../core/dns/transfer/secondary-watch.ts'
import {
  makeSoaQuery,
  readSoaResponse,
  type SoaResult,
} from '../../../core/dns/transfer/soa-query.ts'
import { formatAddress } from '../../../kernel/address.ts'
import type { Secondary } from './notifier.ts'

const ROUND_MS = 1_000
const TIMEOUT_MS = 2_000
const QUERIES_PER_ROUND = 50
const DNS_PORT = 53

interface SecondaryMonitorDeps {
  readonly listZones: () => ReadonlyMap<string, ServedZone>
  readonly report: (secondary: string, serials: readonly SecondarySerial[]) => void
}

/** Keeps asking a secondary for the SOA of each zone. An acknowledged NOTIFY proves no transfer. */
export async function monitorSecondary(
  secondary: Secondary,
  { listZones, report }: SecondaryMonitorDeps,
): Promise<never> {
  const { address, port } = secondary
  const label = port === DNS_PORT ? address : formatAddress(address, port)
  /** By zone, starting with the one that was asked for longest ago. */
  const watches = new Map<string, SecondaryWatch>()
  for (;;) {
    await sleep(ROUND_MS, undefined, { ref: false })
    const zones = listZones()
    const removed = [...watches.keys()].filter((zone) => !zones.has(zone))
    for (const zone of removed) watches.delete(zone)
    for (const own of zones.values())
      watches.getOrInsertComputed(own.zone, () => new SecondaryWatch(own, label))
    const due = [...watches]
      .filter(([zone, watch]) => {
        const own = zones.get(zone)
        return own !== undefined && watch.isDue(own, performance.now())
      })
      .slice(0, QUERIES_PER_ROUND)
    if (due.length + removed.length === 0) continue
    const results = await Promise.all(due.map(([zone]) => askSoa(secondary, zone)))
    // The secondary may already have a change from the time of the query.
    const latest = listZones()
    for (const [i, [zone, watch]] of due.entries()) {
      const own = latest.get(zone)
      if (own !== undefined) watch.record(results[i] ?? 'silent', own, performance.now())
      watches.delete(zone)
      watches.set(zone, watch)
    }
    report(
      label,
      Array.from(watches.values(), (watch) => watch.report),
    )
  }
}

async function askSoa(
  { address, port }: Pick<Secondary, 'address' | 'port'>,
  zone: string,
): Promise<SoaResult> {
  const [apex, id] = [parseName(zone), randomInt(0x1_0000)]
  const { promise, resolve } = Promise.withResolvers<SoaResult>()
  using _timer = setTimeout(resolve, TIMEOUT_MS, 'silent')
  await using socket = createSocket(address.includes(':') ? 'udp6' : 'udp4')
  socket.on('error', () => resolve('silent'))
  socket.on('connect', () => socket.send(makeSoaQuery(apex, id)))
  socket.on('message', (message) => {
    const result = readSoaResponse(message, apex, id)
    if (result !== undefined) resolve(result)
  })
  socket.connect(port, address)
  return await promise
}
