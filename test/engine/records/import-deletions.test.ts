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

const WITHOUT_B = '10.0.0.1 a.lan'
const PRUNE = { owner: 'git', isPrune: true }

test.each([
  ['ends once the line has left the pruned file', WITHOUT_B, PRUNE, 0],
  ['lasts while the file has the line', HOSTS, PRUNE, 1],
  ['outlasts a dry run', WITHOUT_B, { ...PRUNE, isDryRun: true }, 1],
  ['outlasts an import of a part, without pruning', WITHOUT_B, { owner: 'git' }, 1],
  ["outlasts another owner's import", '10.0.0.3 c.lan', { ...PRUNE, owner: 'other' }, 1],
])('the mark of a deletion %s', async (_, text, options, keptEdits) => {
  const store = new MemoryStore()
  const first = await Site.start({ store })
  await first.import(HOSTS, PRUNE)
  await first.run('delete b.lan')
  await first.import(text, options)
  const site = await Site.start({ store })
  expect(await site.import(HOSTS, PRUNE)).toMatchObject({
    keptEdits,
    counts: { added: 1 - keptEdits },
  })
})

const zone = (apex: string, hosts: string): string =>
  `$ORIGIN ${apex}.\n$TTL 60\n@ SOA ns root 1 60 60 60 60\n@ NS ns\nns A 10.0.0.1\n${hosts}`

test('an import says that it forgets a deletion, also in a dry run', async () => {
  const site = await Site.start()
  await site.import(HOSTS, PRUNE)
  await site.run('delete b.lan')
  const { notes } = await site.import(WITHOUT_B, { ...PRUNE, isDryRun: true })
  expect(notes).toEqual([expect.stringContaining('no longer list 1 of the record sets')])
})

test("a zone's file ends only the marks in that zone", async () => {
  const site = await Site.start()
  for (const apex of ['one', 'two']) {
    await site.import(zone(`${apex}.lan`, 'b A 10.0.0.2'), PRUNE)
    await site.run(`delete b.${apex}.lan`)
  }
  await site.import(zone('one.lan', ''), PRUNE)
  expect(await site.import(zone('one.lan', 'b A 10.0.0.2'), PRUNE)).toMatchObject({ keptEdits: 0 })
  expect(await site.import(zone('two.lan', 'b A 10.0.0.2'), PRUNE)).toMatchObject({ keptEdits: 1 })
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
