import { execFileSync } from 'node:child_process'
import { truncateSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { sendRequest } from '../../support/send-request.ts'
import { makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const STORED = join(import.meta.dirname, '../../released/0.5.0/stored.tar.gz')

test('services and configs are exported from a backup as its server would export them', async () => {
  const folder = makeDirectory()
  execFileSync('tar', ['xzf', STORED, '-C', folder])
  await using server = await TestServer.start({}, folder)
  const live = (line: string) => runCairn([...line.split(' '), '--server', server.url], { folder })
  const saved = (line: string) =>
    runCairn([...line.split(' '), '--from-backup', 'cairn.backup'], { folder })
  for (const line of ['export -n public', 'export web.nacos --owner shop']) {
    const [expected, actual] = await Promise.all([live(line), saved(line)])
    expect(actual).toMatchObject({ code: 0, stdout: expected.stdout })
  }

  // `live` is the DNS alias of the namespace prod.
  expect((await saved('config export cairn.backup -n live')).stderr).toContain('is the backup')
  expect(await saved('config export one.zip app.* -n live')).toMatchObject({
    stdout: 'one.zip: 1 config\n',
  })
  expect(await live('config import one.zip')).toMatchObject({ code: 0 })
  const response = await sendRequest(
    `${server.url}/nacos/v1/cs/configs?dataId=app.yaml&group=SHOP&show=all`,
  )
  expect(await response.json()).toMatchObject({
    content: 'v: 2\n',
    type: 'yaml',
    desc: 'Büro',
    configTags: 'red,grün',
  })

  truncateSync(join(folder, 'cairn.backup'), 10)
  expect((await saved('export')).stderr).toContain('is not a complete backup')
})
