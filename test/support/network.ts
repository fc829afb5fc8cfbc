import { execFileSync } from 'node:child_process'
import { isIPv6 } from 'node:net'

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

/** The addresses whose packets a host drops or rejects. `all` includes ARP. */
export interface Firewall {
  readonly dropFrom: readonly string[]
  readonly dropTo: readonly string[]
  /** Packets to these addresses get the ICMP error "port unreachable". */
  readonly reject: readonly string[]
  /** TCP segments to these addresses get a reset. */
  readonly reset: readonly string[]
  /** Packets to and from these addresses vanish if they exceed 1,400 bytes. */
  readonly dropLarge?: readonly string[]
  /** A fifth of the packets to and from these addresses vanish. */
  readonly dropSome?: readonly string[]
  /** TCP segments to these ports vanish, also on the host itself. */
  readonly dropPorts?: readonly string[]
}

/** Hosts in network namespaces, connected by a bridge. Call `enterNamespaces` first. */
export class Network {
  /** This process connects from `ownAddress`. */
  constructor(ownAddress: string = '10.0.0.100') {
    if (process.pid !== 1) throw new Error('a network needs namespaces of its own')
    // `ip netns` keeps its names in /run.
    sh('mount -t tmpfs tmpfs /run')
    // By default a bridge takes its lowest port's address, and each change loses packets in flight.
    sh('ip link add br0 address 02:00:00:00:01:00 type bridge mcast_snooping 0; ip link set br0 up')
    sh(`ip addr add ${withPrefix(ownAddress)} dev br0`)
  }

  /** Lets this process and its children listen on `address`. */
  addOwnAddress(address: string): void {
    // A deprecated IPv6 address is not chosen as a source.
    sh(`ip addr add ${withPrefix(address)} dev br0 preferred_lft 0`)
  }

  /** Adds a host, and returns the command that runs its arguments on that host. */
  addHost(name: string, address: string): readonly string[] {
    sh(`ip netns add ${name}
      ip link add to-${name} type veth peer name eth0 netns ${name}
      ip link set to-${name} master br0 up
      ip -n ${name} addr add ${withPrefix(address)} dev eth0
      ip -n ${name} link set eth0 up
      ip -n ${name} link set lo up`)
    return ['nsenter', `--net=/run/netns/${name}`]
  }

  setFirewall(name: string, firewall: Firewall): void {
    const {
      dropFrom,
      dropTo,
      reject,
      reset,
      dropLarge = [],
      dropSome = [],
      dropPorts = [],
    } = firewall
    const formatDrops = (field: string, addresses: readonly string[]): string =>
      formatRules(field, addresses, 'drop') +
      formatRules(field, dropLarge, 'meta length > 1400 drop') +
      formatRules(field, dropSome, 'numgen random mod 5 == 0 drop')
    // Dropping at egress is silent. In the output chain, the sender would get an error.
    const rules = `flush ruleset
      table netdev cuts {
        chain in {
          type filter hook ingress device eth0 priority 0; ${formatDrops('saddr', dropFrom)}
        }
        chain out {
          type filter hook egress device eth0 priority 0; ${formatDrops('daddr', dropTo)}
        }
      }
      table inet rejections {
        chain out {
          type filter hook output priority 0
          ${formatRules('daddr', reject, 'meta l4proto { tcp, udp } reject')}
          ${formatRules('daddr', reset, 'reject with tcp reset')}
          ${dropPorts.map((port) => `tcp dport ${port} drop`).join(';')}
        }
      }`
    execFileSync('nsenter', [`--net=/run/netns/${name}`, 'nft', rules])
  }

  /** Replaces the routes that an earlier call has given a host, such as `blackhole 10.0.0.7`. */
  setRoutes(name: string, routes: readonly string[]): void {
    const flushes = ['-4', '-6'].map((family) => `ip ${family} -n ${name} route flush proto static`)
    const additions = routes.map((route) => `ip -n ${name} route replace ${route} proto static`)
    sh([...flushes, ...additions].join('\n'))
  }

  /** Reserves or frees all local ports that a host can choose for a socket. */
  reservePorts(name: string, isReserved: boolean): void {
    const file = '/proc/sys/net/ipv4/ip_local_reserved_ports'
    sh(`echo ${isReserved ? '1024-65535' : ''} | nsenter --net=/run/netns/${name} tee ${file}`)
  }
}

function formatRules(field: string, addresses: readonly string[], action: string): string {
  if (addresses.includes('all')) return `${action};`
  const rules = addresses.map(
    (each) => `${isIPv6(each) ? 'ip6' : 'ip'} ${field} ${each} ${action};`,
  )
  return rules.join(' ')
}

/** Adds the usual prefix length, unless the address has one. */
function withPrefix(address: string): string {
  if (address.includes('/')) return address
  return isIPv6(address) ? `${address}/64 nodad` : `${address}/24`
}

/** Returns a host as it stands before a port. */
export function withBrackets(host: string): string {
  return isIPv6(host) ? `[${host}]` : host
}

export function sh(script: string): void {
  execFileSync('sh', ['-euc', script])
}
