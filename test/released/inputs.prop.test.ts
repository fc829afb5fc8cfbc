import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { readCommand } from '../../src/app/cli/parse-command.ts'
import { HttpFixture } from '../adapters/http/fixture.ts'
import { sampleOf, IS_LONG } from '../support/long.ts'
import { play, type Outcome, type Scenario, type Step } from './play-inputs.ts'
import { listVersionsWith } from './releases.ts'

/**
 * Returns true for the only refusal that is allowed: two services would have one name. The proof
 * that the file never worked is the release's own report that one of them did not get that name.
 */
function isException(refusal: string, { deadNames }: Outcome): boolean {
  const errors = refusal.split('\n').filter((line) => line.includes(': service.'))
  const isProven = (error: string): boolean =>
    deadNames.some((name) => error.includes(`the DNS name ${name} belongs to`))
  return errors.length > 0 && errors.every(isProven)
}

/** The newest release comes first. It repeats most inputs of the others. */
const FILES = listVersionsWith('inputs.jsonl')
  .map((version) => `${version}/inputs.jsonl`)
  .toReversed()

/** Each distinct scenario, with the newest file that has it. */
const FILE_OF_LINE = new Map<string, string>()
for (const file of sampleOf(FILES, 1)) {
  const text = readFileSync(join(import.meta.dirname, file), 'utf8')
  for (const line of text.trimEnd().split('\n')) FILE_OF_LINE.getOrInsert(line, file)
}

describe.each([...Map.groupBy(FILE_OF_LINE, ([, file]) => file)])('%s', (_file, lines) => {
  const scenarios = lines
    .map(([line]) => JSON.parse(line) as Scenario<Step & Outcome>)
    .filter((_, n) => IS_LONG || n % 18 === 0)

  test.each(scenarios)('$title is accepted and gives the same answers', async (scenario) => {
    const steps = scenario.steps.values()
    for await (const outcome of play({ readCommand, HttpFixture }, scenario)) {
      const step = steps.next().value
      if (step === undefined) break
      if (typeof outcome === 'string' && isException(outcome, step)) break
      // A name that two services declare has no right answer.
      const answers = Object.entries(step.answers).filter(
        ([name]) => !step.deadNames.includes(name),
      )
      const context = `cairn ${step.argv.join(' ')}\n${step.file ?? ''}`
      expect(outcome, context).toMatchObject({ answers: Object.fromEntries(answers) })
    }
  })
})
