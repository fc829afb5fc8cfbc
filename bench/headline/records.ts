import { CLASS, TYPE } from '../../test/support/update-diff/messages.ts'
import { PrimaryClient } from '../../test/support/update-diff/primary.ts'
import { APEX, ZONE_SECTION } from '../../test/support/update-diff/zone.ts'
import { Meter } from '../dns/meter.ts'
import { writeZone } from '../dns/zones.ts'
import { CLIENT_CORE, SERVER_CORE, sleep, until } from '../process.ts'
import { showProgress, type Comparison, type Contender, type Turn } from './comparison.ts'
import { lookUp, prepareBind, prepareCairn, prepareKnot, startServing } from './primaries.ts'
import type { Primary } from './primaries.ts'

const WITH_SECONDARY = 'a secondary and 2 updates per second'
const UPDATE_PAUSE_MS = 500

interface Updated extends Contender {
  readonly client: PrimaryClient
  /** The port at which a change must arrive. */
  readonly port: number
}

let updateCount = 0
const addressOf = (n: number): number[] => [10, n >> 16, (n >> 8) & 255, n & 255]

/** Measures a zone in which each name has one address, and each update replaces one. */
export async function compareRecords(comparison: Comparison): Promise<void> {
  const { only, isTiny, rounds } = comparison.options
  const [size, smallerSize] = isTiny ? [100, 10] : [100_000, 10_000]
  const [start, memory, update, secondary, smaller] = [
    nameRow(size, 'first answer after a start'),
    nameRow(size, 'settled memory'),
    nameRow(size, 'signed update'),
    nameRow(size, WITH_SECONDARY),
    nameRow(smallerSize, WITH_SECONDARY),
  ].map((row) => (only.test(row) ? row : undefined))
  const isWanted = (start ?? memory ?? update ?? secondary) !== undefined
  const primaries = isWanted ? await preparePrimaries(comparison, size) : []
  for (let round = 0; round < (start ? rounds : 0); round++) {
    for (const primary of primaries) {
      const row = start ?? ''
      await comparison.attempt(primary.name, [row], async () => {
        await using server = await startServing(primary, [SERVER_CORE, CLIENT_CORE])
        comparison.record(server, { row, value: server.readyMs, unit: ' ms' })
      })
    }
  }
  if (memory ?? update) {
    await using stack = new AsyncDisposableStack()
    const all: Updated[] = []
    const rows = [memory, update].filter((row) => row !== undefined)
    for (const primary of primaries)
      await comparison.attempt(primary.name, rows, async () =>
        all.push(await startUpdated(stack, primary)),
      )
    if (memory) await comparison.recordSettledMemory({ [memory]: all })
    if (update) {
      await comparison.takeTurns(update, all, {
        warmUpSeconds: ({ server }) => (comparison.options.builds.has(server.name) ? 6 : 1),
        measure: (each, seconds) => measureUpdates(update, each, seconds),
      })
    }
  }
  if (secondary) await compareWithSecondaries(comparison, secondary, primaries)
  // The smaller zone shows whether the cost of a transfer grows with the zone.
  if (smaller) {
    const smallerPrimaries = await preparePrimaries(comparison, smallerSize)
    await compareWithSecondaries(comparison, smaller, smallerPrimaries)
  }
}

function nameRow(size: number, what: string): string {
  return `${size.toLocaleString('en')} records: ${what}`
}

async function preparePrimaries(comparison: Comparison, size: number): Promise<Primary[]> {
  const { builds, folder } = comparison.options
  showProgress(`Importing ${size} records`)
  const records = Array.from({ length: size }, (_, n) => `host-${n} A ${addressOf(n).join('.')}`)
  const zone = writeZone({ apex: APEX, records, ttl: 60 })
  const primaries: Primary[] = []
  for (const [name, program] of builds)
    primaries.push(await prepareCairn(name, program, folder, zone))
  const bind = comparison.findPeer('BIND', 'named')
  if (bind) primaries.push(await prepareBind(bind, folder, zone))
  const knot = comparison.findPeer('Knot DNS', 'knotd')
  if (knot) primaries.push(await prepareKnot(knot, folder, zone))
  return primaries
}

async function startUpdated(
  stack: AsyncDisposableStack,
  primary: Primary,
  secondary?: Primary,
): Promise<Updated> {
  const server = stack.use(await startServing(primary, [SERVER_CORE], secondary?.port))
  if (secondary) stack.use(await startServing(secondary, [CLIENT_CORE], primary.port))
  const client = stack.use(new PrimaryClient(primary.port, primary.key))
  return { server, client, port: (secondary ?? primary).port }
}

/** Returns a function that waits until the change has arrived. */
async function sendUpdate({ client, port, server }: Updated): Promise<() => Promise<unknown>> {
  const address = addressOf(0x80_0000 + ++updateCount)
  const record = { name: `host-${updateCount % 100}.${APEX}`, type: TYPE.A }
  const changes = [
    { ...record, class: CLASS.ANY, ttl: 0, data: [] },
    { ...record, class: CLASS.IN, ttl: 60, data: [Buffer.from(address)] },
  ]
  const { rcode } = await client.update({ zones: ZONE_SECTION, prerequisites: [], changes }, true)
  if (rcode !== 'NOERROR') throw new Error(`${server.name} responded to an update with ${rcode}`)
  return () => until(async () => (await lookUp(port, record.name)) === address.join('.'))
}

async function measureUpdates(row: string, updated: Updated, seconds: number): Promise<Turn> {
  const [meter, first] = [new Meter(updated.server.pid), updateCount]
  const end = performance.now() + seconds * 1_000
  let arrival = await sendUpdate(updated)
  while (performance.now() < end) arrival = await sendUpdate(updated)
  const value = meter.stop().cpu.run / 1e6 / (updateCount - first)
  await arrival()
  return { figures: [{ row, value, unit: ' ms' }], failedShare: 0 }
}

async function compareWithSecondaries(
  comparison: Comparison,
  row: string,
  primaries: readonly Primary[],
): Promise<void> {
  const knot = comparison.findPeer('Knot DNS', 'knotd')
  if (knot === undefined) return
  await using stack = new AsyncDisposableStack()
  const all: Updated[] = []
  for (const primary of primaries) {
    const secondary = await prepareKnot(knot, comparison.options.folder)
    await comparison.attempt(primary.name, [row], async () =>
      all.push(await startUpdated(stack, primary, secondary)),
    )
  }
  await comparison.takeTurns(row, all, {
    warmUpSeconds: () => 4,
    measure: async (updated, seconds) => {
      const [meter, started] = [new Meter(updated.server.pid), performance.now()]
      let arrival: (() => Promise<unknown>) | undefined
      for (let ms = 0; ms < seconds * 1_000; ms += UPDATE_PAUSE_MS)
        [arrival] = await Promise.all([sendUpdate(updated), sleep(UPDATE_PAUSE_MS)])
      await arrival?.()
      const value = (100 * meter.stop().cpu.run) / 1e6 / (performance.now() - started)
      return { figures: [{ row, value, unit: '%' }], failedShare: 0 }
    },
  })
}
