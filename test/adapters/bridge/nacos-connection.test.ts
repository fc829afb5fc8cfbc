import { expect, test } from 'vitest'
import { RemoteNacos } from '../../../src/adapters/bridge/remote-nacos.ts'
import { ignore } from '../../../src/kernel/errors.ts'
import { TestRuntime } from '../../client/fixture.ts'
import { ref } from '../../core/registry/build.ts'

test('an unanswered request fails with a Cairn timeout error', async () => {
  const runtime = new TestRuntime()
  const orders = ref('orders')
  using nacos = new RemoteNacos(
    { url: 'nacos.invalid', username: '', password: '', ca: '' },
    runtime,
  )
  const listener = { opened: () => Promise.resolve(), lost: ignore, denied: ignore, listed: ignore }
  const connection = nacos.connect(orders.namespace, listener, async () => [])
  // Disposed before the first attempt, so no socket is opened.
  connection[Symbol.dispose]()
  const ends = Promise.allSettled([connection.subscribe(orders), connection.announce(orders, [])])
  await runtime.pass(10_000)
  const late = { reason: { name: 'CairnError', code: 'timeout' } }
  expect(await ends).toMatchObject([late, late])
})
