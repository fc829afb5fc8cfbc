// Runs a trial in network and process namespaces of its own, which have the providers' addresses.
import { execFileSync, spawnSync } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { makeDirectory } from '../../support/server.ts'
import { fetchPackages } from '../nacos/client.ts'
import type { Packages } from '../nacos/clients/list.ts'
import { FIRST, SECOND } from './site.ts'

const NAMESPACES = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc']
const SET_UP = `ip link set lo up
ip link add lan type veth peer name lan-peer
ip link set lan up
ip link set lan-peer up
for ip in ${FIRST} ${SECOND}; do ip address add $ip/24 dev lan; done
for file in resolv.conf hosts; do mount --bind $file /etc/$file; done`

/**
 * Fetches the packages, and starts this program again in the namespaces. There, this function
 * returns the folder for the trial's files, which are kept if the trial fails.
 */
export function enterNamespaces(packages: readonly Packages[]): string {
  const folder = process.env['CALLERS_FOLDER']
  if (folder !== undefined) {
    writeFileSync(join(folder, 'resolv.conf'), 'nameserver 127.0.0.1\n')
    writeFileSync(join(folder, 'hosts'), `127.0.0.1 localhost\n${FIRST} ${hostname()}\n`)
    execFileSync('sh', ['-ec', SET_UP], { cwd: folder })
    return folder
  }
  for (const each of packages) fetchPackages(each)
  const env = { ...process.env, CALLERS_FOLDER: makeDirectory() }
  const { status } = spawnSync('unshare', [...NAMESPACES, ...process.argv], {
    env,
    stdio: 'inherit',
  })
  if (status === 0) rmSync(env.CALLERS_FOLDER, { recursive: true })
  else console.error(`The files are in ${env.CALLERS_FOLDER}.`)
  return process.exit(status ?? 1)
}
