import { expect, test } from 'vitest'
import { readCommand } from '../../src/app/cli/parse-command.ts'
import { HttpFixture } from '../adapters/http/fixture.ts'
import { IS_LONG } from '../support/long.ts'
import { listBroken } from './breaks.ts'
import { play, type Outcome, type Scenario, type Step } from './play-inputs.ts'
import { readInterfaceLines } from './releases.ts'

const SCENARIOS = readInterfaceLines('inputs.jsonl')
  .map((line) => JSON.parse(line) as Scenario<Step & Outcome>)
  .filter((_, n) => IS_LONG || n % 18 === 0)

/** Returns true if a step was accepted and gave the recorded answers. */
function agrees(recorded: Outcome, outcome: Outcome | string): boolean {
  if (typeof outcome === 'string') return false
  return Object.entries(recorded.answers).every(
    // A name that two services declare has no right answer.
    ([name, answer]) => recorded.deadNames.includes(name) || outcome.answers[name] === answer,
  )
}

/** Plays a scenario up to the first step that differs. The later steps depend on that step. */
async function findDifference(scenario: Scenario<Step & Outcome>) {
  let number = 0
  for await (const outcome of play({ readCommand, HttpFixture }, scenario)) {
    const recorded = scenario.steps[number++]
    if (recorded !== undefined && !agrees(recorded, outcome)) {
      return { step: `${scenario.title}, step ${number}`, recorded, outcome }
    }
  }
  return undefined
}

test.each(SCENARIOS)('$title is accepted and gives the same answers', async (scenario) => {
  const difference = await findDifference(scenario)
  const listed = listBroken('inputs').filter((step) => step.startsWith(`${scenario.title}, step `))
  const found = difference === undefined ? [] : [difference.step]
  expect(new Set(found), JSON.stringify(difference)).toEqual(new Set(listed))
})
