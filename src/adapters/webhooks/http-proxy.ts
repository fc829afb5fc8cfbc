import type { OutgoingHttpHeaders, RequestOptions } from 'node:http'
import type { Socket } from 'node:net'
import { unescape } from 'node:querystring'

// An `import` would also load a second HTTP client.
const http = process.getBuiltinModule('node:http')

/** Returns the `Proxy-Authorization` header for the credentials in a proxy's URL, if any. */
export function proxyHeaders(proxy: URL): OutgoingHttpHeaders {
  if (proxy.username === '') return {}
  return { 'Proxy-Authorization': `Basic ${Buffer.from(basicAuthOf(proxy)).toString('base64')}` }
}

/** Returns a URL's `USER:PASSWORD`. A `%` that begins no escape stands for itself. */
export function basicAuthOf({ username, password }: URL): string {
  return unescape(`${username}:${password}`)
}

/**
 * Opens a tunnel to the host of an HTTPS URL with `CONNECT` (RFC 9110 §9.3.6). `connection` holds
 * the options for connecting to the proxy. Rejects if the proxy refuses the tunnel.
 */
export function openTunnel(target: URL, proxy: URL, connection: RequestOptions): Promise<Socket> {
  const path = `${target.hostname}:${target.port || 443}`
  const headers = { Host: path, ...proxyHeaders(proxy) }
  const { promise, resolve, reject } = Promise.withResolvers<Socket>()
  http
    .request({ ...connection, method: 'CONNECT', path, headers })
    .on('error', reject)
    .once('connect', ({ statusCode = 0 }, socket) => {
      socket.on('error', () => socket.destroy())
      if (statusCode >= 200 && statusCode < 300) return resolve(socket)
      socket.destroy()
      reject(new Error(`the proxy refused the connection to ${path} with HTTP ${statusCode}`))
    })
    .end()
  return promise
}
