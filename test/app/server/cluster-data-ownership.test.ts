import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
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

test('a host that joins another cluster sets aside its data of the former cluster', async () => {
  const dataDir = newTempDir()
  mkdirSync(join(dataDir, 'etcd'))
  writeFileSync(join(dataDir, 'replica.db'), '')
  const env = { CAIRN_SERVER_DATA_DIR: dataDir, CAIRN_HTTP_PORT: String(await freeHttpPort()) }
  const { settings } = resolveSettings({ file: undefined, env, flags: [] }, { name: 'a', cores: 1 })
  const host = describeHost({ settings, rows: [], file: 'cairn.toml' }, () => undefined)
  await expect(backUpLocalData(host, false)).rejects.toThrow('this host belongs to another cluster')
  expect(readdirSync(dataDir)).toEqual(['etcd', 'replica.db'])
  await backUpLocalData(host, true)
  discardLocalData(dataDir)
  expect(readdirSync(dataDir)).toEqual([
    expect.stringMatching(/^etcd-replaced-/),
    expect.stringMatching(/^replica\.db\.replaced-/),
  ])
})
