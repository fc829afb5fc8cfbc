import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import description from '../../src/adapters/http/api-description.json' with { type: 'json' }

// Only an exported type of `src/api` gets a name, even if no module imports it.
test('the OpenAPI document keeps the schema names that generated clients use', () => {
  const released = readFileSync(new URL('schemas.txt', import.meta.url), 'utf8')
    .trim()
    .split('\n')
  expect(released.filter((name) => !(name in description.schemas))).toEqual([])
})
