import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { CallerKeeper } from '../../../src/app/server/dns/caller-keeper.ts'
import { SimClock } from '../../sim/clock.ts'
import { recordLookup } from '../../support/caller-table.ts'

const ID = 42
const CLIENT = '10.1.2.3'
const HOUR_MS = 3_600_000
type Mode = 'memory' | 'disk' | 'none'

/** Runs a server that sees one lookup in its minute. */
async function runOnce(mode: Mode, isKilled = false) {
  const folder = mkdtempSync(join(tmpdir(), 'cairn-usage-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const path = join(folder, 'name-usage')
  const clock = new SimClock()
  const events: string[] = []
  const start = async (callers: Mode, lastRanAt?: number, peers = ['b']): Promise<CallerKeeper> => {
    const settings = { callers, callersMax: 10, askedNamesMax: 10 }
    const telemetry = { event: (_: string, name: string) => void events.push(name) }
    const keeper = new CallerKeeper({ path, settings, lastRanAt, clock, telemetry })
    keeper.listPeers = () => peers
    await keeper.start()
    return keeper
  }
  const since = clock.wall()
  const first = await start(mode)
  recordLookup(first.table, ID, CLIENT)
  clock.stepWall(60_000)
  if (!isKilled) await first.stop()
  const isOnDisk = (): boolean => readFileSync(path, 'utf8').includes(CLIENT)
  return { path, clock, events, start, since, time: Math.floor(since / 1_000), isOnDisk }
}

test.each(['memory', 'disk', 'none'] as const)(
  'a restart with %s keeps the times',
  async (mode) => {
    const { start, clock, since, time, isOnDisk } = await runOnce(mode)
    expect(isOnDisk()).toBe(mode === 'disk')
    const keeper = await start(mode)
    expect(keeper.table.read(ID, 0)).toEqual([ID, time, 0, mode === 'disk' ? [[CLIENT, time]] : []])
    const clientsSince = { memory: clock.wall(), disk: since, none: undefined }[mode]
    expect(keeper.observe()).toEqual({ since, gaps: [], clientsSince })
  },
)

test.each(['memory', 'none', 'reset'] as const)('%s erases the saved addresses', async (how) => {
  const { start, time, isOnDisk } = await runOnce('disk')
  const keeper = await start(how === 'reset' ? 'disk' : how)
  if (how === 'reset') await keeper.forgetClients()
  expect([isOnDisk(), keeper.table.timeOf(ID)]).toEqual([false, time])
})

test.each(['memory', 'reset'] as const)('%s erases them even if saving fails', async (how) => {
  const { start, path } = await runOnce('disk')
  mkdirSync(`${path}.part`)
  const keeper = await start(how === 'reset' ? 'disk' : how)
  expect(existsSync(path)).toBe(how === 'reset')
  await keeper.forgetClients()
  expect(existsSync(path)).toBe(false)
})

test.each(['a kill', 'a long stop', 'an older release'])(
  '%s leaves a lasting gap',
  async (cause) => {
    const { start, clock, since } = await runOnce('memory', cause === 'a kill')
    const from = cause === 'a kill' ? since : clock.wall()
    clock.stepWall(cause === 'a long stop' ? HOUR_MS : 1_000)
    await (await start('memory', cause === 'an older release' ? clock.wall() : undefined)).stop()
    expect((await start('memory')).observe()).toMatchObject({
      since,
      gaps: [{ from, to: clock.wall() }],
    })
  },
)

test('a damaged file begins the observation anew', async () => {
  const { start, clock, path, events } = await runOnce('memory')
  writeFileSync(path, readFileSync(path, 'utf8').replace('[42', '[43'))
  const keeper = await start('memory')
  expect([keeper.observe().since, keeper.table.names.size]).toEqual([clock.wall(), 0])
  expect(events).toEqual(['name_usage_dropped'])
})

test('the removal of a member begins the observation anew', async () => {
  const { start, clock } = await runOnce('memory')
  expect((await start('memory', undefined, [])).observe().since).toBe(clock.wall())
})

test('a step of the clock neither counts as observed nor leaves lookups in the future', async () => {
  const { start, clock } = await runOnce('memory')
  const keeper = await start('memory')
  const from = clock.wall()
  clock.stepWall(48 * HOUR_MS)
  expect(keeper.observe().gaps).toEqual([{ from, to: clock.wall() }])
  recordLookup(keeper.table, ID, CLIENT)
  clock.stepWall(-48 * HOUR_MS)
  keeper.observe()
  expect(keeper.table.timeOf(ID)).toBe(Math.floor(from / 1_000))
})
