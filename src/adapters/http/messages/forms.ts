import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import type { FastifyInstance } from 'fastify'
import { CairnError } from '../../../kernel/errors.ts'

/**
 * The content type of multipart forms. A request body of any other type is read as a URL-encoded
 * form.
 */
const MULTIPART = 'multipart/form-data'
const GBK = /gbk|gb2312/i
export const GBK_FORM: string = 'application/x-www-form-urlencoded;charset=gbk'

/**
 * Makes Fastify read every body as a form, regardless of Content-Type. Clients omit the header or
 * send invalid values such as `charset=utf8`, which Fastify would reject with 415 before any parser
 * runs.
 */
export function readFormsAsText(server: FastifyInstance): void {
  server.removeAllContentTypeParsers()
  server.addContentTypeParser('*', { parseAs: 'string' }, (_request, body, done) => {
    done(null, body)
  })
  server.addContentTypeParser(MULTIPART, { parseAs: 'buffer' }, (_request, body, done) => {
    done(null, body)
  })
  server.addHook('onRequest', ({ raw }, _reply, done) => {
    normalizeContentType(raw)
    done()
  })
}

/**
 * Removes a request's Content-Type header, unless the body is multipart or GBK-encoded. Without the
 * header, Fastify passes the body straight to the catch-all parser, or skips parsing if there is no
 * body.
 */
function normalizeContentType(request: IncomingMessage): void {
  const { headers } = request
  const type = headers['content-type']
  if (type === undefined || (hasBody(request) && isMultipart(type))) return
  headers['content-type'] = hasBody(request) && isGbk(headers) ? GBK_FORM : undefined
}

/**
 * Returns true if `readShortForm` can read the body: it has a Content-Length up to `bytesMax` and
 * is not multipart. Nearly all bodies qualify.
 */
export function isShortForm({ headers }: IncomingMessage, bytesMax: number): boolean {
  const { 'content-length': length, 'transfer-encoding': encoding, 'content-type': type } = headers
  if (encoding !== undefined || !(Number(length) <= bytesMax)) return false
  return type === undefined || !isMultipart(type)
}

/**
 * Reads a short body into one buffer of Content-Length bytes, so memory use does not depend on the
 * chunk sizes.
 */
export function readShortForm(request: IncomingMessage, onBody: (body: string) => void): void {
  normalizeContentType(request)
  const bytes = Buffer.allocUnsafe(Number(request.headers['content-length']))
  let length = 0
  request.on('data', (chunk: Buffer) => (length += chunk.copy(bytes, length)))
  request.on('end', () => onBody(bytes.toString('utf8', 0, length)))
}

/**
 * Returns true for a multipart content type with a boundary. Some clients declare multipart without
 * a boundary and send a URL-encoded form.
 */
function isMultipart(type: string): boolean {
  return type.startsWith(MULTIPART) && /boundary=/i.test(type)
}

/** HTTP methods whose request body is never read. */
const BODYLESS = new Set(['GET', 'HEAD', 'TRACE'])

export function hasBody({ method = '', headers }: IncomingMessage): boolean {
  if (BODYLESS.has(method)) return false
  const { 'content-length': length = '0', 'transfer-encoding': encoding } = headers
  return length !== '0' || encoding !== undefined
}

const PARTS_MAX = 16
/** Maximum size of the headers of one multipart part, in bytes. */
const PART_HEADERS_MAX = 1_024

/** Yields the non-file fields of a multipart form, as sent by `curl -F` and Postman. */
export function* readMultipartFields(
  type: string,
  body: Buffer,
): Generator<readonly [string, string]> {
  for (const [name, value] of readMultipartParts(type, body, 'fields')) yield [name, String(value)]
}

/**
 * Parses a multipart form into its parts by name. Throws if it is malformed or has too many parts
 * or overlong part headers. Node's own parser takes a second for 10 MiB of empty parts.
 */
export function readMultipartParts(
  type: string,
  body: Buffer,
  select: 'all' | 'fields' = 'all',
): ReadonlyMap<string, Buffer> {
  const [, boundary = ''] = /;\s*boundary="?([^";]{1,70})/i.exec(type) ?? []
  const delimiter = `\r\n--${boundary}`
  const parts = new Map<string, Buffer>()
  let count = 0
  let at = boundary === '' ? -1 : body.indexOf(delimiter.slice(2))
  while (at !== -1 && !isLast(body, at + boundary.length + 2)) {
    const head = body.toString('utf8', at, at + PART_HEADERS_MAX)
    const headLength = head.indexOf('\r\n\r\n')
    const [, name] = /[; ]name="([^"]*)"/i.exec(head.slice(0, headLength)) ?? []
    if (headLength === -1 || name === undefined || ++count > PARTS_MAX) throw invalidMultipart()
    const start = at + Buffer.byteLength(head.slice(0, headLength)) + 4
    const end = body.indexOf(delimiter, start)
    if (end === -1) throw invalidMultipart()
    const isWanted = select === 'all' || !/[; ]filename\*?=/i.test(head.slice(0, headLength))
    if (isWanted) parts.set(name, body.subarray(start, end))
    at = end + 2
  }
  if (at === -1) throw invalidMultipart()
  return parts
}

function isLast(body: Buffer, at: number): boolean {
  return body.toString('latin1', at, at + 2) === '--'
}

function invalidMultipart(): CairnError {
  return new CairnError('invalid_argument', 'the request must be a multipart form with a file')
}

/**
 * Returns true if the form is encoded in GBK. Java clients that send GBK still declare UTF-8 and
 * name GBK only in `Accept-Charset`. A list of several charsets, as browsers send, is ignored.
 */
function isGbk(headers: IncomingHttpHeaders): boolean {
  const accepted = String(headers['accept-charset'] ?? '')
  return GBK.test(headers['content-type'] ?? '') || (GBK.test(accepted) && !accepted.includes(','))
}
