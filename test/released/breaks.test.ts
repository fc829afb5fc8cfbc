import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { BREAKS, listBroken, routeOf } from './breaks.ts'
import { LAST_RELEASE, readInterface, readInterfaceLines } from './releases.ts'

const unwrap = (text: string): string => text.replaceAll(/\s+/g, ' ')

test('each break quotes an upgrade step that the changelog has gained since the last release', () => {
  const changelog = readFileSync(new URL('../../CHANGELOG.md', import.meta.url), 'utf8')
  const [unreleased = ''] = changelog.split(`\n## ${LAST_RELEASE} `)
  const missing = BREAKS.map(({ upgradeStep }) => upgradeStep).filter(
    (step) => step.trim() === '' || !unwrap(unreleased).includes(unwrap(step)),
  )
  expect(missing).toEqual([])
})

test('each break names a part of a fixture', () => {
  const empty = BREAKS.filter(
    (entry) => !Object.values(entry).some((parts) => Array.isArray(parts) && parts.length > 0),
  )
  expect(empty).toEqual([])
})

// The other tests compare whole lists. Requests and inputs are spread over several tests, none of
// which would notice an entry that belongs to no test.
test('each broken request and input is in a fixture', () => {
  const requests = new Set(
    ['requests.txt', 'responses.txt']
      .flatMap(readInterfaceLines)
      .filter((request) => !listBroken('routes').includes(routeOf(request))),
  )
  expect(listBroken('requests').filter((request) => !requests.has(request))).toEqual([])
  const scenarios = readInterface('inputs.jsonl')
  const unknownInputs = listBroken('inputs').filter(
    (step) => !scenarios.includes(`{"title":"${step.replace(/, step \d+$/, '')}",`),
  )
  expect(unknownInputs).toEqual([])
})
