import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { makeDirectory, TestServer } from '../../support/server.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))

test("a worker thread loads zones in the environment of Node's watch mode", async () => {
  await using server = await TestServer.start({
    command: `${ROOT}cairn`,
    flags: [`--dns.zones-dir=${ROOT}zones`, `--server.data-dir=${makeDirectory()}`],
    env: { WATCH_REPORT_DEPENDENCIES: '1' },
  })
  using dns = new DnsClient(server.dns)
  expect(rcodeOf(await dns.query('example.test', 'SOA'))).toBe('NOERROR')
})
