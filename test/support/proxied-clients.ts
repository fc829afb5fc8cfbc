import { once } from 'node:events'
import { request, type IncomingMessage } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { connect, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import { expect } from 'vitest'
import { makeCertificate } from './certificate.ts'
import { sendRequest } from './send-request.ts'
import { eventually, type TestServer } from './server.ts'

/**
 * Returns the flags of a server that trusts a TCP proxy at 127.0.0.2 and allows one gRPC connection
 * per client. If `folder` is set, creates a certificate in it and enables TLS.
 */
export function proxyProtocolFlags(folder?: string): readonly string[] {
  const files = folder === undefined ? undefined : makeCertificate(folder)
  const flags: string[] = []
  for (const port of ['http', 'grpc']) {
    flags.push(`--${port}.proxy-protocol-from=127.0.0.2`)
    if (files) flags.push(`--${port}.tls-cert=${files.cert}`, `--${port}.tls-key=${files.key}`)
  }
  return [...flags, '--grpc.connections-per-client-max=1']
}

function open(port: number, localAddress: string, protocol: string | undefined): Socket {
  const socket = connect({ host: '127.0.0.1', port, localAddress })
  if (protocol === undefined) return socket
  return connectTls({ socket, rejectUnauthorized: false, ALPNProtocols: [protocol] })
}

/** Checks that the server distinguishes the clients that connect to a proxy's ports. */
export async function expectClientsThrough(
  server: TestServer,
  ports: { readonly http: number; readonly grpc: number },
  hasTls: boolean,
): Promise<void> {
  using sessions = new DisposableStack()
  const isServed = (address: string, isTls: boolean): Promise<boolean> => {
    const createConnection = (): Socket => open(ports.grpc, address, isTls ? 'h2' : undefined)
    const session = connectHttp2('http://localhost', { createConnection })
    sessions.defer(() => session.destroy())
    return new Promise((resolve) => {
      session.on('error', () => resolve(false)).on('close', () => resolve(false))
      const stream = session.request({ ':method': 'POST', ':path': '/unknown' })
      stream.on('response', () => resolve(true)).on('error', () => resolve(false))
    })
  }
  for (const isTls of hasTls ? [false, true] : [false]) {
    const [address, other] = isTls ? ['127.0.0.7', '127.0.0.8'] : ['127.0.0.5', '127.0.0.6']
    expect(await isServed(address, isTls)).toBe(true)
    expect(await isServed(other, isTls)).toBe(true)
    expect(await isServed(address, isTls)).toBe(false)

    const createConnection = (): Socket => open(ports.http, address, isTls ? 'http/1.1' : undefined)
    const path = '/nacos/v1/ns/service/list?pageNo=1&pageSize=1'
    const outgoing = request({ path, createConnection }).end()
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage]
    expect(await text(response)).toContain('"count"')
    await eventually(async () => {
      expect(await (await sendRequest(`${server.url}/cairn/v1/access`)).text()).toContain(
        `"${address}"`,
      )
    })
  }
}
