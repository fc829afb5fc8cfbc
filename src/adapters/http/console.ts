import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { simpleGet, type RequestHead, type AnyEndpoint } from './endpoint.ts'
import type { HttpDeps } from './dependencies.ts'
import { textReply, type HttpReply } from './messages/send.ts'
import { NACOS_CONTEXT_PATH } from './context-path.ts'

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  css: 'text/css;charset=UTF-8',
  html: 'text/html;charset=UTF-8',
  js: 'text/javascript;charset=UTF-8',
  svg: 'image/svg+xml',
}

/**
 * The console's Content-Security-Policy. Scripts, styles and API calls are same-origin only, and
 * framing is forbidden.
 */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "form-action 'self'",
  "base-uri 'none'",
  "frame-ancestors 'none'",
].join('; ')

/** Paths of the Nacos console, which users may have bookmarked. */
const NACOS_CONSOLE_PATHS = ['/nacos/index.html', '/nacos/next'] as const

const NO_FILE = textReply('console file not found: reload the page\n', 404)

/** Returns the endpoints that serve the web console's page and assets. */
export function consoleEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const compressed = new WeakMap<Uint8Array, Promise<Buffer>>()
  const marked = new WeakMap<Uint8Array, Uint8Array>()
  const serve = async (
    request: RequestHead,
    name: string,
    cache: string,
    isAtContextPath = false,
  ): Promise<HttpReply> => {
    const built = (await deps.readConsole()).get(name)
    if (built === undefined) return NO_FILE
    const file = isAtContextPath ? marked.getOrInsertComputed(built, markContextPath) : built
    const acceptsGzip = /\bgzip\b/.test(request.header('accept-encoding'))
    return {
      status: 200,
      type: CONTENT_TYPES[name.slice(name.lastIndexOf('.') + 1)] ?? 'application/octet-stream',
      body: acceptsGzip ? await compressed.getOrInsertComputed(file, compress) : Buffer.from(file),
      headers: {
        'cache-control': cache,
        'content-security-policy': POLICY,
        'referrer-policy': 'same-origin',
        vary: 'accept-encoding',
        ...(acceptsGzip ? { 'content-encoding': 'gzip' } : {}),
      },
    }
  }
  const contextPaths = new Set(
    [NACOS_CONTEXT_PATH, deps.contextPath].filter((path) => path !== '/'),
  )
  return [
    simpleGet('/', (request) => serve(request, 'index.html', 'no-cache')),
    // Asset names contain a content hash, so they can be cached indefinitely.
    simpleGet('/assets/:name', (request) =>
      serve(request, request.path.split('/')[2] ?? '', 'public, max-age=31536000, immutable'),
    ),
    ...Array.from(contextPaths, (path) =>
      simpleGet(`/${path.slice(1)}`, (request) => {
        // Health probes also request this path and expect 200.
        if (!request.header('accept').includes('text/html'))
          return textReply(`cairn ${deps.version}`)
        // The page's relative links need the trailing slash.
        if (!request.path.endsWith('/'))
          return redirectTo(`${path.slice(path.lastIndexOf('/') + 1)}/`)
        return serve(request, 'index.html', 'no-cache', true)
      }),
    ),
    ...NACOS_CONSOLE_PATHS.map((path) => simpleGet(path, redirectToConsole)),
  ]
}

const compress: (file: Uint8Array) => Promise<Buffer> = promisify(gzip)

/**
 * Marks the page as served at a context path, so that the console addresses the Nacos API as
 * `v3/…`. The page's URL does not show this, because a proxy may add or remove a prefix.
 */
function markContextPath(page: Uint8Array): Uint8Array {
  const html = Buffer.from(page).toString()
  return Buffer.from(html.replace('<script', '<meta name="at-context-path" /><script'))
}

/** Redirects to the console at the context path, because a proxy may forward only that path. */
function redirectToConsole({ path }: RequestHead): HttpReply {
  return redirectTo(path.endsWith('/') ? '../' : './')
}

/** Returns a redirect. `location` is relative, because a proxy may serve Cairn under a prefix. */
function redirectTo(location: string): HttpReply {
  return { ...textReply(`the console is at ${location}\n`, 302), headers: { location } }
}
