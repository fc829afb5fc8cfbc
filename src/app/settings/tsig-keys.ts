import { hasInvalidUtf8 } from './utf8-check.ts'
import { SECRET_MIN, readKeyName } from './sections/dns/transfer.ts'
import type { Settings } from './settings.ts'
import type { SettingsError } from './toml.ts'
import { invalid, errorMessage } from '../../kernel/errors.ts'
import { parseTsigSecret, readBindKeys } from '../../core/dns/transfer/tsig-secret.ts'
import { tryParse } from '../../kernel/try-parse.ts'

export interface TsigKeysResult {
  readonly settings: Settings
  readonly mistakes: readonly SettingsError[]
}

/**
 * Merges the TSIG keys from `dns.tsig_keys_file` into the settings, and checks that every
 * referenced key exists.
 */
export function addKeyFile(
  settings: Settings,
  readFile: (path: string) => string | undefined,
): TsigKeysResult {
  const { tsigKeys, tsigKeysFile: path, secondaries } = settings.dns
  const keys = new Map<string, string>()
  const errors: SettingsError[] = []
  for (const [name, secret] of tsigKeys) keys.set(readKeyName(name) ?? name, secret)
  if (path !== '') readKeys(path, readFile, keys, errors)
  if (errors.some(({ missingFile }) => missingFile === path)) return { settings, mistakes: errors }
  for (const { key, text } of secondaries) {
    if (key === undefined || keys.has(key)) continue
    errors.push({ where: 'dns.secondaries', what: `"${text}": the key "${key}" does not exist` })
  }
  return { settings: { ...settings, dns: { ...settings.dns, tsigKeys: keys } }, mistakes: errors }
}

/**
 * Parses the TSIG key file. It has BIND's `key` statements, or lines with a name and a secret, in
 * which `#` starts a comment. Error messages never include any part of a secret.
 */
function readKeys(
  path: string,
  readFile: (path: string) => string | undefined,
  keys: Map<string, string>,
  errors: SettingsError[],
): void {
  const text = readKeyFile(path, readFile, errors)
  const statements = readBindKeys(text)
  for (const { name, secret } of statements) {
    try {
      const key = readKeyName(name)
      if (key === undefined || keys.has(key)) throw invalid('its name is invalid or taken')
      parseTsigSecret(secret, SECRET_MIN)
      keys.set(key, secret)
    } catch (error) {
      errors.push({ where: path, what: `the key "${name}": ${errorMessage(error)}` })
    }
  }
  const lines = statements.length === 0 ? text.split('\n') : []
  for (const [i, line] of lines.entries()) {
    const [name = '', secret = '', ...rest] = line.replace(/#.*/, '').trim().split(/\s+/)
    if (name === '') continue
    const key = hasInvalidUtf8(name) ? undefined : readKeyName(name)
    const where = `${path}:${i + 1}:1`
    if (
      key === undefined ||
      !tryParse(() => parseTsigSecret(secret, SECRET_MIN)) ||
      rest.length > 0
    ) {
      errors.push({ where, what: 'expected a key name and a base64 secret' })
    } else if (keys.has(key)) {
      errors.push({ where, what: `the key "${key}" appears twice` })
    } else {
      keys.set(key, secret)
    }
  }
}

function readKeyFile(
  path: string,
  readFile: (path: string) => string | undefined,
  errors: SettingsError[],
): string {
  try {
    const text = readFile(path)
    if (text !== undefined) return text
    errors.push({ where: path, what: 'no such file (dns.tsig_keys_file)', missingFile: path })
  } catch (error) {
    const reason = errorMessage(error)
    errors.push({ where: path, what: `cannot be read: ${reason} (dns.tsig_keys_file)` })
  }
  return ''
}
