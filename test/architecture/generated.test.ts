import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { GENERATED_FILES, PAGES_WITH_TABLES, ROOT } from '../../docs/generate/generate.ts'
import { MISSING_CELL } from '../../docs/generate/reference-tables.ts'
import { IS_LONG } from '../support/long.ts'

/** The API's schemas need the TypeScript compiler, which takes seconds to load. */
const FILES = GENERATED_FILES.filter(
  ({ path }) => IS_LONG || !path.endsWith('api-description.json'),
)

test.each(FILES)('$path is up to date', async ({ path, render }) => {
  const isCurrent = readFileSync(new URL(path, ROOT), 'utf8') === (await render())
  expect(isCurrent, `${path} is stale: run \`npm run generate\``).toBe(true)
})

test.each(PAGES_WITH_TABLES)('the generated tables of %s are filled in', (path) => {
  const page = readFileSync(new URL(path, ROOT), 'utf8')
  expect(page).toMatch(/^<!-- generated:\S+ -->\n\|/m)
  expect(page.split('\n').filter((line) => line.includes(MISSING_CELL))).toEqual([])
})
