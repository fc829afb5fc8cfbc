import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { runCount } from '../../support/long.ts'
import { SEED } from '../../support/seed.ts'
import { startUpstream } from './answers.ts'
import { CHANGES } from './changes.ts'
import { Judge, startObservingServer } from './judge.ts'

const COUNT = Number(process.env['TESTS_JUDGE_CHANGES'] ?? runCount(240, 40))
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
]
const COMMANDS = 'apply record zone namespace service canary instance register host'
  .split(' ')
  .map((name) => `cairn ${name}`)
const WITHOUT_RISKS = [
  // These store nothing.
  /^GET |\/(?:impact|export)$|\/check\/test$/,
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

test(
  'exactly the names that get worse are announced, and refuse a change unless it is excused',
  { timeout: 60_000 + COUNT * 2_000 },
  async () => {
    using upstream = await startUpstream()
    await using server = await startObservingServer(upstream, COMMAND)
    using judge = new Judge(server, SEED, COMMAND)
    await judge.run(COUNT)
    if (process.env['TESTS_JUDGE_CHANGES'] !== undefined)
      process.stderr.write(`${JSON.stringify([...judge.counts])}\n`)
    expect(judge.faults).toEqual([])
    const expected =
      COUNT < 1_000
        ? []
        : [...KINDS, ...Object.keys(CHANGES), ...COMMANDS, 'unasked name', 'excused harm']
    expect(expected.filter((key) => !judge.counts.has(key))).toEqual([])
    expect(judge.counts.has('refused harm')).toBe(true)
  },
)
