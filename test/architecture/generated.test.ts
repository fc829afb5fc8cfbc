import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { GENERATED_FILES, PAGES_WITH_TABLES, ROOT } from '../../docs/generate/generate.ts'
import { MISSING_CELL } from '../../docs/generate/reference-tables.ts'

test.each(GENERATED_FILES)('$path is up to date', async ({ path, render }) => {
  const isCurrent = readFileSync(new URL(path, ROOT), 'utf8') === (await render())
  expect(isCurrent, `${path} is stale: run \`npm run generate\``).toBe(true)
})

test.each(PAGES_WITH_TABLES)('the generated tables of %s are filled in', (path) => {
  const page = readFileSync(new URL(path, ROOT), 'utf8')
  expect(page).toMatch(/^<!-- generated:\S+ -->\n\|/m)
  expect(page.split('\n').filter((line) => line.includes(MISSING_CELL))).toEqual([])
})
