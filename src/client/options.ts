import { checkOptions, type OptionTypes } from './validate-options.ts'
import { NacosError } from './errors.ts'
import { parseServers, redactCredentials, type NacosServerAddress } from './servers.ts'

/** The options of the `Nacos` constructor. */
export interface NacosOptions {
  /** The namespace ID. Defaults to the public namespace. */
  readonly namespace?: string | undefined
  /** The group used when a call specifies none. Defaults to `DEFAULT_GROUP`. */
  readonly group?: string | undefined
  readonly username?: string | undefined
  readonly password?: string | undefined
  /** An API key of Cairn, instead of `username` and `password`. */
  readonly key?: string | undefined
  /**
   * Enables TLS when set to `true` or to certificate options. Servers given as `https://` URLs
   * always use TLS. For servers given as `http://` URLs, this option encrypts only gRPC.
   */
  readonly tls?: boolean | TlsOptions | undefined
  /**
   * An address server that supplies the server list instead of `servers`, as `host`, `host:port` or
   * a URL.
   */
  readonly endpoint?: string | undefined
  /** A directory for snapshots of instance lists and configs, used while no server responds. */
  readonly cacheDir?: string | undefined
  /** The timeout of each call in milliseconds. Defaults to 3,000. */
  readonly timeout?: number | undefined
  /** A logger such as `console.log`, called with one line for each state change. */
  readonly log?: ((line: string) => void) | undefined
}

/** The client's TLS options. Certificates and keys are in PEM format, as strings or bytes. */
export interface TlsOptions {
  /** The CA that signed the server's certificate, if the system does not trust it already. */
  readonly ca?: string | Uint8Array | undefined
  /** The client certificate. Its private key goes in `key`. */
  readonly cert?: string | Uint8Array | undefined
  readonly key?: string | Uint8Array | undefined
  /** The name expected in the server's certificate, if it differs from the server's address. */
  readonly servername?: string | undefined
  /**
   * If false, the server's certificate is not verified, so anyone on the network path can
   * impersonate the server and read the credentials and all traffic. For a private certificate, set
   * `ca` instead.
   */
  readonly rejectUnauthorized?: boolean | undefined
}

/** The client's options after validation, with defaults applied. */
export interface ClientSettings {
  /** The configured servers. Empty if the list comes from `endpoint`. */
  readonly servers: readonly NacosServerAddress[]
  /** The URL of the address server that returns the server list. */
  readonly endpoint: string | undefined
  /** The namespace ID, which is empty for the public namespace. */
  readonly namespace: string
  readonly group: string
  readonly login: { readonly username: string; readonly password: string } | undefined
  readonly key?: string | undefined
  /** The TLS options, or undefined for plaintext connections. */
  readonly tls: TlsOptions | undefined
  /**
   * The TLS options for HTTP requests, or undefined for plain HTTP. They are separate from `tls`
   * because many servers use TLS only for gRPC.
   */
  readonly httpTls: TlsOptions | undefined
  readonly cacheDir: string | undefined
  readonly timeout: number
  readonly log: (line: string) => void
  /** The application name reported to the server, if any. */
  readonly app?: string
}

const OPTION_TYPES = {
  namespace: ['string'],
  group: ['string'],
  username: ['string'],
  password: ['string'],
  key: ['string'],
  tls: ['boolean', 'object'],
  endpoint: ['string'],
  cacheDir: ['string'],
  timeout: ['number'],
  log: ['function'],
} as const satisfies OptionTypes & Record<keyof NacosOptions, unknown>
const PEM = ['string', 'object'] as const
const TLS_OPTION_TYPES = {
  ca: PEM,
  cert: PEM,
  key: PEM,
  servername: ['string'],
  rejectUnauthorized: ['boolean'],
} as const satisfies OptionTypes & Record<keyof TlsOptions, unknown>

/**
 * Maps option names used by other Nacos clients to their equivalent in this one, for error
 * messages.
 */
const OPTION_HINTS: ReadonlyMap<string, string> = new Map([
  ['serverAddr', 'the first argument'],
  ['serverAddress', 'the first argument'],
  ['serverList', 'the first argument'],
  ['servers', 'the first argument'],
  ['contextPath', 'a URL as the first argument, such as "http://10.0.0.53:8848/nacos"'],
  ['tenant', '"namespace"'],
  ['namespaceId', '"namespace"'],
  ['groupName', '"group"'],
  ['defaultGroup', '"group"'],
  ['user', '"username"'],
  ['ssl', '"tls"'],
  ['requestTimeout', '"timeout"'],
  ['timeoutMs', '"timeout"'],
  ['logger', '"log"'],
])
const EXAMPLE = "new Nacos('10.0.0.53', { namespace: 'prod' })"
/** The largest allowed timeout, one day. Node timers support at most 24 days. */
const TIMEOUT_MAX = 86_400_000

/**
 * Validates the constructor's arguments and applies defaults. Throws `INVALID` with a message that
 * shows the correct usage.
 */
export function parseClientOptions(
  servers: string | readonly string[] = [],
  options: NacosOptions = {},
): ClientSettings {
  checkServers(servers)
  checkOptions(options, OPTION_TYPES, OPTION_HINTS, EXAMPLE)
  const list = parseServers(servers)
  const { endpoint, namespace = '', group, cacheDir, timeout = 3_000 } = options
  if ((list.servers.length === 0) === (endpoint === undefined)) {
    const message =
      endpoint === undefined
        ? `A server is required: ${EXAMPLE}`
        : 'Specify either servers or "endpoint", not both'
    throw new NacosError('INVALID', message)
  }
  if (!(timeout >= 1 && timeout <= TIMEOUT_MAX)) {
    throw new NacosError(
      'INVALID',
      `The timeout must be between 1 and ${TIMEOUT_MAX} ms, got ${timeout}`,
    )
  }
  const tls = readTls(options.tls, list.isTls)
  return {
    servers: list.servers,
    endpoint: endpoint === undefined ? undefined : readEndpoint(endpoint),
    namespace: namespace === 'public' ? '' : namespace,
    // Treat an empty string as unset, since it may come from an unset environment variable.
    group: group || 'DEFAULT_GROUP',
    login: readLogin(options),
    key: options.key || undefined,
    tls,
    httpTls: list.isPlain ? undefined : tls,
    cacheDir: cacheDir || undefined,
    timeout,
    log: options.log ?? (() => undefined),
  }
}

function checkServers(input: unknown): void {
  if ([input].flat().every((server) => typeof server === 'string')) return
  throw new NacosError(
    'INVALID',
    `The first argument must be a string or an array of servers: ${EXAMPLE}`,
  )
}

function readLogin({ username, password, key }: NacosOptions): ClientSettings['login'] {
  if (username === undefined && password === undefined) return undefined
  if (key) throw new NacosError('INVALID', 'Specify either "key" or "username" and "password"')
  if (username === undefined || password === undefined) {
    throw new NacosError('INVALID', 'Authentication requires both "username" and "password"')
  }
  return { username, password }
}

function readTls(input: NacosOptions['tls'], isHttps: boolean): TlsOptions | undefined {
  if (input === false && isHttps) {
    throw new NacosError('INVALID', 'The server URLs use https://, but "tls" is false')
  }
  if (typeof input !== 'object') return input === true || isHttps ? {} : undefined
  checkOptions(input, TLS_OPTION_TYPES, new Map(), "new Nacos('10.0.0.53', { tls: { ca } })")
  return input
}

/**
 * Expands an endpoint to a full URL. Nacos address servers default to port 8080 and the path
 * `/nacos/serverlist`.
 */
function readEndpoint(text: string): string {
  const hasScheme = /^https?:\/\//i.test(text)
  const url = URL.parse(hasScheme ? text : `http://${text}`)
  if (url === null)
    throw new NacosError(
      'INVALID',
      `The endpoint "${redactCredentials(text)}" is not a valid host or URL`,
    )
  if (!hasScheme && url.port === '' && !/:80(?:\/|$)/.test(text)) url.port = '8080'
  if (url.pathname === '/') url.pathname = '/nacos/serverlist'
  return url.href
}
