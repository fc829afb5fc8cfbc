import { once } from 'node:events'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import {
  backUpLocalData,
  discardLocalData,
} from '../../../src/app/cli/cluster/discard-local-data.ts'
import { describeHost } from '../../../src/app/cli/cluster/cluster-host.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { freeHttpPort } from '../../support/free-port.ts'

async function hostWith(dataDir: string, printed: string[] = []) {
  const env = { CAIRN_SERVER_DATA_DIR: dataDir, CAIRN_HTTP_PORT: String(await freeHttpPort()) }
  const { settings } = resolveSettings({ file: undefined, env, flags: [] }, { name: 'a', cores: 1 })
  return describeHost({ settings, rows: [], file: 'cairn.toml' }, (line) => void printed.push(line))
}

test('a host that joins another cluster sets aside its data of the former cluster', async () => {
  const dataDir = newTempDir()
  mkdirSync(join(dataDir, 'etcd'))
  writeFileSync(join(dataDir, 'replica.db'), '')
  const host = await hostWith(dataDir)
  await expect(backUpLocalData(host, false)).rejects.toThrow('this host belongs to another cluster')
  expect(readdirSync(dataDir)).toEqual(['etcd', 'replica.db'])
  await backUpLocalData(host, true)
  discardLocalData(dataDir)
  expect(readdirSync(dataDir)).toEqual([
    expect.stringMatching(/^etcd-replaced-/),
    expect.stringMatching(/^replica\.db\.replaced-/),
  ])
})

test('an unfinished backup stops the join of a standalone server, but not of a former member', async () => {
  const dataDir = newTempDir()
  const printed: string[] = []
  const host = await hostWith(dataDir, printed)
  await using server = createServer((_, response) => response.write('{', () => response.destroy()))
  await once(server.listen(host.settings.http.port, '127.0.0.1'), 'listening')
  await expect(backUpLocalData(host, true)).rejects.toThrow('stopped sending the backup')
  mkdirSync(join(dataDir, 'etcd'))
  await expect(backUpLocalData(host, false)).rejects.toThrow(
    'this host belongs to another cluster; add --discard to replace its data',
  )
  await backUpLocalData(host, true)
  expect(printed).toHaveLength(2)
  for (const line of printed) expect(line).toMatch(/^warning: .* not backed up.*stopped sending/)
  expect(readdirSync(dataDir)).toEqual(['etcd'])
})
