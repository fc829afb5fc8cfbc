import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { promisify } from 'node:util'
import { EtcdClient } from '../../../adapters/etcd/client.ts'
import { RANGE } from '../../../adapters/etcd/proto/kv.ts'
import { CairnError, errorMessage } from '../../../kernel/errors.ts'
import { readIfPresent } from '../../cluster/member-certificates.ts'
import { DEFAULT_FILE } from '../../settings/files.ts'
import type { ClusterHost } from './cluster-host.ts'
import { etcdFile } from './join.ts'

/** Allows for a server that loads a large registry, and ends the wait for an etcd without peers. */
const SYSTEMCTL_MS = 300_000
/** The address and the settings of the service that Debian's etcd-server package starts. */
const STOCK_URL = 'http://127.0.0.1:2379'
const STOCK_SETTINGS = '/etc/default/etcd'

/** Returns true if the settings are those of cairn.service, so commands may control the units. */
export function hasUnits({ home }: Pick<ClusterHost, 'home'>): boolean {
  return home.file === DEFAULT_FILE && existsSync('/run/systemd/system')
}

/** Prints how to start the member, for a host on which the command does not control the units. */
export function printStartCommands({ home, print }: ClusterHost, hasServer: boolean): void {
  print(`To start it: etcd --config-file ${etcdFile(home)}`)
  if (hasServer) print(`         and: cairn --config ${home.file}`)
}

export async function systemctl(...args: readonly string[]): Promise<void> {
  try {
    await promisify(execFile)('systemctl', args, { timeout: SYSTEMCTL_MS })
  } catch (error) {
    const advice = 'See `journalctl -u cairn -u cairn-etcd`, then repeat this command'
    throw new CairnError('unavailable', `${errorMessage(error).trim()}\n${advice}`)
  }
}

/**
 * Disables the etcd service that Debian starts when the package is installed. An etcd that has been
 * configured or holds keys belongs to someone else, and keeps running.
 */
export async function disableStockEtcd(host: ClusterHost): Promise<void> {
  if (!hasUnits(host)) return
  const isActive = await systemctl('is-active', '--quiet', 'etcd').then(
    () => true,
    () => false,
  )
  if (!isActive) return
  if (/^\s*[^#\s]/m.test(readIfPresent(STOCK_SETTINGS) ?? '') || !(await isStockEtcdEmpty())) {
    return host.print('etcd.service is in use and keeps running. Cairn uses cairn-etcd.service.')
  }
  await systemctl('disable', '--now', 'etcd')
  host.print('Disabled the unused etcd.service. Cairn uses cairn-etcd.service.')
}

async function isStockEtcdEmpty(): Promise<boolean> {
  using client = new EtcdClient({ urls: [STOCK_URL], tls: {}, user: '', password: '' })
  try {
    // This range is etcd's notation for all keys.
    return (await client.call(RANGE, { from: '\0', to: '\0', isCount: true })).count === 0
  } catch (error) {
    if (error instanceof CairnError) return false
    throw error
  }
}
