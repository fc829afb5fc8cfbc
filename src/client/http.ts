import { request as plain } from 'node:http'
import { request as secure } from 'node:https'
import type { TlsOptions } from './options.ts'
import { formatServer, type NacosServerAddress } from './servers.ts'
import { toNodeTlsOptions } from './tls.ts'
import { unreachableError } from './unreachable.ts'

type StringMap = Readonly<Record<string, string>>

export interface NacosHttpRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** The path after the server's context path, such as `/v1/auth/login`. */
  readonly path: string
  readonly query?: StringMap | undefined
  readonly form?: StringMap | undefined
  readonly headers?: StringMap | undefined
}

export interface NacosHttpResponse {
  readonly status: number
  readonly text: string
  /** The local address from which the server was reached. */
  readonly localAddress: string
}

/** The maximum response size in bytes. Real configs and instance lists are far smaller. */
const RESPONSE_BYTES_MAX = 64 * 1_024 * 1_024
const FORM_HEADERS = { 'content-type': 'application/x-www-form-urlencoded' }

/**
 * Sends a request to a server's HTTP API and resolves for any status. Rejects with `UNREACHABLE` or
 * the signal's reason. The socket does not keep the process alive.
 */
export async function sendNacosRequest(
  server: NacosServerAddress,
  { method, path, query = {}, form, headers }: NacosHttpRequest,
  tls: TlsOptions | undefined,
  signal: AbortSignal,
): Promise<NacosHttpResponse> {
  const scheme = tls === undefined ? 'http' : 'https'
  const url = new URL(`${scheme}://${formatServer(server)}${server.path}${path}`)
  url.search = new URLSearchParams(query).toString()
  const body = form && new URLSearchParams(form).toString()
  const options = { method, body, headers: { ...(form && FORM_HEADERS), ...headers }, tls }
  try {
    return await requestUrl(url, options, signal)
  } catch (error) {
    throw signal.aborted ? signal.reason : unreachableError(server, error)
  }
}

interface UrlOptions {
  readonly method?: string
  readonly headers?: StringMap
  readonly body?: string | undefined
  readonly tls?: TlsOptions | undefined
}

/** Sends an HTTP request and buffers the response. Rejects with the underlying system error. */
export function requestUrl(
  url: URL,
  { method = 'GET', headers = {}, body, tls = {} }: UrlOptions,
  signal: AbortSignal,
): Promise<NacosHttpResponse> {
  const isSecure = url.protocol === 'https:'
  return new Promise((resolve, reject) => {
    const options = { ...(isSecure && toNodeTlsOptions(tls)), method, headers, signal }
    const request = (isSecure ? secure : plain)(url, options)
    request.on('error', reject)
    request.on('socket', (socket) => socket.unref())
    request.on('response', (response) => {
      const localAddress = response.socket.localAddress ?? ''
      const chunks: Buffer[] = []
      let length = 0
      response.on('error', reject)
      response.on('data', (chunk: Buffer) => {
        chunks.push(chunk)
        length += chunk.length
        if (length > RESPONSE_BYTES_MAX) response.destroy(new Error('the response is too large'))
      })
      response.on('end', () => {
        const text = Buffer.concat(chunks).toString('utf8')
        resolve({ status: response.statusCode ?? 0, text, localAddress })
      })
    })
    request.end(body)
  })
}
