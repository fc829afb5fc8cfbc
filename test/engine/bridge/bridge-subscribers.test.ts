import { expect, test } from 'vitest'
import { serviceRefOf } from '../../../src/core/nacos/parse-service.ts'
import { RemoteSubscribers } from '../../../src/engine/bridge/remote-subscribers.ts'
import { TestRegistry } from '../remote-registry.ts'

test('programs on one host are listed by their client and namespace', async () => {
  const remote = new TestRegistry()
  remote.subscribing = ['v2', 'v3'].map((agent) => ['10.0.0.1', 'orders', agent])
  const refs = ['public', 'prod'].map((namespace) => serviceRefOf(namespace, '', 'orders'))
  const found = await new RemoteSubscribers(remote).find(() => refs, 1)
  const lines = found.map(
    ({ agent, namespace, services }) => `${agent} ${namespace} ${services.length}`,
  )
  expect(lines.toSorted()).toEqual(['v2 prod 1', 'v2 public 1', 'v3 prod 1', 'v3 public 1'])
})
