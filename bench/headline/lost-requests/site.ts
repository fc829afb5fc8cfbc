/**
 * The lab's network, 10.0.0.0/16. The callers have a host of their own. The servers and all
 * instances share the lab's host, but each has its own address, so that no fault affects another.
 *
 * What matters about a layout is how many leading bits each instance shares with the callers'
 * address, because glibc sorts an answer by that. Adjacent instances tie. Of three scattered ones,
 * one is nearer than the other two, as .30, .130 and .200 are for the caller .21 in a /24.
 */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { execFileSync } from 'node:child_process'
import { dirname } from 'node:path'
import { Network, sh } from '../../../test/support/network.ts'
import { run } from '../../process.ts'
import type { Layout } from './plan.ts'

const LAB_ADDRESS = '10.0.0.1'
const CALLERS_ADDRESS = '10.0.21.1'
/** The blocks that hold the instances. Each layout has room for 1,000 services. */
const INSTANCE_BLOCKS = ['10.0.64.0/20', '10.0.28.0/22', '10.0.128.0/22', '10.0.200.0/22']
/** An address may not end in 0 or 255, which some programs take for that of a network. */
const HOSTS_PER_OCTET = 250

/** Returns the addresses of the three instances of a layout's nth service. */
export function listAddresses(layout: Layout, n: number): readonly string[] {
  if (layout === 'adjacent') return [0, 1, 2].map((i) => addressIn(64, 3 * n + i))
  return [28, 128, 200].map((firstOctet) => addressIn(firstOctet, n))
}

/** Returns an address of the block that begins at 10.0.`firstOctet`.0. */
function addressIn(firstOctet: number, host: number): string {
  return `10.0.${firstOctet + Math.floor(host / HOSTS_PER_OCTET)}.${1 + (host % HOSTS_PER_OCTET)}`
}

/** The lab's two hosts. Call `enterNamespaces` first. */
export class Site {
  /** The command that runs its arguments on the callers' host. */
  readonly onCallersHost: readonly string[]
  readonly #folder: string
  readonly #network: Network
  #serverCount = 0

  constructor(folder: string) {
    this.#folder = folder
    this.#network = new Network(`${LAB_ADDRESS}/16`)
    this.onCallersHost = this.#network.addHost('callers', `${CALLERS_ADDRESS}/16`)
    // One route for each block keeps hundreds of addresses out of the kernel's shared ARP table.
    for (const block of INSTANCE_BLOCKS) sh(`ip route add local ${block} dev lo`)
    const routes = INSTANCE_BLOCKS.map((block) => `${block} via ${LAB_ADDRESS}`)
    this.#network.setRoutes('callers', routes)
    writeFileSync(`${folder}/nsswitch.conf`, 'hosts: files dns\n')
    restoreLinkedResolvConf()
  }

  /** Adds an address to the lab's host. Each server needs one, since glibc asks on port 53. */
  addServerAddress(): string {
    const address = `10.0.0.${53 + this.#serverCount++}`
    this.#network.addOwnAddress(`${address}/16`)
    return address
  }

  /** Returns the command that runs its arguments on the callers' host, with one name server. */
  withNameServer(address: string): readonly string[] {
    const resolvConf = `${this.#folder}/resolv-${address}.conf`
    writeFileSync(resolvConf, `nameserver ${address}\n`)
    const script =
      'mount --bind "$1" /etc/resolv.conf && mount --bind "$2" /etc/nsswitch.conf && ' +
      'shift 2 && exec "$@"'
    const files = [resolvConf, `${this.#folder}/nsswitch.conf`]
    return [...this.onCallersHost, 'unshare', '--mount', 'sh', '-c', script, 'sh', ...files]
  }
}

/** `Network` hides /run, where the file of systemd-resolved is. A mount needs its target. */
function restoreLinkedResolvConf(): void {
  const path = execFileSync('readlink', ['-m', '/etc/resolv.conf'], { encoding: 'utf8' }).trim()
  if (!path.startsWith('/run/') || existsSync(path)) return
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, '')
}

/** Adds the firewall that `loseHost` needs. */
export function prepareHostLosses(): void {
  const rules = `table ip faults {
    set lost { type ipv4_addr; }
    chain in { type filter hook input priority 0; ip daddr @lost drop; }
  }`
  execFileSync('nft', [rules])
}

/** Drops all packets to an instance. It then sends none either, because it only ever responds. */
export async function loseHost(ip: string): Promise<void> {
  await run(['nft', `add element ip faults lost { ${ip} }`])
}

export async function restoreHost(ip: string): Promise<void> {
  await run(['nft', `delete element ip faults lost { ${ip} }`])
}
