import { expect, test } from 'vitest'
import { FakeNacos } from '../../app/cli/import/fake-nacos.ts'
import { runCairn, TestServer } from '../../support/server.ts'

test('the command stays alive while only a gRPC query is pending', async () => {
  const encrypted = { content: 'Y2lwaGVy', encryptedDataKey: 'a2V5' }
  await using nacos = new FakeNacos(2)
  nacos.contents.configs.set('/G/cipher-aes-db', { ...encrypted, plainText: 'secret' })
  const url = await nacos.listenWithGrpc(encrypted)
  await using server = await TestServer.start()
  const source = ['--url', url, '--username=nacos', '--password=secret', '--namespace=public']
  const result = await runCairn(['import', 'nacos', ...source, '--server', server.url])
  expect(result).toMatchObject({ code: 0, stderr: '' })
  expect(result.stdout).toMatch(/^configs +1 +1 +0 +0$/m)
})
