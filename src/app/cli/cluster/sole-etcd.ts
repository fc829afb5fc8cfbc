// Creates the etcd of a cluster of one, for `init` and `rescue`.
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { formatFileTimestamp } from '../../../adapters/backup/backup-names.ts'
import { findServerPath } from '../../../adapters/files/server-user.ts'
import { openToRead, readFileSync, rmSync } from '../../../adapters/files/owner-fs.ts'
import { EtcdClient } from '../../../adapters/etcd/client.ts'
import {
  clearStagedDir,
  stagedDirOf,
  swapStagedDir,
} from '../../../adapters/etcd/data-directory.ts'
import { RANGE } from '../../../adapters/etcd/proto/kv.ts'
import { STORE_KEY } from '../../../adapters/etcd/keys.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { CairnError, systemErrorCode } from '../../../kernel/errors.ts'
import { readIdentity, readIfPresent } from '../../cluster/member-certificates.ts'
import { CLIENT_PORT, clientUrl } from '../../cluster/member-paths.ts'
import { succeeds } from '../../cluster/member-requests.ts'
import { PUBLIC_FILE_MODE, replaceFile, writeOwnedFile } from '../../owned-files.ts'
import type { MemberSetting } from '../../settings/sections/cluster.ts'
import type { ClusterHost } from './cluster-host.ts'
import { readYamlPath, setYamlKey } from './etcd-yaml.ts'
import { findEtcd } from './find-etcd.ts'
import { etcdFile } from './join.ts'

/** How long to wait for etcd to create its files and elect itself. */
const START_MAX_MS = 120_000
const STOP_MAX_MS = 60_000
const POLL_INTERVAL_MS = 200
/** Leads a process to its working directory, even if it may not enter the directories above. */
const OWN_DIRECTORY = '/proc/self/cwd'
/** Runs a program, and kills its process group when the caller ends, even by SIGKILL. */
const END_WITH_CALLER = 'exec 4<&0; (read -r _ <&4; kill -9 0) & exec "$@"'

/** Returns etcd's data directory, and the one in which new data is prepared. */
export function locateEtcdData(host: ClusterHost): Readonly<Record<'active' | 'staged', string>> {
  const yaml = readIfPresent(etcdFile(host.home)) ?? ''
  const active = readYamlPath(yaml, 'data-dir') ?? host.paths.etcd
  return { active, staged: stagedDirOf(active) }
}

/** Throws if the member's etcd runs. Without a quorum, it may hold its port and answer nothing. */
export async function requireStoppedEtcd(self: MemberSetting): Promise<void> {
  try {
    await tryPort(self.host, CLIENT_PORT)
  } catch (error) {
    if (systemErrorCode(error) !== 'EADDRINUSE') throw error
    throw new CairnError('conflict', `etcd is still running at ${clientUrl(self)}; stop it first`)
  }
}

/**
 * Replaces the data of the stopped local etcd with that of a new cluster, into which `fill` writes.
 * The member's files must already be those of a cluster of one.
 */
export async function createSoleEtcd(
  self: MemberSetting,
  host: ClusterHost,
  fill?: (client: EtcdClient) => Promise<void>,
): Promise<void> {
  const { active, staged } = locateEtcdData(host)
  clearStagedDir(active)
  clearWalDirectory(host)
  // On its usual port, the server would use this etcd before its data is in place.
  const url = `https://${formatAddress(self.host, await tryPort(self.host, 0))}`
  const overrides = {
    'data-dir': staged,
    'listen-client-urls': url,
    'initial-cluster-state': 'new',
  }
  const yaml = Object.entries(overrides).reduce(
    (text, [key, value]) => setYamlKey(text, key, JSON.stringify(value)),
    readFileSync(etcdFile(host.home), 'utf8'),
  )
  const etcd = startEtcd(yaml, host)
  let stderr = ''
  etcd.stderr?.on('data', (chunk: Buffer) => (stderr = (stderr + chunk.toString()).slice(-2_000)))
  const exited = once(etcd, 'exit')
  try {
    const tls = readIdentity(host.paths)
    using client = new EtcdClient({ urls: [url], tls, user: '', password: '' })
    const deadline = performance.now() + START_MAX_MS
    while (!(await succeeds(() => client.call(RANGE, { from: STORE_KEY })))) {
      if ((etcd.exitCode ?? etcd.signalCode) !== null || performance.now() > deadline) {
        throw new CairnError('unavailable', `etcd failed to start:\n${stderr}`)
      }
      await setTimeout(POLL_INTERVAL_MS)
    }
    await fill?.(client)
  } finally {
    etcd.kill('SIGTERM')
    // Every acknowledged write is in etcd's log, so a kill loses nothing.
    using _ = globalThis.setTimeout(() => etcd.kill('SIGKILL'), STOP_MAX_MS)
    await exited
  }
  activateStagedData(host)
}

/** Moves etcd's data aside, and puts the prepared data in its place. */
export function activateStagedData(host: ClusterHost): void {
  const { active } = locateEtcdData(host)
  const aside = swapStagedDir(active, `replaced-${formatFileTimestamp(new Date())}-`)
  if (aside !== undefined) host.print(`The former files of etcd are in ${aside}`)
}

/** With a log in a separate directory, the new etcd would continue the former cluster. */
function clearWalDirectory({ home, print }: ClusterHost): void {
  const yaml = readFileSync(etcdFile(home), 'utf8')
  const directory = readYamlPath(yaml, 'wal-dir')
  if (directory === undefined) return
  replaceFile(etcdFile(home), setYamlKey(yaml, 'wal-dir', '""'))
  print(`warning: etcd no longer uses ${directory}, and keeps its new log in its data directory`)
}

/** Listens on a port for a moment, and returns its number. */
async function tryPort(address: string, port: number): Promise<number> {
  const server = createServer((socket) => socket.destroy())
  await once(server.listen(port, address), 'listening')
  const bound = server.address()
  await server[Symbol.asyncDispose]()
  return typeof bound === 'object' && bound !== null ? bound.port : port
}

/** Starts etcd with the settings `yaml`, as the owner of the server's data directory. */
function startEtcd(yaml: string, host: ClusterHost): ChildProcess {
  const { dataDir } = host.home
  const found = findServerPath(dataDir)
  // Outside its unit, the user may be unable to reach either the directory or the file by name.
  // A relative path does not help, because etcd 3.5 and later make it absolute.
  const alias = found && join(existsSync(OWN_DIRECTORY) ? OWN_DIRECTORY : found.base, ...found.rest)
  const absolute = new RegExp(`(?<=[\\s"'])${RegExp.escape(dataDir)}(?=/)`, 'g')
  const text = yaml.replaceAll(absolute, () => alias ?? dataDir)
  const file = `${etcdFile(host.home)}.alone`
  writeOwnedFile(file, text, PUBLIC_FILE_MODE)
  using stack = new DisposableStack()
  const settings = stack.adopt(openToRead(file), closeSync)
  rmSync(file)
  const command = [findEtcd(host) ?? 'etcd', '--config-file', '/dev/fd/3']
  // The user controls this process, so it gets neither root's environment nor its terminal.
  const env = { ETCD_UNSUPPORTED_ARCH: process.env['ETCD_UNSUPPORTED_ARCH'] }
  return spawn('/bin/sh', ['-c', END_WITH_CALLER, 'sh', ...command], {
    ...(found && { ...found.user, cwd: found.base, env }),
    detached: true,
    stdio: ['pipe', 'ignore', 'pipe', settings],
  })
}
