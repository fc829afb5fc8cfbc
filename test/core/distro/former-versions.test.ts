import { expect, test } from 'vitest'
import { withDecisionsOf } from '../../../src/core/distro/former-versions.ts'
import { parseWeight } from '../../../src/core/registry/ids.ts'
import type { Instance, InstancePatch } from '../../../src/core/registry/instance.ts'
import { withoutRules } from '../../../src/core/registry/rules/apply-rules.ts'
import {
  encodeInstanceRecord,
  readInstanceRecord,
} from '../../../src/core/registry/storage-format.ts'
import { applyInstancePatch } from '../../../src/engine/naming/patches.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance } from '../registry/build.ts'

function updated(patch: InstancePatch): Instance {
  const own = applyInstancePatch(withoutRules(instance(1)), patch, { by: 'ann', at: millis(1) })
  return { ...own, ruled: undefined }
}

function merge(sent: Instance): Instance {
  const local = updated({ weight: parseWeight(5) })
  return readInstanceRecord(sent.key, withDecisionsOf(encodeInstanceRecord(sent), local))
}

test("a peer's later registration gets the override that only this member has", () => {
  const metadata = new Map([['generation', '2']])
  expect(merge(instance(1, { metadata }))).toMatchObject({ weight: 5, metadata })
})

test("a stop hook in a peer's record stays", () => {
  expect(merge(updated({ enabled: false })).enabled).toBe(false)
})
