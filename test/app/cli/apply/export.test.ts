import { expect, test } from 'vitest'
import { runExport } from '../../../../src/app/cli/apply/export.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

const waitForSignal = (): Promise<never> => new Promise(() => {})

test('a name that also matches other services is exported with a warning', async () => {
  await using http = new HttpFixture()
  const url = await http.server.listen({ host: '127.0.0.1', port: 0 })
  for (const name of ['db', 'mongodb']) {
    await http.text(`PUT /cairn/v1/service/definition?serviceName=${name}`, 'definition={"ttl":5}')
  }
  const run = async (name: string): Promise<string> => {
    let printed = ''
    const write = (text: string): string => (printed += text)
    const context = { url, zone: 'nacos.', write, writeStderr: write, waitForSignal }
    await runExport({ name, flags: new Map() }, context)
    return printed
  }
  expect(await run('db')).toMatch(/service\.mongodb[^]*such as mongodb; .* db\.nacos\.\n$/)
  expect(await run('db.nacos.')).toMatch(/^\[service\.db\]\nttl = \S+\n$/)
  expect(await run('d')).not.toContain('warning')
})
