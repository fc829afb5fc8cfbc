import { expect, test } from 'vitest'
import { showClusterStatus } from '../../../../src/app/cli/cluster/status.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

test('the status shows the commit of each member that reports one', async () => {
  await using fixture = new HttpFixture()
  fixture.members = fixture.members.map((member, index) => {
    return { ...member, version: '1.2.3', commit: index === 0 ? '1a2b3c4d' : undefined }
  })
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const status = async (output: 'table' | 'json'): Promise<string> => {
    let printed = ''
    await showClusterStatus(
      { verb: 'status', strict: false, output },
      { url, write: (text) => (printed += text), writeStderr: () => undefined },
    )
    return printed
  }
  expect(await status('table')).toMatch(
    /SERVER +COMMIT .*\n.* 1\.2\.3 +1a2b3c4d .*\n.* 1\.2\.3 +- /,
  )
  expect(JSON.parse(await status('json'))).toMatchObject(
    ['1a2b3c4d', '', ''].map((commit) => ({ version: '1.2.3', commit })),
  )
  expect(await fixture.json('GET /cairn/v1/cluster')).toMatchObject({
    members: [{ commit: '1a2b3c4d' }, { commit: null }, { commit: null }],
  })
})
