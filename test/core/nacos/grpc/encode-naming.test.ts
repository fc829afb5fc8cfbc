import { expect, test } from 'vitest'
import {
  encodeQueriedServiceInfo,
  encodeServiceInfo,
} from '../../../../src/core/nacos/grpc/encode-naming.ts'
import { listQueryOf } from '../../../../src/core/nacos/parse-service.ts'
import { applyChanges } from '../../../../src/core/registry/apply-changes.ts'
import { EMPTY_SNAPSHOT, findService } from '../../../../src/core/registry/state.ts'
import { millis } from '../../../../src/kernel/brand.ts'
import { instance, ref } from '../../registry/build.ts'

test('a repeated query gets the list of the current state, with its own filter and time', () => {
  const orders = ref('orders')
  const queries = [
    listQueryOf(orders, '', false),
    listQueryOf(orders, '', true),
    listQueryOf(orders, 'other', false),
  ]
  let snapshot = EMPTY_SNAPSHOT
  let at = 0
  for (let n = 0; n < 40; n++) {
    const after = instance(n % 20, { healthy: n % 3 === 0 })
    const change = { kind: 'instance_put', ref: orders, after, reason: 'updated' } as const
    snapshot = applyChanges(snapshot, [change]).snapshot
    const service = findService(snapshot, orders)
    for (const query of [...queries, ...queries]) {
      const expected = encodeServiceInfo(service, query, millis(++at))
      const [before, list, after] = encodeQueriedServiceInfo(service, query, millis(at))
      expect(before + list.head + after).toBe(expected)
    }
  }
})
