import { copyFileSync, mkdirSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { query } from '../../core/dns/answer/fixture.ts'
import { sendRequest } from '../../support/send-request.ts'
import { makeDirectory, TestServer } from '../../support/server.ts'

const EXAMPLE = fileURLToPath(new URL('../../../zones/example.test.zone', import.meta.url))
const CONNECTIONS = 4

/** Starts a server with the example zone and allows transfers from localhost. */
export async function startWithTransfers(): Promise<TestServer> {
  const folder = makeDirectory()
  mkdirSync(join(folder, 'zones'))
  copyFileSync(EXAMPLE, join(folder, 'zones', 'example.test.zone'))
  return await TestServer.start({ flags: ['--dns.transfer-allow=127.0.0.1'] }, folder)
}

/** Requests transfers on four connections and returns how many were rate limited. */
export async function floodWithTransfers(server: TestServer, requests: number): Promise<number> {
  const each = requests / CONNECTIONS
  await Promise.all(Array.from({ length: CONNECTIONS }, () => flood(server.dns, each)))
  const counted = await (await sendRequest(`${server.url}/metrics`)).text()
  return Number(/transfers_total\{kind="axfr",result="limited"\} (\d+)/.exec(counted)?.[1])
}

/** Sends `count` AXFR requests on one connection and reads until a final SOA query is answered. */
async function flood(port: number, count: number): Promise<void> {
  const message = query('example.test.', 'AXFR', { id: 1 })
  const framed = Buffer.concat([Buffer.of(0, message.length), message])
  const last = Buffer.concat([Buffer.of(0, message.length), query('example.test.', 'SOA')])
  last.writeUInt16BE(0xbeef, 2)
  const done = Promise.withResolvers<void>()
  const socket = connect(port, '127.0.0.1')
  let rest: Buffer = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    rest = Buffer.concat([rest, chunk])
    while (rest.length >= 4 && rest.length >= 2 + rest.readUInt16BE(0)) {
      if (rest.readUInt16BE(2) === 0xbeef) done.resolve()
      rest = rest.subarray(2 + rest.readUInt16BE(0))
    }
  })
  socket.on('error', done.reject)
  socket.write(Buffer.concat([...Array.from({ length: count }, () => framed), last]))
  await done.promise
  socket.destroy()
}
