import { once } from 'node:events'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import ssh2, {
  type AlgorithmList,
  type AnyAuthMethod,
  type Client,
  type ServerHostKeyAlgorithm,
} from 'ssh2'
import { CairnError, hasCode, systemErrorCode, invalid, errorMessage } from '../../kernel/errors.ts'
import {
  findKnownKeys,
  parseHostKey,
  matchHostKey,
  addKnownHost,
  type HostKey,
  type KnownHostEntry,
  type HostKeyStatus,
} from './known-hosts.ts'
import type { SecretPrompt, KeyFiles } from './key-files.ts'
import { SshAuthenticator } from './auth-methods.ts'
import type { RemoteHost } from './remote-host.ts'
import { readHostConfig, type HostConfig } from './ssh-config.ts'
import { NeedsOpenSsh, whyOpenSsh } from './needs-openssh.ts'
import { KEEPALIVE_MS, watchSilence } from './silence-watch.ts'
import { OPENSSH_ADVICE, Ssh2Remote } from './ssh2-remote.ts'
import { formatAddress } from '../../kernel/address.ts'

/** Time allowed for an SSH server to present its host key. */
const HOST_KEY_TIMEOUT_MS = 15_000
/** Maximum nesting depth of jump hosts. */
const JUMPS_MAX = 8

export interface SshConnectOptions {
  readonly promptSecret: SecretPrompt
  readonly keys: KeyFiles
  /** An SSH configuration file to use instead of the user's. */
  readonly configFile: string | undefined
}

/** Thrown when a server's host key is not in `known_hosts` yet. */
export class UnknownHostKey extends CairnError {
  readonly config: HostConfig
  readonly key: HostKey

  constructor(config: HostConfig, key: HostKey) {
    super('permission_denied', `the host key of ${config.keyName} is not in known_hosts`)
    this.config = config
    this.key = key
  }

  /** False under `StrictHostKeyChecking yes`, where the user must edit known_hosts. */
  get isConfirmable(): boolean {
    return this.config.strict === 'ask'
  }
}

/** A host to log in to, which is the destination or one of its jump hosts. */
interface Hop {
  readonly config: HostConfig
  /** The `known_hosts` entries for the host's name and port, such as `[host]:2222`. */
  readonly knownKeys: readonly KnownHostEntry[]
  /** The entries for the name alone, on which `ssh` falls back. */
  readonly portlessKeys: readonly KnownHostEntry[]
}

/**
 * Connects and logs in with ssh2, through any configured jump hosts. Throws `NeedsOpenSsh` before
 * the first connection if any of the hosts needs the `ssh` program. Throws `UnknownHostKey` before
 * sending credentials to an unknown host.
 */
export async function connectSsh2(
  destination: string,
  options: SshConnectOptions,
): Promise<RemoteHost> {
  const configs = await resolveHops(await readHostConfig(destination, options.configFile), options)
  const hops = await Promise.all(configs.map(prepareHop))
  const clients: Client[] = []
  try {
    for (const hop of hops) {
      const last = clients.at(-1)
      const { host, port } = hop.config
      const sock = last === undefined ? connect(port, host) : await forward(last, hop.config)
      clients.push(await logIn(hop, options, sock))
      // Closing the first connection also closes those that pass through it.
      watchSilence(sock, () => clients[0]?.destroy())
    }
    return new Ssh2Remote(clients)
  } catch (error) {
    for (const client of clients) client.end()
    throw error
  }
}

/**
 * Returns the chain of hosts to log in to: the jump hosts in order, then the target. Any jump hosts
 * configured for the first jump host are included.
 */
async function resolveHops(
  config: HostConfig,
  options: SshConnectOptions,
  depthLeft = JUMPS_MAX,
): Promise<readonly HostConfig[]> {
  if (depthLeft === 0) throw invalid('the ProxyJump hosts form a loop')
  const [first, ...others] = await Promise.all(
    config.jumps.map((jump) => readJumpConfig(jump, options.configFile)),
  )
  return first === undefined
    ? [config]
    : [...(await resolveHops(first, options, depthLeft - 1)), ...others, config]
}

/**
 * Resolves a jump host as a URI, the only destination of `ssh` that can have a port. A URI cannot
 * express all jump hosts, such as those with `%r` or an IPv6 address. Throws `NeedsOpenSsh` then.
 */
async function readJumpConfig(jump: string, configFile: string | undefined): Promise<HostConfig> {
  // In a URI, these characters of a user name have another meaning.
  const escaped = jump.replaceAll(/[+;@](?=.*@)/g, encodeURIComponent)
  try {
    return await readHostConfig(jump.includes('://') ? jump : `ssh://${escaped}`, configFile)
  } catch (error) {
    throw hasCode(error, 'invalid_argument') ? new NeedsOpenSsh(`ProxyJump has ${jump}`) : error
  }
}

/** Reads a host's known keys. Throws `NeedsOpenSsh` if ssh2 cannot do what `ssh` would do. */
async function prepareHop(config: HostConfig): Promise<Hop> {
  const { keyName, host, port, hasKeyAlias, knownHosts } = config
  const reason = await whyOpenSsh(config)
  if (reason !== undefined) throw new NeedsOpenSsh(reason)
  if (algorithmsFor(config, []).length === 0) throw new NeedsOpenSsh('HostKeyAlgorithms is set')
  const knownKeys = await findKnownKeys(keyName, knownHosts)
  const portlessKeys =
    port === 22 || hasKeyAlias ? [] : await findKnownKeys(host.toLowerCase(), knownHosts)
  if ([...knownKeys, ...portlessKeys].some(({ marker }) => marker === 'authority')) {
    throw new NeedsOpenSsh(`the host key of ${keyName} is signed by a CA`)
  }
  return { config, knownKeys, portlessKeys }
}

async function logIn(
  hop: Hop,
  { promptSecret, keys }: SshConnectOptions,
  sock: Duplex,
): Promise<Client> {
  const { config, knownKeys } = hop
  const login = new SshAuthenticator(config, keys, promptSecret)
  const client = new ssh2.Client()
  let failure: unknown
  let firstKey: Buffer | undefined
  const timeout = setTimeout(() => {
    const message = `connection to ${hostLabel(config)} timed out ${OPENSSH_ADVICE}`
    failure ??= new CairnError('timeout', message)
    client.destroy()
  }, HOST_KEY_TIMEOUT_MS)
  const ready = once(client, 'ready')
  client.connect({
    username: config.user,
    sock,
    // No timeout, because the user may take a while to type a password.
    readyTimeout: 0,
    keepaliveInterval: KEEPALIVE_MS,
    // `watchSilence` decides when the connection is lost.
    keepaliveCountMax: Infinity,
    algorithms: {
      serverHostKey: algorithmsFor(config, knownKeys),
      kex: limitTo(config.algorithms.kex),
      cipher: limitTo(config.algorithms.cipher),
      hmac: limitTo(config.algorithms.hmac),
    },
    hostVerifier: (blob: Buffer, verify: (isGood: boolean) => void) => {
      clearTimeout(timeout)
      // ssh2 corrupts the packets that it sends while a later key exchange waits for this answer.
      if (firstKey !== undefined) return verify(blob.equals(firstKey))
      firstKey = Buffer.from(blob)
      void (async () => {
        try {
          failure = await verifyHostKey(hop, parseHostKey(blob))
        } catch (error) {
          failure = error
        }
        verify(failure === undefined)
      })()
    },
    authHandler: (kinds, _isPart, next) => {
      void (async () => {
        let method: AnyAuthMethod | undefined
        try {
          // ssh2 passes null on the first call.
          method = await login.next(kinds ?? undefined)
          if (method === undefined) failure ??= loginError(config, login)
        } catch (error) {
          failure = error
        }
        // ssh2's types omit `false`, which aborts authentication.
        Reflect.apply(next, undefined, [method ?? false])
      })()
    },
  })
  try {
    await ready
    return client
  } catch (error) {
    throw failure ?? connectionError(config, error)
  } finally {
    clearTimeout(timeout)
    // Later errors are reported through the running commands.
    client.on('error', () => undefined)
  }
}

/** Verifies a host key. Returns undefined if it is trusted, and otherwise the error to throw. */
async function verifyHostKey(
  { config, knownKeys, portlessKeys }: Hop,
  key: HostKey,
): Promise<CairnError | undefined> {
  const verdict = matchHostKey(knownKeys, key)
  if ('location' in verdict) return hostKeyError(config, verdict)
  // The revoked key may have signed the host's certificate, which ssh2 never sees.
  if (knownKeys.some(({ marker }) => marker === 'revoked')) {
    return new NeedsOpenSsh(`known_hosts revokes a key for ${config.keyName}`)
  }
  if (verdict.kind === 'known' || matchHostKey(portlessKeys, key).kind === 'known') return undefined
  const unknown = new UnknownHostKey(config, key)
  if (config.strict !== 'accept-new') return unknown
  await addKnownHost(config, key)
  return undefined
}

function hostKeyError(
  { keyName }: HostConfig,
  { kind, location }: Extract<HostKeyStatus, { readonly location: string }>,
): CairnError {
  if (kind === 'revoked') {
    return new CairnError(
      'permission_denied',
      `the host key of ${keyName} is revoked (${location})`,
    )
  }
  const message = `the host key of ${keyName} has changed (${location}), possibly due to an attack`
  const advice = `ssh-keygen -R '${keyName}' -f ${location.replace(/:\d+$/, '')}`
  return new CairnError(
    'permission_denied',
    `${message}. If the host was reinstalled, run: ${advice}`,
  )
}

function loginError({ user, host }: HostConfig, login: SshAuthenticator): CairnError {
  const tried = login.tried.length === 0 ? 'no SSH key found' : `tried ${login.tried.join(', ')}`
  const message = `SSH authentication failed for ${user} on ${host}: ${tried}`
  return new CairnError('permission_denied', `${message} ${OPENSSH_ADVICE}`)
}

/**
 * Returns the allowed host key algorithms, with the key types listed for this host in `known_hosts`
 * first. The server presents its key of the first matching type, so this order yields a key that
 * can be verified.
 */
function algorithmsFor(
  { hostKeyAlgorithms }: HostConfig,
  knownKeys: readonly KnownHostEntry[],
): ServerHostKeyAlgorithm[] {
  const hostKeys = knownKeys.filter(({ marker }) => marker === undefined)
  const types = new Set(hostKeys.map(({ type }) => type))
  const { first = [], others = [] } = Object.groupBy(ALGORITHMS, ([type]) =>
    types.has(type) ? 'first' : 'others',
  )
  return [...first, ...others]
    .flatMap(([, names]) => names)
    .filter((name) => hostKeyAlgorithms.includes(name))
}

/** Makes ssh2 offer only those of its default algorithms that are allowed. */
function limitTo(allowed: readonly string[]): AlgorithmList<never> {
  const others = new RegExp(`^(?!(?:${allowed.map((name) => RegExp.escape(name)).join('|')})$)`)
  // @ts-expect-error ssh2 documents regular expressions here, but its types omit them.
  return { append: [], prepend: [], remove: [others] }
}

const ALGORITHMS: readonly (readonly [string, readonly ServerHostKeyAlgorithm[]])[] = [
  ['ssh-ed25519', ['ssh-ed25519']],
  ['ecdsa-sha2-nistp256', ['ecdsa-sha2-nistp256']],
  ['ecdsa-sha2-nistp384', ['ecdsa-sha2-nistp384']],
  ['ecdsa-sha2-nistp521', ['ecdsa-sha2-nistp521']],
  ['ssh-rsa', ['rsa-sha2-512', 'rsa-sha2-256', 'ssh-rsa']],
]

async function forward(client: Client, { host, port }: HostConfig): Promise<Duplex> {
  const { promise, resolve, reject } = Promise.withResolvers<Duplex>()
  client.forwardOut('127.0.0.1', 0, host, port, (error, channel) => {
    if (error === undefined) resolve(channel)
    else
      reject(
        new CairnError(
          'unavailable',
          `the jump host cannot reach ${formatAddress(host, port)}: ${error.message}`,
        ),
      )
  })
  return await promise
}

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset by the server',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network unreachable',
  ENOTFOUND: 'host name not found',
  EAI_AGAIN: 'DNS lookup failed',
  ETIMEDOUT: 'connection timed out',
}

function connectionError(config: HostConfig, error: unknown): CairnError {
  const reason = REASONS[systemErrorCode(error)] ?? errorMessage(error)
  // A hardened server may allow only algorithms that ssh2 lacks.
  if (/no matching/i.test(reason)) return new NeedsOpenSsh(reason)
  return new CairnError('unavailable', `${hostLabel(config)}: ${reason} ${OPENSSH_ADVICE}`, {
    cause: error,
  })
}

function hostLabel({ host, port }: HostConfig): string {
  return port === 22 ? host : formatAddress(host, port)
}
