import { expect, test } from 'vitest'
import { DUBBO_MAPPING_GROUP } from '../../../src/core/bridge/dubbo.ts'
import { parseConfigGroup, parseDataId } from '../../../src/core/config/ids.ts'
import { FORMAL, type ConfigRef } from '../../../src/core/config/state.ts'
import { PUBLIC_NAMESPACE } from '../../../src/core/registry/ids.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { remoteInstance } from '../../core/bridge/build.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { bridged, pass, bridgeStats, SECOND } from '../bridged.ts'
import type { EngineFixture } from '../build.ts'
import { AUTHOR, publicationOf, toRead, toWrite as toPublish } from '../configs.ts'
import { toWrite } from '../grants.ts'

function dubbo(storage: string): Readonly<Record<string, string>> {
  return { 'dubbo.metadata.revision': 'a1', 'dubbo.metadata.storage-type': storage }
}

function config(dataId: string, group: string = DUBBO_MAPPING_GROUP): ConfigRef {
  return {
    namespace: PUBLIC_NAMESPACE,
    group: parseConfigGroup(group),
    dataId: parseDataId(dataId),
  }
}

async function read({ member }: EngineFixture, of: ConfigRef): Promise<string | undefined> {
  return (await member.configs.readChannel(toRead(of), FORMAL))?.content
}

async function publish({ member }: EngineFixture, of: ConfigRef, text: string): Promise<void> {
  await member.configs.publish(toPublish(of), publicationOf(text), AUTHOR)
}

const SHOP = ref('shop')
const STOCK = ref('stock')

test('Dubbo interface mappings sync both ways for bridged applications', async () => {
  const built = await bridged({ give: ['*'] })
  const { other, member } = built
  other.shared.set(DUBBO_MAPPING_GROUP, 'Greeter', 'shop,gone')
  await publish(built, config('Greeter'), 'stock')
  await publish(built, config('Counter'), 'stock,elsewhere')
  other.set(SHOP, remoteInstance(1, { metadata: dubbo('local') }))
  const metadata = new Map(Object.entries(dubbo('local')))
  void member.naming.register(toWrite(STOCK), { ...instance(2), metadata })
  await pass(built, 20 * SECOND)
  expect(await read(built, config('Greeter'))).toBe('stock,shop')
  expect(other.shared.contents).toEqual({
    'mapping/Greeter': 'shop,gone,stock',
    'mapping/Counter': 'stock',
  })
  // A new interface of an existing application.
  await publish(built, config('Payer'), 'stock')
  await pass(built, 3 * SECOND)
  expect(other.shared.contents).toMatchObject({ 'mapping/Payer': 'stock' })
})

test('nothing is written to a registry to which nothing is exported', async () => {
  const built = await bridged()
  const { other, member } = built
  other.shared.set(DUBBO_MAPPING_GROUP, 'Greeter', 'shop')
  other.shared.set('a1', 'shop', '{}')
  await publish(built, config('Greeter'), 'stock')
  other.set(SHOP, remoteInstance(1, { metadata: dubbo('remote') }))
  void member.naming.register(toWrite(STOCK), {
    ...instance(2),
    metadata: new Map(Object.entries(dubbo('remote'))),
  })
  const before = other.shared.contents
  await pass(built, 20 * SECOND)
  expect(await read(built, config('Greeter'))).toBe('stock,shop')
  expect(await read(built, config('shop', 'a1'))).toBe('{}')
  expect(other.shared.contents).toEqual(before)
})

test("an application's metadata config is exported with it", async () => {
  const built = await bridged({ give: ['*'] })
  await publish(built, config('stock', 'a1'), '{"app":"stock"}')
  void built.member.naming.register(toWrite(STOCK), {
    ...instance(2),
    metadata: new Map(Object.entries(dubbo('remote'))),
  })
  await pass(built, 10 * SECOND)
  expect(built.other.shared.contents).toEqual({ 'a1/stock': '{"app":"stock"}' })
})

test('a concurrent mapping update by another application is preserved', async () => {
  const built = await bridged({ give: ['*'] })
  const { shared } = built.other
  shared.meanwhile = () => {
    shared.meanwhile = () => undefined
    shared.set(DUBBO_MAPPING_GROUP, 'Greeter', 'faster')
  }
  await publish(built, config('Greeter'), 'stock')
  const metadata = new Map(Object.entries(dubbo('local')))
  void built.member.naming.register(toWrite(STOCK), { ...instance(2), metadata })
  await pass(built, 20 * SECOND)
  expect(shared.contents).toEqual({ 'mapping/Greeter': 'faster,stock' })
})

test('reports the affected applications if the login may not write configs', async () => {
  const built = await bridged({ give: ['*'] })
  built.other.shared.refusal = new CairnError('permission_denied', 'no right')
  await publish(built, config('Greeter'), 'stock')
  const metadata = new Map(Object.entries(dubbo('local')))
  void built.member.naming.register(toWrite(STOCK), { ...instance(2), metadata })
  await pass(built, 10 * SECOND)
  const faults = [...(bridgeStats(built)?.serviceErrors() ?? [])]
  expect(faults).toEqual([
    { ref: STOCK, reason: 'Dubbo consumers may not find this service: no right' },
  ])
})
