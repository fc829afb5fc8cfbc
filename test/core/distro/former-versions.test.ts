import { expect, test } from 'vitest'
import { withDecisionsOf } from '../../../src/core/distro/former-versions.ts'
import { applyInstancePatch } from '../../../src/engine/naming/patches.ts'
import {
  encodeInstanceRecord,
  readInstanceRecord,
} from '../../../src/core/registry/storage-format.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance } from '../registry/build.ts'

const SETTER = { by: 'ann', at: millis(1) }
const WEIGHTED = applyInstancePatch(
  instance(1),
  { weight: instance(1, { weight: 5 }).weight },
  SETTER,
)

function merge(sent: typeof WEIGHTED) {
  return readInstanceRecord(sent.key, withDecisionsOf(encodeInstanceRecord(sent), WEIGHTED))
}

test("a peer's later registration gets the override that only this member has", () => {
  const metadata = new Map([['generation', '2']])
  expect(merge(instance(1, { metadata }))).toMatchObject({ weight: 5, metadata })
})

test("a stop hook in a peer's record stays", () => {
  const stopped = applyInstancePatch(instance(1), { enabled: false }, SETTER)
  expect(merge(stopped).enabled).toBe(false)
})
