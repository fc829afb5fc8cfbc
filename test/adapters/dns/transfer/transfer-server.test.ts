import { expect, test, vi } from 'vitest'
import { TransferServer } from '../../../../src/adapters/dns/transfer/transfer-server.ts'
import type { ToTransferProxy } from '../../../../src/adapters/dns/transfer/worker-messages.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import { TYPE } from '../../../../src/core/dns/protocol.ts'
import { TransferZones } from '../../../../src/core/dns/transfer/zones.ts'
import type { ZoneRecord } from '../../../../src/core/dns/zone-file/diagnostics.ts'
import { query } from '../../../core/dns/answer/fixture.ts'
import { planTransfer } from '../../../../src/core/dns/transfer/plan.ts'

const APEX = parseName('big.test.')
const turn = (): Promise<unknown> => new Promise((done) => setImmediate(done))

/** Builds a zone of about `kib` KiB. */
function zone(kib: number): readonly ZoneRecord[] {
  const soa = { owner: APEX, type: TYPE.SOA, ttl: 5, rdata: new Uint8Array(22) }
  const texts = Array.from({ length: kib * 4 }, (_, i) => {
    const rdata = new Uint8Array(241)
    rdata.set([240, i >> 8, i & 255])
    return { owner: APEX, type: TYPE.TXT, ttl: 5, rdata }
  })
  return [soa, ...texts]
}

interface RequestOptions {
  readonly name?: string
  readonly worker?: number
  readonly client?: string
}

class Harness {
  readonly zones: TransferZones = new TransferZones()
  readonly server: TransferServer
  readonly got: ToTransferProxy[] = []
  readonly events: string[] = []

  constructor(kib: number) {
    const { zones } = this
    zones.load(APEX, zone(kib))
    const telemetry = {
      event: (level: string, name: string): void => void this.events.push(`${level} ${name}`),
    }
    this.server = new TransferServer({
      plan: ({ zone, serial }) => {
        const version = zones.find(zone)
        return version && planTransfer(version, serial)
      },
      keys: [],
      now: () => 0,
      telemetry,
      transfersMax: 8,
      onCount: () => {},
    })
  }

  async request(
    id: number,
    { name = 'big.test.', worker = 0, client = '192.0.2.1' }: RequestOptions = {},
  ): Promise<void> {
    const request = query(name, 'AXFR')
    const reply = (message: ToTransferProxy): void => void this.got.push(message)
    this.server.handle(worker, { kind: 'transfer', id, request, client }, reply)
    await turn()
  }

  async acknowledge(id: number): Promise<void> {
    this.server.handle(0, { kind: 'transfer_taken', id }, () => {})
    await turn()
    await turn()
  }

  count(result: string): number {
    return [...this.server.counts()].find(([, item]) => item === result)?.[2] ?? 0
  }
}

test('at most two unread chunks are outstanding', async () => {
  const harness = new Harness(512)
  await harness.request(1)
  await turn()
  expect(harness.got).toHaveLength(2)
  await harness.acknowledge(1)
  expect(harness.got).toHaveLength(3)
  while (harness.server.running > 0) await harness.acknowledge(1)
  expect(harness.got.length).toBeGreaterThan(5)
  expect(harness.got.map((item) => 'isLast' in item && item.isLast).indexOf(true)).toBe(
    harness.got.length - 1,
  )
  const sizes = harness.got.map((item) => ('bytes' in item ? item.bytes.length : 0))
  expect(Math.max(...sizes)).toBeLessThanOrEqual(64 * 1024 + 16_386)
  expect(harness.server.bytes).toBe(sizes.reduce((sum, size) => sum + size, 0))
  expect(harness.count('full')).toBe(1)
})

test('a disconnected client causes no further work', async () => {
  const harness = new Harness(512)
  await harness.request(1)
  harness.server.handle(0, { kind: 'transfer_gone', id: 1 }, () => {})
  await harness.acknowledge(1)
  expect([harness.server.running, harness.got.length, harness.count('aborted')]).toEqual([0, 2, 1])
})

test('the transfers of a dead worker are aborted', async () => {
  const harness = new Harness(512)
  await harness.request(1)
  await harness.request(1, { worker: 1 })
  harness.server.dropWorker(0)
  expect([harness.server.running, harness.count('aborted')]).toEqual([1, 1])
})

test('eight transfers run at a time, 128 are queued, and the rest get SERVFAIL', async () => {
  const harness = new Harness(512)
  for (let id = 0; id < 8 + 128; id++) await harness.request(id, { client: `192.0.2.${id % 4}` })
  expect([harness.server.running, harness.count('failed')]).toEqual([8, 0])
  await harness.request(1_000, { client: '192.0.2.9' })
  expect(harness.count('failed')).toBe(1)
  const last = harness.got.at(-1)
  expect(last).toMatchObject({ id: 1_000, isLast: true })
  // RCODE 2, after the two-byte length prefix.
  expect(last !== undefined && 'bytes' in last ? (last.bytes[5] ?? 0) & 15 : 0).toBe(2)
  harness.server.handle(0, { kind: 'transfer_gone', id: 3 }, () => {})
  await turn()
  expect(harness.server.running).toBe(8)
  expect(harness.got.filter(({ id }) => id === 8)).toHaveLength(2)
})

test('one client (a /64 for IPv6) may use at most half of the slots', async () => {
  const harness = new Harness(512)
  for (let id = 0; id < 100; id++) await harness.request(id, { client: `2001:db8::${id}` })
  expect([harness.server.running, harness.count('failed')]).toEqual([4, 100 - 4 - 64])
  await harness.request(200, { client: '2001:db8:0:1::1' })
  expect(harness.got.filter(({ id }) => id === 200)).toHaveLength(2)
  // The client's next queued transfer takes the freed slot.
  harness.server.handle(0, { kind: 'transfer_gone', id: 0 }, () => {})
  await turn()
  expect([harness.server.running, harness.got.filter(({ id }) => id === 4).length]).toEqual([5, 2])
})

test('an unknown zone gets NOTAUTH', async () => {
  const harness = new Harness(8)
  await harness.request(1, { name: 'other.test.' })
  expect(harness.count('not_authoritative')).toBe(1)
  const [only] = harness.got
  expect(only !== undefined && 'bytes' in only ? (only.bytes[5] ?? 0) & 15 : 0).toBe(9)
})

test('an internal error aborts the transfer, is logged, and frees the slot', async () => {
  const harness = new Harness(8)
  vi.spyOn(harness.zones, 'find').mockImplementationOnce(() => {
    throw new TypeError('not found')
  })
  await harness.request(1)
  expect(harness.got).toEqual([{ kind: 'transfer_cut', id: 1 }])
  expect([harness.server.running, harness.count('failed')]).toEqual([0, 1])
  expect(harness.events).toEqual(['error zone_transfer_failed', 'info zone_transfer'])
  await harness.request(2)
  expect(harness.count('full')).toBe(1)
})
