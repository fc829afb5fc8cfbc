import { expect, test } from 'vitest'
import description from '../../src/adapters/http/api-description.json' with { type: 'json' }
import { listBroken } from './breaks.ts'
import { readInterfaceLines } from './releases.ts'

// Only an exported type of `src/api` gets a name, even if no module imports it.
test('the OpenAPI document keeps the schema names that generated clients use', () => {
  const missing = readInterfaceLines('schemas.txt').filter((name) => !(name in description.schemas))
  expect(new Set(missing)).toEqual(new Set(listBroken('schemas')))
})
