import { expect, test } from 'vitest'
import type { BridgeName } from '../../../src/core/registry/ids.ts'
import { Instances } from '../../../src/core/registry/instances.ts'
import { emptyService } from '../../../src/core/registry/state.ts'
import { listedInstances } from '../../../src/core/routing/listed-instances.ts'
import { instance, ref } from '../registry/build.ts'

test('listing a service imported from Nacos reads each instance a constant number of times', () => {
  let reads = 0
  class CountingMap extends Map<string, string> {
    override get(key: string): string | undefined {
      reads++
      return super.get(key)
    }
  }
  const fields = { copiedFrom: 'nacos' as BridgeName, metadata: new CountingMap() }
  const list = Array.from({ length: 200 }, (_, n) => instance(n + 1, fields))
  const service = { ...emptyService(ref('orders')), instances: new Instances(list, 0, 0) }
  expect(listedInstances(service)).toEqual(list)
  expect(reads).toBeLessThan(5 * list.length)
})
