import type { Socket } from 'node:net'
import { millis } from '../../kernel/brand.ts'
import type { HttpDeps } from './dependencies.ts'
import { STATUS_CODES } from './messages/status-text.ts'

/**
 * How long the socket keeps reading after an error response, in ms. Closing earlier could reset the
 * connection and lose the response.
 */
const LINGER_MS = millis(1_000)

/**
 * Sends an error response for input that Node could not parse as an HTTP request: invalid syntax,
 * oversized headers or a timeout.
 */
export function handleClientError(
  deps: Pick<HttpDeps, 'admission' | 'clock' | 'limits' | 'observe'>,
  error: NodeJS.ErrnoException,
  socket: Socket,
): void {
  // The server paused this socket behind queued requests, so the timeout is not the client's error.
  if (error.code === 'ERR_HTTP_REQUEST_TIMEOUT' && deps.admission.isPaused(socket)) return
  if (error.code === 'ECONNRESET' || !socket.writable) {
    // If the socket is already lingering, this is just more data from the rejected request.
    if (!socket.writableEnded) socket.destroy()
    return
  }
  const [status, text] = describeClientError(error.code, deps)
  deps.observe('unparsed', 'OTHER', status, 0)
  socket.end(formatRawResponse(status, text))
  socket.once('end', () => socket.destroy())
  const lingering = deps.clock.after(LINGER_MS, () => socket.destroy())
  socket.once('close', () => lingering[Symbol.dispose]())
}

function describeClientError(
  code: string | undefined,
  { limits }: Pick<HttpDeps, 'limits'>,
): readonly [number, string] {
  switch (code) {
    case 'HPE_HEADER_OVERFLOW':
      return [
        431,
        `request line and headers exceed ${limits.headerBytesMax} bytes: ` +
          'send the parameters as a form in the body\n',
      ]
    case 'ERR_HTTP_REQUEST_TIMEOUT':
      return [408, 'timed out waiting for the request\n']
    case 'HPE_CHUNK_EXTENSIONS_OVERFLOW':
      return [413, 'the chunk extensions of the request body are too long\n']
    default:
      return [400, 'malformed HTTP/1.1 request\n']
  }
}

/**
 * Formats a raw response that closes the connection, since the start of the next request is unknown
 * after a syntax error.
 */
function formatRawResponse(status: number, text: string): string {
  return (
    `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\n` +
    'Content-Type: text/plain;charset=UTF-8\r\n' +
    `Content-Length: ${Buffer.byteLength(text)}\r\nConnection: close\r\n\r\n${text}`
  )
}
