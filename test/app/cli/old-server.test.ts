import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { expect, test } from 'vitest'
import { PREVIOUS_RELEASE } from '../../../src/core/cluster/upgrade-path.ts'
import { runInProcess } from '../../support/in-process.ts'

/** Runs a command against a server that reports `version`, and notes the writes that arrive. */
async function runAgainst(version: string, line: string): Promise<object> {
  const writes: string[] = []
  await using server = createServer(({ method, url = '' }, response) => {
    if (method !== 'GET') writes.push(url)
    if (url.includes('/webhooks')) response.writeHead(404).end('{"path":"/cairn/v1/webhooks"}')
    else response.end(JSON.stringify({ version, namespaces: [], zones: [] }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const argv = [...line.split(' '), '--server', `http://127.0.0.1:${port}`]
  return { ...(await runInProcess(argv, { folder: tmpdir() })), writes }
}

test.each(['record add db.example.test 10.0.0.1', 'cache flush', 'auth revoke-tokens'])(
  '%s writes nothing to a server before the previous release',
  async (line) => {
    const stderr = expect.stringContaining('the server is too old (it runs 0.11.0, and') as unknown
    expect(await runAgainst('0.11.0', line)).toMatchObject({ code: 75, stderr, writes: [] })
  },
)

test('a server of the previous release gets the write', async () => {
  expect(await runAgainst(PREVIOUS_RELEASE, 'auth revoke-tokens')).toMatchObject({
    code: 0,
    writes: ['/cairn/v1/access/renew-keys'],
  })
})

test('a read works on an older server, or names the route that it lacks', async () => {
  expect(await runAgainst('0.11.0', 'zone list')).toMatchObject({ code: 0 })
  const stderr = expect.stringContaining('too old for this command (it has no') as unknown
  expect(await runAgainst('0.2.0', 'webhook list')).toMatchObject({ code: 4, stderr })
})
