import { readdirSync, readFileSync } from 'node:fs'
import { errorMessage } from '../../kernel/errors.ts'
import { readCaFile } from '../server/bridge-credentials.ts'
import { findRefusedProxy } from '../server/proxy-access.ts'
import { readSecretFile } from '../settings/secret-file.ts'
import type { EffectiveSetting } from '../settings/read.ts'
import type { Settings } from '../settings/settings.ts'
import { DEFAULT_ZONES, startupReaders } from '../server/start-files.ts'

interface FileCheckResult {
  readonly errors: readonly string[]
  /** Problems that do not prevent the server from starting. */
  readonly warnings: readonly string[]
}

/**
 * Validates the files named in the settings with the readers used at startup. Returns one line per
 * problem.
 */
export function checkFiles(settings: Settings, rows: readonly EffectiveSetting[]): FileCheckResult {
  const { access, cluster, dns, grpc, http, bridge, notify } = settings
  const originOf = (key: string): string | undefined => rows.find((row) => row.key === key)?.origin
  const checkPath = (
    key: string,
    path: string,
    read: (path: string) => unknown,
  ): readonly string[] => {
    const error = readError(path, read)
    return error === undefined ? [] : [`${originOf(key)} ${key}: ${error}`]
  }
  const files: Readonly<Record<string, string | undefined>> = {
    'access.first_admin_file': access.firstAdminFile,
    'cluster.ca': cluster.ca,
    'cluster.cert': cluster.cert,
    'cluster.key': cluster.key,
    'cluster.etcd_password_file': cluster.etcdPasswordFile,
    'dns.resolv_conf': dns.resolvConf,
    'dns.tls_cert': dns.tlsCert,
    'dns.tls_key': dns.tlsKey,
    'grpc.tls_cert': grpc.tlsCert,
    'grpc.tls_key': grpc.tlsKey,
    'http.tls_cert': http.tlsCert,
    'http.tls_key': http.tlsKey,
  }
  const errors = Object.entries(files).flatMap(([key, path = '']) => {
    return checkPath(key, path, readFileSync)
  })
  if (dns.zonesDir !== DEFAULT_ZONES) {
    errors.push(...checkPath('dns.zones_dir', dns.zonesDir, readdirSync))
  }
  const optionalFiles = [
    ['oidc', 'client_secret_file', settings.oidc.clientSecretFile, readSecretFile] as const,
    ...bridge.flatMap(({ name, passwordFile, ca }) => [
      [`bridge.${name}`, 'password_file', passwordFile, readSecretFile] as const,
      [`bridge.${name}`, 'ca', ca, readCaFile] as const,
    ]),
    ...notify.flatMap(({ name, secretFile, caFile }) => [
      [`notify.${name}`, 'secret_file', secretFile, readSecretFile] as const,
      [`notify.${name}`, 'ca', caFile, readCaFile] as const,
    ]),
  ]
  const warnings = optionalFiles.flatMap(([section, key, path, read]) => {
    const lines = checkPath(`${section}.${key}`, path, read)
    if (lines.length > 0)
      return lines.map((line) => `${line}; ${section} is disabled until this is fixed`)
    const { defect } = read(path)
    return defect === undefined
      ? []
      : [`${originOf(`${section}.${key}`)} ${section}.${key}: ${defect}`]
  })
  for (const { keys, read } of startupReaders(settings)) {
    // Unreadable files have already been reported.
    if (keys.some((key) => readError(files[key] ?? '', readFileSync) !== undefined)) continue
    const named = keys.find((key) => files[key] !== '')
    if (named === undefined) continue
    const line = (message: string): string => {
      const key = keys.find((candidate) => message.startsWith(candidate))
      return `${originOf(key ?? named)} ${key === undefined ? `${named}: ` : ''}${message}`
    }
    try {
      const defect = read()
      if (defect !== undefined) warnings.push(line(defect))
    } catch (error) {
      errors.push(line(errorMessage(error)))
    }
  }
  const proxy = findRefusedProxy(settings)
  if (proxy !== undefined) errors.push(`${originOf(proxy.key)} ${proxy.key}: ${proxy.message}`)
  return { errors, warnings }
}

function readError(path: string, read: (path: string) => unknown): string | undefined {
  if (path === '') return undefined
  try {
    read(path)
    return undefined
  } catch (error) {
    return `cannot be read: ${errorMessage(error)}`
  }
}
