import { execFileSync, spawnSync } from 'node:child_process'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { AuditResponse } from '../../../src/api/administration.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const hasAge = spawnSync('age', ['--version']).error === undefined

test.skipIf(!hasAge)('backups are encrypted, and a restore keeps the audit trail', async () => {
  const folder = makeDirectory()
  execFileSync('age-keygen', ['-o', 'key'], { cwd: folder, stdio: 'ignore' })
  const recipient = execFileSync('age-keygen', ['-y', 'key'], { cwd: folder }).toString().trim()
  const flags = [`--backup.recipients=${recipient}`, '--log.level=error']
  const cairn = async (line: string): Promise<string> => {
    const { stdout, stderr } = await runCairn(line.split(' '), { folder })
    return stdout + stderr
  }
  await using server = await TestServer.start({ flags }, folder)
  const send = (method: string, path: string) => sendRequest(server.url + path, { method })
  await send('POST', '/nacos/v1/cs/configs?dataId=db&group=G&content=hunter2')
  await (await send('GET', '/nacos/v1/cs/configs?export=true')).bytes()
  await send('POST', '/cairn/v1/users?username=leaver')
  await send('POST', '/cairn/v1/users/keys?username=leaver')
  writeFileSync(join(folder, 'api.backup'), await (await send('GET', '/cairn/v1/backup')).bytes())
  // The command learns the recipients from the server.
  expect(await cairn(`backup cli.backup --server ${server.url}`)).toContain('encrypted backup')
  await send('DELETE', '/cairn/v1/users?username=leaver')
  await server.stop()
  expect(server.log.slice(0, 2)).toMatchObject([
    { what: 'config_published', version: 1, channel: 'formal' },
    { what: 'configs_exported', subject: 'public', count: 1 },
  ])

  expect(await cairn('config export a.zip --from-backup api.backup --identity key')).toMatch(
    /a\.zip/,
  )
  expect(
    await cairn(`restore cli.backup --identity key --with-credentials ${flags.join(' ')}`),
  ).toMatch(/the user leaver\n {2}the API key \S+ of leaver/)
  const starts = globSync(`${folder}/**/*.backup`).map((path) =>
    readFileSync(path, 'latin1').slice(0, 4),
  )
  expect(starts).toEqual(['age-', 'age-', 'age-'])

  await using restored = await TestServer.start({ flags }, folder)
  const { changes } = (await (
    await sendRequest(`${restored.url}/cairn/v1/access/changes`)
  ).json()) as AuditResponse
  expect(changes.map(({ what }) => what)).toEqual([
    'backup_restored',
    'account_removed',
    'key_added',
    'account_created',
  ])
  await eventually(() => expect(restored.log).toMatchObject([{ what: 'backup_restored' }]))
})
