import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { runCount } from '../../support/long.ts'
import { SEED } from '../../support/seed.ts'
import type { TestServer } from '../../support/server.ts'
import { startUpstream, type Upstream } from './answers.ts'
import { CHANGES_PER_ROUND, judgeCallers } from './callers/judge.ts'
import { CHANGES } from './changes.ts'
import { Judge, startObservingServer } from './judge.ts'

const GIVEN_COUNT = process.env['TESTS_JUDGE_CHANGES']
/** The number of changes that each of the two judges makes. */
const COUNT = Number(GIVEN_COUNT ?? runCount(192, 24))
/** A run of this many changes must have seen all that its judge can draw. */
const COMPLETE_COUNT = 1_000
const TIMEOUT_MS = 120_000 + COUNT * 2_000
/** The `cairn` command of the previous release, to judge it instead of this build. */
const COMMAND = process.env['TESTS_JUDGE_COMMAND']
const KINDS = [
  'no_healthy_instance',
  'empty_share',
  'alias_without_target',
  'alias_loop',
  'hides_answer',
  'hides_domain',
  'delegation_unresolved',
  'name_in_use',
  'has_subscribers',
  'site_unserved',
  'site_on_canary',
  'secondaries_unserved',
  'address_lost',
  'target_hidden',
  'zero_share_lifted',
  'part_unserved',
]
const CALLERS_EVENTS = [
  'main name: working address',
  'main name: fail-open address',
  'main name: stable share',
  'main name: canary share',
  'extra name: working address',
  'extra name: fail-open address',
  'subscriber: working address',
  'dead receiver',
  'harmless death',
  'named deletion',
  'only instance',
  'switchover',
  'no share',
  'drained canary',
  'unasked name',
  'cluster or protocol',
  'way out',
]
const COMMANDS = 'apply record zone namespace service canary instance register host'
  .split(' ')
  .map((name) => `cairn ${name}`)
const WITHOUT_RISKS = [
  // These store nothing.
  /^GET |\/(?:impact|export|free)$|\/check\/test$|\/import\/check$/,
  // These change no name.
  / \/(?:configs?|users|roles|access|webhooks|backups?)\b/,
  / \/(?:dns\/cache|(?:dns\/)?callers|records\/lock|zone\/key|namespace\/strict)$/,
  // The next checks of the databases decide what these do.
  / \/service\/(?:primary|superseded)$/,
]

test('the judge covers every route that changes names', () => {
  const routes = readFileSync('src/api/routes.ts', 'utf8').match(/(?<=')[A-Z]+ \/[^']+/g) ?? []
  const changing = routes.filter((route) => !WITHOUT_RISKS.some((it) => it.test(route)))
  expect(new Set(changing)).toEqual(new Set(Object.keys(CHANGES)))
})

let upstream: Upstream
let server: TestServer

beforeAll(async () => {
  upstream = await startUpstream()
  server = await startObservingServer(upstream, COMMAND)
})

afterAll(async () => {
  await server[Symbol.asyncDispose]()
  upstream[Symbol.dispose]()
})

function listMissing(counts: ReadonlyMap<string, number>, keys: readonly string[]): string[] {
  if (GIVEN_COUNT !== undefined) process.stderr.write(`${JSON.stringify([...counts])}\n`)
  return COUNT < COMPLETE_COUNT ? [] : keys.filter((key) => !counts.has(key))
}

// The judge of names keeps the server busy, while the judge of callers mostly waits for checks.
test.concurrent(
  'exactly the names that get worse are announced, and refuse a change unless it is excused',
  { timeout: TIMEOUT_MS },
  async () => {
    using judge = new Judge(server, SEED, COMMAND)
    await judge.run(COUNT)
    const keys = [...KINDS, ...Object.keys(CHANGES), ...COMMANDS, 'unasked name', 'excused harm']
    const missing = listMissing(judge.counts, keys)
    expect(judge.faults).toEqual([])
    expect(missing).toEqual([])
    expect(judge.counts.has('refused harm')).toBe(true)
  },
)

test.concurrent(
  'a change is refused exactly if it takes the last address of a caller, and is not excused',
  { timeout: TIMEOUT_MS },
  async () => {
    const seeds = Array.from({ length: Math.ceil(COUNT / CHANGES_PER_ROUND) }, (_, i) => SEED + i)
    const { faults, counts } = await judgeCallers(server, seeds, COMMAND)
    const missing = listMissing(counts, CALLERS_EVENTS)
    expect(faults).toEqual([])
    expect(missing).toEqual([])
  },
)
