import { once } from 'node:events'
import { existsSync, statSync } from 'node:fs'
import { connect } from 'node:net'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { readIfPresent } from '../../cluster/member-certificates.ts'
import { currentCluster, readLocalMembers, requireMembership } from '../../cluster/member-list.ts'
import { managedMember } from '../../cluster/member-paths.ts'
import { PROBE_MS } from '../../cluster/member-requests.ts'
import { replaceFile, writeOwnedFile } from '../../owned-files.ts'
import { planSettingEdits } from '../../settings/edit.ts'
import { formatTomlString } from '../../settings/value-types.ts'
import { awaitServer, retry, type ClusterHost } from './cluster-host.ts'
import { findInterface, withFullPrefix } from './keepalived-config.ts'
import { ADDRESS_FILE, requireKeepalived, VRRP_PID_FILE } from './keepalived.ts'
import { findRouterId } from './router-id.ts'
import { hasUnits, systemctl } from './units.ts'
import { formatCommand } from '../../../kernel/command-line.ts'

const UNIT = 'cairn-keepalived'

/**
 * Runs `cairn cluster float`, which sets this member's floating address, or removes it if `address`
 * is empty. Restarts the server unless the address is already in effect.
 */
export async function setFloatingAddress(address: string, host: ClusterHost): Promise<void> {
  const { settings, home, print } = host
  if (address !== '') requireUsable(address, host)
  const isChanged = settings.cluster.floatingAddress !== address
  if (isChanged) saveSettings(address, address === '' ? 0 : await findRouterId(address, host), host)
  if (!hasUnits(host)) {
    print(isChanged ? 'To apply it, restart the server.' : 'The settings already match.')
    if (address === '') return
    const command = formatCommand('cluster keepalived', [`/run/${UNIT}`], { config: home.file })
    return print(`Then run as root: ${command}`)
  }
  if (isChanged || !(await isInEffect(address))) await systemctl('restart', 'cairn')
  const self = managedMember(settings)
  if (self !== undefined) await awaitServer(host, self, () => Promise.resolve())
  await retry(host, async () => {
    if (await isInEffect(address)) return
    throw new CairnError('unavailable', `${UNIT} is not ready: see \`journalctl -u ${UNIT}\``)
  })
  if (address !== '') await retry(host, () => requireHolder(address, settings.dns.port))
  const result = address === '' ? 'has no floating address' : `can hold ${address}`
  print(`This member ${result}. All members need the same: see \`cairn cluster status\`.`)
}

function requireUsable(address: string, { settings }: ClusterHost): void {
  if (settings.cluster.etcd.length === 0) {
    const message = 'this server is not in a cluster: create one with `cairn cluster init`'
    throw new CairnError('not_found', message)
  }
  requireMembership(settings)
  const members = readLocalMembers(settings) ?? currentCluster(settings).members
  const owner = members.find(({ host }) => host === address)
  if (owner !== undefined)
    throw invalid(`${address} belongs to ${owner.name}: choose an unused one`)
  findInterface(address, networkInterfaces())
  requireKeepalived()
}

function saveSettings(address: string, routerId: number, { home, print }: ClusterHost): void {
  const edits = {
    'cluster.floating_router_id': routerId === 0 ? undefined : String(routerId),
    'cluster.floating_address': address === '' ? undefined : formatTomlString(address),
  }
  for (const [path, text] of planSettingEdits(home.file, 'cluster.toml', edits)) {
    if (existsSync(path)) replaceFile(path, text)
    else writeOwnedFile(path, text, statSync(home.file).mode & 0o777, home.file)
    print(`Changed ${path}`)
  }
  for (const [key, value] of Object.entries(edits)) {
    if (value !== undefined) print(`  ${key} = ${value}`)
  }
}

async function isInEffect(address: string): Promise<boolean> {
  const isActive = await systemctl('is-active', '--quiet', UNIT).then(
    () => true,
    () => false,
  )
  if (address === '') return !isActive
  const running = readIfPresent(join('/run', UNIT, ADDRESS_FILE)) ?? ''
  // A unit that restarts without end is active at times, but never gets as far as VRRP.
  const pid = Number(readIfPresent(join('/run', UNIT, VRRP_PID_FILE)))
  return isActive && existsSync(`/proc/${pid}`) && running.startsWith(`${withFullPrefix(address)} `)
}

/** Throws unless some member accepts DNS connections at the floating address. */
async function requireHolder(address: string, port: number): Promise<void> {
  const socket = connect({ host: address, port })
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(PROBE_MS) })
  } catch (cause) {
    const problem = `the address is set, but no member responds at ${address} on TCP port ${port}`
    const advice = `check the firewalls, and see \`journalctl -u ${UNIT}\``
    throw new CairnError('unavailable', `${problem}: ${advice}`, { cause })
  } finally {
    socket.destroy()
  }
}
