import { once } from 'node:events'
import { createServer, type RequestListener, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { sendHttp } from '../../../src/app/remote/http-client.ts'

async function read(listener: RequestListener): Promise<string> {
  const server = createServer(listener)
  onTestFinished(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  return (await sendHttp(url, { liveness: { url: new URL('/probe', url), ms: 20 } })).text()
}

test.for(['before', 'during'])(
  'a read gives up on a server that freezes %s its response',
  async (when) => {
    const result = read(
      ({ url }, response) => when === 'during' && url === '/' && response.write('a'),
    )
    await expect(result).rejects.toMatchObject({ code: 'unavailable' })
  },
)

test('a read waits for a server that responds to probes', async () => {
  // On a busy host, a probe takes longer than its limit.
  using _ = vi.spyOn(AbortSignal, 'timeout').mockImplementation(() => new AbortController().signal)
  let [pending, probes]: [ServerResponse | undefined, number] = [undefined, 0]
  const result = read(({ url }, response) => {
    if (url === '/') pending = response
    else if (++probes < 3) response.writeHead(503).end()
    else pending?.end('done')
  })
  expect(await result).toBe('done')
})
