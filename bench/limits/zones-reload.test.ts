import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { TransferThread } from '../../src/adapters/dns/transfer/transfer-thread.ts'
import { ZoneFiles } from '../../src/adapters/dns/zone-files.ts'
import { DnsFixture } from '../../test/core/dns/answer/fixture.ts'
import { eventually, makeDirectory, TestServer } from '../../test/support/server.ts'
import { mainThreadOf, CpuStopwatch } from '../cpu-stopwatch.ts'

const HEAD = '$TTL 60\n@ SOA ns1 host 1 1h 15m 1w 30\n@ NS ns1\nns1 A 192.0.2.1\n'

function makeZonesDirectory(): string {
  const made = makeDirectory()
  mkdirSync(join(made, 'zones'))
  return made
}

test('HTTP responds within 250 ms while a zone of 100,000 records loads', async () => {
  await using server = await TestServer.start({}, makeZonesDirectory())
  const path = join(server.folder, 'zones/big.test.zone')
  const hosts = Array.from(
    { length: 100_000 },
    (_, i) => `h${i} A 10.1.${(i >> 8) & 255}.${i & 255}\n`,
  )
  writeFileSync(`${path}.new`, HEAD + hosts.join(''))
  renameSync(`${path}.new`, path)
  let slowest = 0
  while (!server.log.some(({ event }) => event === 'zone_loaded')) {
    const time = new CpuStopwatch([mainThreadOf(server.pid)])
    await (await fetch(`${server.url}/livez`)).text()
    slowest = Math.max(slowest, time.ms)
    await sleep(5)
  }
  // Parsing on the main thread would take half a second or more.
  expect(slowest).toBeLessThan(250)
})

/** Processor time of this thread; ms. */
function used(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

/** Returns the CPU time in ms of the longest event-loop tick during `work`. */
async function longestTick(work: () => Promise<unknown>): Promise<number> {
  let longest = 0
  let last = used()
  let isOver = false
  const turn = (): void => {
    const now = used()
    longest = Math.max(longest, now - last)
    last = now
    if (!isOver) setImmediate(turn)
  }
  setImmediate(turn)
  await work()
  isOver = true
  return longest
}

test('with transfers enabled, changing 80,000 records keeps ticks below 20 ms', async () => {
  const cwd = makeZonesDirectory()
  const put = (serial: number): void => {
    const hosts = Array.from(
      { length: 80_000 },
      (_, i) => `h${i} A 10.${serial}.${(i >> 8) & 255}.${i & 255}\n`,
    )
    const head = HEAD.replace('host 1 ', `host ${serial} `)
    writeFileSync(join(cwd, 'zones/big.test.zone'), head + hosts.join(''))
  }
  const fixture = new DnsFixture({ bytes: 1 << 27 })
  const telemetry = { event: () => undefined }
  const thread = new TransferThread({
    data: {
      keys: [],
      secondaries: [],
      transfersMax: 8,
      serialsFile: join(cwd, 'zone-serials.json'),
    },
    telemetry,
  })
  using zones = new ZoneFiles({
    directory: join(cwd, 'zones'),
    table: fixture.table,
    telemetry,
    onChange: (apex, records) => thread.changeZone(apex, records),
  })
  put(3)
  await zones.load()
  put(2)
  const longest = await longestTick(async () => {
    await zones.load()
    await eventually(() => expect(thread.stuckZones).toHaveLength(1))
  })
  await thread.stop()
  expect(fixture.lookup('h79999.big.test')).toBe('10.2.56.127')
  expect(longest).toBeLessThan(20)
})
