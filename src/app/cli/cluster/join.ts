import { existsSync } from 'node:fs'
import { rmSync } from '../../../adapters/files/owner-fs.ts'
import { assert } from '../../../kernel/assert.ts'
import { invalid } from '../../../kernel/errors.ts'
import { planSettingEdits, type SettingEdits } from '../../settings/edit.ts'
import type { EffectiveSetting } from '../../settings/read.ts'
import type { MemberSetting } from '../../settings/sections/cluster.ts'
import { readIfPresent } from '../../cluster/member-certificates.ts'
import { saveLocalMembers } from '../../cluster/member-list.ts'
import {
  clientUrl,
  etcdFileBeside,
  memberPaths,
  type MemberPaths,
} from '../../cluster/member-paths.ts'
import { etcdYaml } from './etcd-yaml.ts'
import {
  PRIVATE_FILE_MODE,
  PUBLIC_FILE_MODE,
  writeOwnedFile,
  replaceFile,
} from '../../owned-files.ts'
import type { MemberSetup } from './member-setup.ts'

/** The local host's Cairn installation, as the `cairn cluster` commands need it. */
export interface LocalInstall {
  /** The path of the settings file. */
  readonly file: string
  readonly dataDir: string
  readonly listen: readonly string[]
  /** The current effective settings. */
  readonly rows: readonly EffectiveSetting[]
  /** The IP addresses of the local host. */
  readonly addresses: readonly string[]
}

export function etcdFile(install: Pick<LocalInstall, 'file'>): string {
  return etcdFileBeside(install.file)
}

function isLocal({ host }: MemberSetting, { addresses }: LocalInstall): boolean {
  return addresses.includes(host) || isLoopback(host)
}

export function requireLocalAddress(self: MemberSetting, install: LocalInstall): void {
  if (isLocal(self, install)) return
  const addresses = install.addresses.join(', ')
  const rule = 'members must reach each other at their own addresses, without NAT'
  throw invalid(`${self.text} is not an address of this host, which has ${addresses}; ${rule}`)
}

/**
 * Returns true for any 127.x.x.x address. Linux treats this whole range as local but lists only
 * 127.0.0.1 on its interfaces. A test cluster uses the range to run on one host.
 */
function isLoopback(host: string): boolean {
  return host.startsWith('127.')
}

/**
 * Returns the name and address of the member that `setup` is for. Throws if that address
 * does not belong to this host.
 */
function localMember(setup: MemberSetup, install: LocalInstall): MemberSetting {
  const self = setup.voters.find(({ name }) => name === setup.name)
  assert(self !== undefined, 'a setup lists its own member')
  requireLocalAddress(self, install)
  return self
}

/** Writes the certificates, the local copy of the member list and the etcd configuration. */
export function installMemberFiles(setup: MemberSetup, install: LocalInstall): void {
  const self = localMember(setup, install)
  const paths = memberPaths(install.dataDir)
  if (installedCa(install) !== setup.ca) {
    const { caKey, nextCert, nextKey, nextCaKey, restartMarker } = paths
    for (const path of [caKey, nextCert, nextKey, nextCaKey, restartMarker]) {
      rmSync(path, { force: true })
    }
  }
  if (setup.caKey !== undefined) writeOwnedFile(paths.caKey, setup.caKey, PRIVATE_FILE_MODE)
  writeOwnedFile(paths.key, setup.key, PRIVATE_FILE_MODE)
  writeOwnedFile(paths.cert, setup.cert, PUBLIC_FILE_MODE)
  writeOwnedFile(paths.ca, setup.ca, PUBLIC_FILE_MODE)
  const members = setup.voters.map((voter) => {
    return { ...voter, isWitness: !isServer({ ...setup, name: voter.name }) }
  })
  saveLocalMembers(install.dataDir, members)
  // An etcd that already has data ignores the initial member list.
  const yaml = etcdYaml(setup, self, paths, readIfPresent(etcdFile(install)))
  writeOwnedFile(etcdFile(install), yaml, PUBLIC_FILE_MODE)
}

export interface SettingsChanges {
  /** The settings files that were edited. */
  readonly files: readonly string[]
  /** One line for each setting that changed. */
  readonly changes: readonly string[]
}

/** Writes a member's files and then the server's cluster settings. */
export function becomeMember(setup: MemberSetup, install: LocalInstall): SettingsChanges {
  const self = localMember(setup, install)
  const paths = memberPaths(install.dataDir)
  const edits = isServer(setup) ? editsFor(setup, self, paths, install) : {}
  const edited = planSettingEdits(install.file, 'cluster.toml', edits)
  installMemberFiles(setup, install)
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
function isServer({ name, members }: MemberSetup): boolean {
  return members.some((member) => member.name === name)
}

/**
 * Returns the CA certificate of the cluster that the local host already belongs to, or undefined if
 * there is none.
 */
function installedCa(install: LocalInstall): string | undefined {
  return readIfPresent(memberPaths(install.dataDir).ca)
}

function editsFor(
  setup: MemberSetup,
  self: MemberSetting,
  { ca, cert, key }: MemberPaths,
  { listen, rows }: LocalInstall,
): SettingEdits {
  const edits: Record<string, string> = {
    'server.name': JSON.stringify(setup.name),
    'cluster.members': tomlArray(setup.members.map(({ text }) => text)),
    'cluster.etcd': tomlArray(setup.voters.map(clientUrl)),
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
