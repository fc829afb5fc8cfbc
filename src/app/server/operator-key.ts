import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { expandWildcards } from '../../adapters/dns/local-addresses.ts'
import type { Log } from '../../adapters/telemetry/log.ts'
import { errorMessage } from '../../kernel/errors.ts'
import { PRIVATE_FILE_MODE, writeOwnedFile } from '../owned-files.ts'
import { readSecretFile } from '../settings/secret-file.ts'
import type { Env } from '../settings/read.ts'
import type { Settings } from '../settings/settings.ts'

const FILE = 'operator-key'
/**
 * A marker user name. In a server URL, it means that the password is the administrator key from the
 * local data directory (the operator key). That key must never be sent to another host.
 */
const OPERATOR = 'operator'

/**
 * Writes the operator key, with which local CLI commands authenticate as administrator, to the data
 * directory. Anyone who can read that directory already has access to all data. A failure is only
 * logged, so that the server still starts on a full disk.
 */
export function saveOperatorKey(dataDir: string, key: string, log: Pick<Log, 'event'>): void {
  try {
    writeOwnedFile(join(dataDir, FILE), `${key}\n`, PRIVATE_FILE_MODE)
  } catch (error) {
    log.event('warn', 'operator_key_not_written', { message: errorMessage(error) })
  }
}

/** Returns true if a Cairn version that supports authentication has run in this data directory. */
export function hasOperatorKey(dataDir: string): boolean {
  return existsSync(join(dataDir, FILE))
}

/**
 * Returns `url` with an API key as its password; the HTTP client later moves the key to a header.
 * If `url` refers to the server on this host, the key is the administrator key from the data
 * directory, provided that it is readable. Otherwise the key comes from the environment variable
 * `CAIRN_KEY`, if set.
 */
export function withKey(
  url: string,
  { server, http, cluster }: Pick<Settings, 'server' | 'http' | 'cluster'>,
  env: Env,
): string {
  const target = new URL(url)
  const port = Number(target.port || (target.protocol === 'https:' ? 443 : 80))
  const host = target.hostname.replace(/^\[(.*)\]$/, '$1').replace('localhost', '127.0.0.1')
  // The floating address can move to another member before the request is sent.
  const isOwn = host !== cluster.floatingAddress && expandWildcards(server.listen).includes(host)
  const isLocal = port === http.port && isOwn
  const operatorKey = isLocal ? readKey(server.dataDir) : undefined
  if (operatorKey !== undefined) target.username = OPERATOR
  target.password = operatorKey ?? env['CAIRN_KEY']?.trim() ?? ''
  return textOf(target)
}

/**
 * Returns true if a URL carries the administrator key from the local data directory, which means
 * that it refers to the server on this host. That server need not be running.
 */
export function isLocalServerUrl(url: string): boolean {
  return new URL(url).username === OPERATOR
}

/** Moves the server on this host to the front, because only it accepts the operator key. */
export function localServerFirst(
  urls: readonly string[],
  addKey: (url: string) => string,
): readonly string[] {
  return [...new Set([...urls.filter((url) => isLocalServerUrl(addKey(url))), ...urls])]
}

/**
 * Copies the API key from the URL `from` into `url`, and returns the result. The administrator key
 * from the local data directory is not copied, because only the local server accepts it.
 */
export function withSameKey(url: string, from: string): string {
  const { username, password } = new URL(from)
  const target = new URL(url)
  if (username !== OPERATOR) target.password = password
  return textOf(target)
}

function textOf({ href }: URL): string {
  return href.replace(/\/$/, '')
}

/**
 * Reads the administrator key for local CLI commands from the data directory. Returns undefined if
 * the file is unreadable, as when the server runs as another OS user or has never run.
 */
function readKey(dataDir: string): string | undefined {
  try {
    return readSecretFile(join(dataDir, FILE)).value
  } catch {
    return undefined
  }
}
