import { once } from 'node:events'
import { readSync } from 'node:fs'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { SocketWriter } from '../../../src/adapters/http2/lean/socket-writer.ts'
import type { UnsentBytes } from '../../../src/adapters/http2/unsent-bytes.ts'

/** More than the kernel buffers for a connection. */
const LARGE = 8 * 2 ** 20

test('bytes for a slow client never overtake those that the socket has queued', async () => {
  await using server = createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [accepted] = await Promise.all([once(server, 'connection'), once(socket, 'connect')])
  const [reader] = accepted as [Socket & { readonly _handle: { readonly fd: number } }]
  using _ = { [Symbol.dispose]: () => void reader.destroy() }
  onTestFinished(() => void socket.destroy())
  const { _handle: handle } = reader
  const received = Buffer.alloc(3 * LARGE + 1)
  let length = 0
  /** Reads the bytes that have arrived, and returns the total so far. */
  const read = (): number => {
    try {
      length += readSync(handle.fd, received, length, received.length - length, null)
    } catch {
      // Nothing has arrived.
    }
    return length
  }
  const unsent = { hold: () => undefined, release: () => undefined } as unknown as UnsentBytes
  let isLastSent = false
  const writer = new SocketWriter(socket, false, unsent, () => {
    if (isLastSent) return
    isLastSent = true
    // The kernel gains space while the stream still holds the third write.
    read()
    writer.write(Buffer.from('!'))
  })
  const readBeyond = async (position: number): Promise<void> => {
    while (read() <= position) await new Promise((resolve) => setImmediate(resolve))
  }
  writer.write(Buffer.alloc(LARGE))
  writer.write(Buffer.alloc(LARGE))
  await readBeyond(LARGE)
  writer.write(Buffer.alloc(LARGE))
  await readBeyond(3 * LARGE)
  expect(received.indexOf('!')).toBe(3 * LARGE)
})
