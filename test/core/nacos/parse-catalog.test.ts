import { expect, test } from 'vitest'
import { parseCatalogQuery } from '../../../src/core/nacos/parse-catalog.ts'
import { parseParams } from '../../../src/core/nacos/params.ts'

test.each([
  ['', 100],
  ['pageSize=5000', 5_000],
  ['pageSize=5000&withInstances=true', 5_000],
  ['pageSize=0', 1],
])('a page of services?%s has at most %i entries', (query, size) => {
  expect(parseCatalogQuery(parseParams(query, '')).page.pageSize).toBe(size)
})
