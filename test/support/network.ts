import { execFileSync } from 'node:child_process'

/** The address of this process on a `Network`. */
const OWN_ADDRESS = '10.0.0.100'

/** Runs a command in namespaces of its own. Its processes, mounts and links end with it. */
export const UNSHARE: readonly string[] = 'unshare -n -m -p -f --kill-child --mount-proc'.split(' ')

/**
 * Restarts this program in namespaces of its own, with `env` added to its environment. Returns only
 * in the restarted program. Requires root.
 */
export function enterNamespaces(env: () => NodeJS.ProcessEnv = () => ({})): void {
  if (process.pid !== 1) {
    const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
    // `unshare` blocks SIGTERM while it waits, so signal the process group, as Ctrl-C does.
    process.execve?.('/usr/bin/unshare', [...UNSHARE, ...program], { ...process.env, ...env() })
  }
  // The first process of a namespace ignores the signals for which it has no handler.
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(130))
  sh('ip link set lo up')
}

/** Hosts in network namespaces, connected by a bridge. Call `enterNamespaces` first. */
export class Network {
  constructor() {
    if (process.pid !== 1) throw new Error('a network needs namespaces of its own')
    // `ip netns` keeps its names in /run.
    sh('mount -t tmpfs tmpfs /run')
    // By default a bridge takes its lowest port's address, and each change loses packets in flight.
    sh('ip link add br0 address 02:00:00:00:01:00 type bridge; ip link set br0 up')
    this.addOwnAddress(OWN_ADDRESS)
  }

  /** Lets this process and its children listen on `address`. */
  addOwnAddress(address: string): void {
    sh(`ip addr add ${address}/24 dev br0`)
  }

  /** Adds a host, and returns the command that runs its arguments on that host. */
  addHost(name: string, address: string): readonly string[] {
    sh(`ip netns add ${name}
      ip link add to-${name} type veth peer name eth0 netns ${name}
      ip link set to-${name} master br0 up
      ip -n ${name} addr add ${address}/24 dev eth0
      ip -n ${name} link set eth0 up
      ip -n ${name} link set lo up`)
    return ['nsenter', `--net=/run/netns/${name}`]
  }

  /** Replaces a host's firewall by one that drops the packets from and to the given networks. */
  drop(name: string, from: readonly string[], to: readonly string[]): void {
    // Dropping at egress is silent. In the output chain, the sender would get an error.
    const rules = `flush ruleset
      table netdev cuts {
        chain in { type filter hook ingress device eth0 priority 0; ${dropRules('saddr', from)} }
        chain out { type filter hook egress device eth0 priority 0; ${dropRules('daddr', to)} }
      }`
    execFileSync('nsenter', [`--net=/run/netns/${name}`, 'nft', rules])
  }
}

function dropRules(field: string, networks: readonly string[]): string {
  return networks.map((network) => `ip ${field} ${network} drop;`).join(' ')
}

export function sh(script: string): void {
  execFileSync('sh', ['-euc', script])
}
