import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { invalid } from '../../../kernel/errors.ts'
import { planSettingEdits, type SettingEdits } from '../../settings/edit.ts'
import type { EffectiveSetting } from '../../settings/read.ts'
import type { MemberSetting } from '../../settings/sections/cluster.ts'
import { clientUrl, etcdYaml, memberPaths, type MemberPaths } from './etcd-yaml.ts'
import {
  PRIVATE_FILE_MODE,
  PUBLIC_FILE_MODE,
  writeOwnedFile,
  replaceFile,
} from '../../owned-files.ts'
import type { MemberFile } from './member-file.ts'

/** The local host's Cairn installation, as the `cairn cluster` commands need it. */
export interface LocalInstall {
  /** The path of the settings file. */
  readonly file: string
  readonly dataDir: string
  readonly listen: readonly string[]
  /** The number of members in `cluster.members`. */
  readonly memberCount: number
  /** The current effective settings. */
  readonly rows: readonly EffectiveSetting[]
  /** The IP addresses of the local host. */
  readonly addresses: readonly string[]
}

/** Returns the path of etcd's configuration file, which is beside the server's settings file. */
export function etcdFile(install: Pick<LocalInstall, 'file'>): string {
  return join(dirname(install.file), 'etcd.yaml')
}

/**
 * Returns true if `cairn cluster join` can use the file on this host, that is, if the file was
 * issued for a local or loopback address.
 */
export function isForLocalHost({ name, voters }: MemberFile, { addresses }: LocalInstall): boolean {
  return voters.some(
    ({ name: voter, host }) => voter === name && (addresses.includes(host) || isLoopback(host)),
  )
}

/**
 * Returns true for any 127.x.x.x address. Linux treats this whole range as local but lists only
 * 127.0.0.1 on its interfaces. A test cluster uses the range to run on one host.
 */
function isLoopback(host: string): boolean {
  return host.startsWith('127.')
}

/**
 * Returns the name and address of the member that `file` was issued for. Throws if that address
 * does not belong to this host.
 */
export function localMember(file: MemberFile, install: LocalInstall): MemberSetting {
  const self = file.voters.find(({ name }) => name === file.name)
  if (self !== undefined && isForLocalHost(file, install)) return self
  const addresses = install.addresses.join(', ')
  const message = `${self?.text} is not an address of this host, which has ${addresses}`
  throw invalid(message)
}

/**
 * Writes the certificates, the etcd configuration and the server's cluster settings. Returns the
 * settings files that were edited, and one line for each setting that changed.
 */
export function becomeMember(
  file: MemberFile,
  install: LocalInstall,
): { readonly files: readonly string[]; readonly changes: readonly string[] } {
  const self = localMember(file, install)
  const paths = memberPaths(install.dataDir)
  const edits = isServer(file) ? editsFor(file, self, paths, install) : {}
  const edited = planSettingEdits(install.file, 'cluster.toml', edits)
  writeOwnedFile(paths.key, file.key, PRIVATE_FILE_MODE)
  writeOwnedFile(paths.cert, file.cert, PUBLIC_FILE_MODE)
  writeOwnedFile(paths.ca, file.ca, PUBLIC_FILE_MODE)
  // An etcd that already has data ignores the initial member list.
  writeOwnedFile(etcdFile(install), etcdYaml(file, self, paths), PUBLIC_FILE_MODE)
  for (const [path, text] of edited) {
    if (existsSync(path)) replaceFile(path, text)
    else writeOwnedFile(path, text, PUBLIC_FILE_MODE)
  }
  const changes = Object.entries(edits).flatMap(([key, value]) => {
    return describeChange(key, value, install.rows)
  })
  return { files: [...edited.keys()], changes }
}

/** Returns true if the member runs a Cairn server. A witness runs only etcd. */
export function isServer({ name, members }: MemberFile): boolean {
  return members.some((member) => member.name === name)
}

/**
 * Returns the CA certificate of the cluster that the local host already belongs to, or undefined if
 * there is none.
 */
export function installedCa(install: LocalInstall): string | undefined {
  const { ca } = memberPaths(install.dataDir)
  return existsSync(ca) ? readFileSync(ca, 'utf8') : undefined
}

function editsFor(
  file: MemberFile,
  self: MemberSetting,
  { ca, cert, key }: MemberPaths,
  { listen, rows }: LocalInstall,
): SettingEdits {
  const edits: Record<string, string> = {
    'server.name': JSON.stringify(file.name),
    'cluster.members': tomlArray(file.members.map(({ text }) => text)),
    'cluster.etcd': tomlArray(file.voters.map(clientUrl)),
    'cluster.ca': JSON.stringify(ca),
    'cluster.cert': JSON.stringify(cert),
    'cluster.key': JSON.stringify(key),
  }
  const isListening = [self.host, '0.0.0.0', '::'].some((address) => listen.includes(address))
  const isExplicit = rows.some(({ key, origin }) => key === 'server.listen' && origin !== 'default')
  const local = self.host.includes(':') ? '::1' : '127.0.0.1'
  const others = isExplicit ? listen : isLoopback(self.host) ? [] : [local]
  if (!isListening) edits['server.listen'] = tomlArray([self.host, ...others])
  return edits
}

function tomlArray(items: readonly string[]): string {
  return `[${items.map((item) => JSON.stringify(item)).join(', ')}]`
}

function describeChange(
  key: string,
  value: string,
  rows: readonly EffectiveSetting[],
): readonly string[] {
  const before = rows.find((row) => row.key === key)
  if (before?.formatted === value) return []
  const was =
    before === undefined || before.origin === 'default' ? '' : `   (was ${before.formatted})`
  return [`${key} = ${value}${was}`]
}
