import { expect, test } from 'vitest'
import { formatName } from '../../../src/core/dns/name.ts'
import { TYPE } from '../../../src/core/dns/protocol.ts'
import { formatRdata } from '../../../src/core/dns/rdata/rdata.ts'
import { HEAD_KEY } from '../../../src/core/dns/stored/storage-format.ts'
import { soaSerial } from '../../../src/core/dns/transfer/serial.ts'
import type { ZoneRecord } from '../../../src/core/dns/zone-file/diagnostics.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { MemoryStore } from '../memory-store.ts'
import { drawEdit } from './random-edits.ts'
import { Site } from './site.ts'

function textOf({ owner, type, ttl, rdata }: ZoneRecord): string {
  return `${formatName(owner)} ${ttl} ${type} ${formatRdata(type, rdata)}`
}

function ask(site: Site, serial?: number, address = 'a', hasSecondaries = true, apex = 'lan.') {
  const { result, records = [] } =
    site.transferred.plan(apex, { address, serial, hasSecondaries }) ?? {}
  return { result, records: [...records] }
}

/** Returns a site at serial 100, which the secondary `a` has been sent. */
async function startFollowed(store = new MemoryStore()): Promise<Site> {
  const site = await Site.start({ store })
  await site.addZone('lan.', { serial: 100 })
  expect(ask(site, 1).result).toBe('full')
  return site
}

async function advanceTo(site: Site, serial: number): Promise<void> {
  for (let at; (at = site.serialOf('lan.') ?? serial) < serial;)
    await site.run(`set count.lan TXT ${at}`)
}

test('exact differences keep a copy equal through PTRs, glue and child zones', async () => {
  const [site, rng] = [await Site.start(), new SeededRng(1)]
  const copies = ['lan.', '10.in-addr.arpa.'].map((apex) => {
    return { apex, serial: 2 ** 32 - 60, texts: new Set<string>() }
  })
  // The serials wrap around.
  for (const { apex } of copies) await site.addZone(apex, { serial: 2 ** 32 - 50 })
  let fullCount = 0
  for (let step = 0; step < 600; step++) {
    if (step === 100) await site.addZone('lab.lan.')
    if (step === 500) await site.removeZone('lab.lan.', true)
    const { action, name, type, value, ...more } = drawEdit(rng)
    await (
      action === 'delete'
        ? site.run(`delete ${name} ${type}`)
        : site.run(`${action} ${name} ${type} ${value}`, more)
    ).catch((error: unknown) => expect(error).toBeInstanceOf(CairnError))
    for (const copy of copies.filter(() => rng.u32() % 3 === 0)) {
      const { result, records } = ask(site, copy.serial, 'a', true, copy.apex)
      let isAdding = result === 'delta'
      if (result === 'full') [copy.texts, fullCount] = [new Set(), fullCount + 1]
      for (const record of records.slice(result === 'delta' ? 1 : 0, -1)) {
        if (record.type === TYPE.SOA) [isAdding, copy.serial] = [!isAdding, soaSerial(record.rdata)]
        expect(copy.texts.delete(textOf(record))).toBe(!isAdding)
        if (isAdding) copy.texts.add(textOf(record))
      }
      expect(copy.texts).toEqual(new Set(site.transfer(copy.apex).map(textOf)))
    }
  }
  expect(fullCount).toBe(4)
})

test('a difference has only the change, also from a version that another member sent', async () => {
  const site = await startFollowed()
  await site.run('add nas.lan 10.0.0.1|10.0.0.2')
  await site.run('set nas.lan 10.0.0.2|10.0.0.3')
  const brief = ask(site, 101).records.map(({ type, rdata }) =>
    type === TYPE.SOA ? soaSerial(rdata) : rdata.join('.'),
  )
  expect(brief).toEqual([102, 101, '10.0.0.1', 102, '10.0.0.3', 102])
})

test.each<[string, (site: Site, store: MemoryStore) => unknown]>([
  ['a lower serial', (site) => site.addZone('lan.', { isNew: false, serial: 98 })],
  ['a higher serial', (site) => site.addZone('lan.', { isNew: false, serial: 102 })],

  ['a child zone', (site) => site.addZone('lab.lan.')],
  ['a request from ahead', (site) => ask(site, 102)],
  [
    'a new zone',
    (site) => site.removeZone('lan.').then(() => site.addZone('lan.', { serial: 99 })),
  ],
  [
    'a restore',
    (_, store) => {
      const value = '{"number":1,"restoredAt":1}'
      const entries = [...store.entries.values()]
      store.restore(
        entries.map((it) =>
          it.key === HEAD_KEY ? { key: it.key, revision: it.revision, value } : it,
        ),
      )
    },
  ],
  [
    'other records under the same serial',
    (site) => {
      const sets = [{ type: TYPE.A, ttl: 1, values: ['10.0.0.1'] }]
      site.transferred.apply([{ kind: 'name', name: 'x.lan.', entry: { sets, since: 1 } }])
    },
  ],
])('after %s, the whole zone is sent once', async (_, happen) => {
  const store = new MemoryStore()
  const site = await startFollowed(store)
  await happen(site, store)
  await advanceTo(site, 103)
  expect(ask(site, 102).result).toBe('full')
  await advanceTo(site, 104)
  expect(ask(site, 103).result).toBe('delta')
})

test('a serial counts only if the client got it from this line of versions', async () => {
  const site = await startFollowed()
  ask(site, 100, 'same serial')
  ask(site, undefined, 'tested by hand')
  for (const address of ['unlisted', 'ahead']) ask(site, undefined, address, false)
  await advanceTo(site, 102)
  // The second request repeats a transfer that failed.
  for (const address of ['stranger', 'stranger', 'same serial', 'tested by hand'])
    expect(ask(site, 100, address).result, address).toBe('full')
  expect(ask(site, 101, 'ahead', false).result).toBe('full')
  expect(ask(site, 100, 'unlisted', false).result).toBe('delta')
})

test('a secondary is not trusted for its neighbour at the same address', async () => {
  const site = await startFollowed()
  await site.addZone('lan.', { isNew: false, serial: 99 })
  ask(site, 1)
  await advanceTo(site, 101)
  expect([ask(site, 99).result, ask(site, 100).result]).toEqual(['delta', 'full'])
})

test('the journal drops its oldest versions', async () => {
  const site = await startFollowed()
  for (let i = 0; i < 400; i++) await site.run(`set big.lan TXT ${String(i).padEnd(3_000, 'x')}`)
  expect([ask(site, 100).result, ask(site, 400).result]).toEqual(['full', 'delta'])
})
