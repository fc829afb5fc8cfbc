import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { GENERATED_FILES, ROOT } from '../../scripts/generate.ts'

test.each(GENERATED_FILES)('$path is up to date', async ({ path, render }) => {
  const isCurrent = readFileSync(new URL(path, ROOT), 'utf8') === (await render())
  expect(isCurrent, `${path} is stale: run \`npm run generate\``).toBe(true)
})
