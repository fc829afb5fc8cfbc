import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { ZoneWatcher } from '../../../src/adapters/dns/zone-watcher.ts'
import { eventually } from '../../support/eventually.ts'

let directory = ''
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'cairn-watch-'))
})
afterEach(() => rmSync(directory, { recursive: true, force: true }))

test('a failed reload is reported and retried', async () => {
  const faults: unknown[] = []
  const changed: string[] = []
  using watch = new ZoneWatcher({
    directory,
    includedBy: () => [],
    onPoll: () => Promise.resolve(),
    onChange: async (files) => {
      changed.push(...files)
      if (changed.length === 1) throw new TypeError('no such thing')
    },
    onError: (error) => faults.push(error),
  })
  await watch.start()
  writeFileSync(join(directory, 'z.test.zone'), '')
  await eventually(() => expect(changed).toEqual(['z.test.zone', 'z.test.zone']))
  expect(faults).toEqual([new TypeError('no such thing')])
})
