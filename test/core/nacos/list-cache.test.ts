import { expect, onTestFinished, test } from 'vitest'
import { encodeClientHosts } from '../../../src/core/nacos/client-list.ts'
import { limitListCache, memoizeHosts } from '../../../src/core/nacos/list-cache.ts'
import { listQueryOf } from '../../../src/core/nacos/parse-service.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { Instances } from '../../../src/core/registry/instances.ts'
import { emptyService, type RegistryService } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../registry/build.ts'

const LARGE = Array.from({ length: 201 }, (_, n) => instance(n + 1))

function withInstances(service: RegistryService, all: readonly Instance[]): RegistryService {
  return { ...service, instances: Instances.of(all) }
}

/** Lists a service, and returns the number of entries that had to be encoded. */
function countEncodings(service: RegistryService, listed = service.instances.list): number {
  let count = 0
  const encode = memoizeHosts(service, ({ key }) => `${key} ${count++}`)
  for (const each of listed) encode(each)
  return count
}

test('a change to a large service encodes only the changed instance again', () => {
  const service = withInstances(emptyService(ref('a')), LARGE)
  const changed = withInstances(service, LARGE.with(7, instance(8, { healthy: false })))
  expect([countEncodings(service), countEncodings(changed)]).toEqual([201, 1])
})

test('entries of small services, and copies of instances, are not kept', () => {
  const small = withInstances(emptyService(ref('a')), LARGE.slice(1))
  expect([countEncodings(small), countEncodings(small)]).toEqual([200, 200])
  const large = withInstances(small, LARGE)
  const copies = [instance(1)]
  expect([countEncodings(large, copies), countEncodings(large, copies)]).toEqual([1, 1])
})

test('the entries are dropped when they exceed the limit of the cache', () => {
  limitListCache(1_000)
  onTestFinished(() => limitListCache(Infinity))
  const service = withInstances(emptyService(ref('a')), LARGE)
  expect([countEncodings(service), countEncodings(service)]).toEqual([201, 201])
})

test('a cached entry is not reused under another protect threshold or in another service', () => {
  const all = LARGE.with(0, instance(1, { healthy: false }))
  const plain = withInstances(emptyService(ref('a')), all)
  const guarded = { ...plain, settings: { ...plain.settings, protectThreshold: 1 } }
  const other = withInstances(emptyService(ref('b')), all)
  const entries = [plain, guarded, plain, other].map((service) => {
    const { hosts } = encodeClientHosts(service, listQueryOf(service.ref, '', false), 'v1')
    const entry = hosts.find((host) => host.includes('"10.0.0.1"')) ?? ''
    return /"healthy":(\w+).*"serviceName":"\w+@@(\w)"/.exec(entry)?.slice(1).join(' ')
  })
  expect(entries).toEqual(['false a', 'true a', 'false a', 'false b'])
})
