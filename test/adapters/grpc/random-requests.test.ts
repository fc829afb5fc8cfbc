import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { build } from '../../engine/build.ts'
import { MemoryEphemeralStore } from '../../engine/memory-ephemeral-store.ts'
import { GrpcFixture } from './fixture.ts'
import { runCount } from '../../support/long.ts'

/** Values that are valid in JSON but problematic in names, files, headers or numbers. */
const TEXTS = ['half of a fox \ud83e', '\0', 'a\nb', '中', 'a/b', '%2F', 'a#1#D#e', '..', ' ']
const odd = fc.constantFrom<unknown>(...TEXTS, 'x'.repeat(300), '1e999', '-0', -1, 1e308, null, [])

/** Generates mostly valid values, so that some requests reach storage. */
function mostlyValid(...valid: readonly unknown[]): fc.Arbitrary<unknown> {
  return fc.oneof(
    { weight: 15, arbitrary: fc.constantFrom(...valid) },
    { weight: 1, arbitrary: odd },
  )
}

const service = {
  namespace: mostlyValid('', 'dev'),
  serviceName: mostlyValid('a', 'b/c'),
  groupName: mostlyValid('G'),
}
const type = mostlyValid('registerInstance', 'registerInstance', 'deregisterInstance')
const metadata = fc.dictionary(
  mostlyValid('zone', 'preserved.heart.beat.interval').map(String),
  odd,
)
const ip = mostlyValid('10.0.0.1', '::1', 'host/1')
const instance = fc.record({
  ip,
  port: mostlyValid(80),
  clusterName: mostlyValid('', 'c'),
  metadata,
})
const config = {
  dataId: mostlyValid('a', 'b'),
  group: mostlyValid('G'),
  tenant: mostlyValid('', 'dev'),
}
const additionMap = fc.record(
  {
    tag: mostlyValid('t'),
    betaIps: mostlyValid('10.0.0.1'),
    encryptedDataKey: odd,
    desc: odd,
    schema: odd,
  },
  { requiredKeys: [] },
)

const request = fc.oneof(
  fc.tuple(fc.constant('InstanceRequest'), fc.record({ ...service, type, instance })),
  fc.tuple(fc.constant('PersistentInstanceRequest'), fc.record({ ...service, type, instance })),
  fc.tuple(
    fc.constant('ConfigPublishRequest'),
    fc.record({ ...config, content: fc.oneof(mostlyValid('1', '2'), odd), additionMap }),
  ),
  fc.tuple(fc.constant('ConfigRemoveRequest'), fc.record({ ...config, tag: mostlyValid('', 't') })),
  fc.tuple(fc.constant('ConfigQueryRequest'), fc.record({ ...config, tag: mostlyValid('', 't') })),
)

test('random requests cause no internal error, and the stored data loads on restart', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  const answered = new Set<unknown>()
  await fc.assert(
    fc.property(request, async ([name, body]) => {
      const { json } = await client.request(name, body)
      answered.add(json['errorCode'])
      expect(fixture.faults).toEqual([])
    }),
    { numRuns: runCount(1_000, 150) },
  )
  // Only some runs happen to publish plain text over encrypted content.
  answered.delete(409)
  expect(answered).toEqual(new Set([0, 300, 400]))
  const { member, store } = fixture.built
  const next = (await build({}, new MemoryEphemeralStore(), store)).member
  await next.start()
  expect(next.configs.count().configs).toBe(member.configs.count().configs)
})
