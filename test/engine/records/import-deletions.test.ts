import { expect, test } from 'vitest'
import { MemoryStore } from '../memory-store.ts'
import { Site } from './site.ts'

const HOSTS = '10.0.0.1 a.lan\n10.0.0.2 b.lan\n'

test.each([
  [undefined, ['delete b.lan']],
  ['git', ['delete b.lan']],
  [undefined, ['set b.lan 10.0.0.9', 'delete b.lan']],
  ['git', ['set b.lan 10.0.0.9', 'delete b.lan']],
])(
  'an import with the owner %s keeps the deletion of %j until it is forced',
  async (owner, lines) => {
    const store = new MemoryStore()
    const first = await Site.start({ store })
    await first.import(HOSTS, { owner })
    for (const line of lines) await first.run(line)
    const site = await Site.start({ store })
    expect(await site.import(HOSTS, { owner })).toMatchObject({
      changes: [],
      keptEdits: 1,
      notes: ['line 2: b.lan. A was deleted in Cairn, and is not added again'],
    })
    expect(await site.import(HOSTS, { owner, isForce: true })).toMatchObject({
      counts: { added: 1 },
    })
  },
)

test('a set that an import has restored and pruned can be imported again', async () => {
  const site = await Site.start()
  const options = { owner: 'git', isPrune: true }
  await site.import(HOSTS, options)
  await site.run('delete b.lan')
  await site.import(HOSTS, { ...options, isForce: true })
  await site.import('10.0.0.1 a.lan', options)
  expect(await site.import(HOSTS, options)).toMatchObject({ keptEdits: 0, counts: { added: 1 } })
})

test('a deleted set that was never imported is no obstacle', async () => {
  const site = await Site.start()
  await site.run('add b.lan 10.0.0.9')
  await site.run('delete b.lan')
  expect(await site.import(HOSTS)).toMatchObject({ keptEdits: 0, counts: { added: 2 } })
})

test('a deleted zone can be imported again, with the sets that were edited in it', async () => {
  const site = await Site.start()
  await site.addZone('lan.')
  await site.import(HOSTS)
  await site.run('set b.lan 10.0.0.9')
  await site.removeZone('lan.')
  expect(await site.import(HOSTS)).toMatchObject({ keptEdits: 0, counts: { added: 2 } })
})
