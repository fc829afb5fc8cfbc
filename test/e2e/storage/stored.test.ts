import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, test } from 'vitest'
import { listVersionsWith } from '../../released/releases.ts'
import { sampleOf } from '../../support/long.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const RELEASED = fileURLToPath(new URL('../../released/', import.meta.url))
/** The releases that have stored data. */
const RELEASES = listVersionsWith('stored.tar.gz')
const FLAGS = ['--config.history-days=36500', '--history.days=3650']

/** Returns a response without the audit record that the restore itself has added. */
async function read(url: string, isText: boolean): Promise<unknown> {
  const [, audit, limit] = /^(.*access\/changes)\?limit=(\d+)$/.exec(url) ?? []
  const text = await (await sendRequest(audit ?? url)).text()
  if (audit === undefined) return isText ? text : JSON.parse(text)
  const { changes } = JSON.parse(text) as { changes: { what: string }[] }
  const stored = changes[0]?.what === 'backup_restored' ? changes.slice(1) : changes
  return { changes: stored.slice(0, Number(limit)) }
}

/** Checks each line of `found.txt`: the data source, a request path and part of the response. */
async function expectAll(server: TestServer, release: string, place: string): Promise<void> {
  const lines = readFileSync(join(RELEASED, release, 'found.txt'), 'utf8')
    .trimEnd()
    .split('\n')
  for (const line of lines) {
    const [, where = '', path = '', expectedJson = ''] = /^(\S+) (\S+) (.*)$/.exec(line) ?? []
    if (where !== 'both' && where !== place) continue
    const expected: unknown = JSON.parse(expectedJson)
    // An instance that drops out of the answers does so shortly after startup.
    await eventually(async () => {
      const answer = await read(server.url + path, typeof expected === 'string')
      expect({ path, answer }).toMatchObject({ path, answer: expected })
    })
  }
  expect(server.log.filter(({ event }) => event === 'entry_unreadable')).toEqual([])
}

describe.each(sampleOf(RELEASES, 1))('data stored by %s is fully restored from', (release) => {
  const unpack = (folder: string): void => {
    execFileSync('tar', ['xzf', join(RELEASED, release, 'stored.tar.gz'), '-C', folder])
  }

  test('its data directory', async () => {
    const folder = makeDirectory()
    unpack(folder)
    await using server = await TestServer.start({ flags: FLAGS }, folder)
    await expectAll(server, release, 'folder')
  })

  test('its backup', async () => {
    const folder = makeDirectory()
    unpack(folder)
    const restored = ['--server.data-dir=restored']
    const done = await runCairn(['restore', 'cairn.backup', ...restored], { folder })
    expect(done).toMatchObject({ code: 0, stderr: '' })
    await using server = await TestServer.start({ flags: [...FLAGS, ...restored] }, folder)
    await expectAll(server, release, 'backup')
  })
})
