import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ShardedMap } from '../../../../src/core/dns/compile/sharded-map.ts'

const key = fc.oneof(fc.constantFrom('', 'a', 'A', '\0', 'é'), fc.string())
const step = fc.oneof(
  fc.record({ key, value: fc.option(fc.integer(), { nil: undefined }) }),
  fc.record({ gone: key }),
)

test('behaves like a Map', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const map = new ShardedMap<string, number | undefined>()
      const model = new Map<string, number | undefined>()
      for (const op of steps) {
        if ('gone' in op) {
          map.delete(op.gone)
          model.delete(op.gone)
        } else {
          map.set(op.key, op.value)
          model.set(op.key, op.value)
        }
        const last = 'gone' in op ? op.gone : op.key
        expect([map.get(last), map.has(last)]).toEqual([model.get(last), model.has(last)])
      }
      for (const modelKey of model.keys()) expect(map.get(modelKey)).toBe(model.get(modelKey))
    }),
  )
})
