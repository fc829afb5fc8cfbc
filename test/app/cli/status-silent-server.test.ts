import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { runStatus } from '../../../src/app/cli/status/run.ts'

test('status gives up on a server that accepts connections and never responds', async () => {
  const server = createServer((socket) => socket.on('error', () => {}).resume())
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const status = runStatus({ isJson: false }, { url, servers: undefined, write: () => {} }, 50)
  await expect(status).rejects.toThrow(`${url}: no response within 0.05 s\nIf Cairn is down`)
})
