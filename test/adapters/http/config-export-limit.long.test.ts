import { buffer } from 'node:stream/consumers'
import { expect, test, vi } from 'vitest'
import { packConfigs } from '../../../src/adapters/config-archive/pack.ts'
import { unpackConfigs } from '../../../src/adapters/config-archive/unpack.ts'
import { parseConfigGroup, parseDataId } from '../../../src/core/config/ids.ts'
import type { ExportedConfig } from '../../../src/core/config/exported-config.ts'
import { HttpFixture } from './fixture.ts'

const EXPORT = '/nacos/v3/admin/cs/config/export'

/** The metadata of 10,000 of these is larger than any single config may be. */
function sampleConfigs(count: number): readonly ExportedConfig[] {
  return Array.from({ length: count }, (_, n) => ({
    group: parseConfigGroup('DEFAULT_GROUP'),
    dataId: parseDataId(`service-${n}.properties`),
    content: `n=${n}`,
    type: 'properties',
    app: 'shop',
    description: 'd'.repeat(128),
  }))
}

test('an export accepts 10,000 configs and refuses one more', async () => {
  await using fixture = new HttpFixture()
  // Publishing that many takes minutes in the in-memory store.
  const search = vi.spyOn(fixture.member.configs, 'search')
  search.mockResolvedValueOnce({ total: 10_000, items: [] })
  expect((await fixture.request(`GET ${EXPORT}`)).status).toBe(200)
  search.mockResolvedValueOnce({ total: 10_001, items: [] })
  expect((await fixture.request(`GET ${EXPORT}`)).status).toBe(413)
})

test('an archive of 10,000 configs can be read again', async () => {
  const configs = sampleConfigs(10_000)
  const unpacked = await unpackConfigs(await buffer(packConfigs(configs)))
  expect(unpacked).toEqual({ configs, others: [] })
})

test('an archive with more than 10,000 configs is refused', async () => {
  const archive = await buffer(packConfigs(sampleConfigs(10_001), true))
  await expect(unpackConfigs(archive)).rejects.toThrow('the archive has 10001 configs')
})
