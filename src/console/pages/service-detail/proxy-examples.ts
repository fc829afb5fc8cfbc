// The recipes of docs/dns/load-balancers.md, filled in for one service. Real proxies run the
// manual's recipes in tests, and proxy-examples.test.ts keeps these equal to them.
import { formatAddress } from '../../../kernel/address.ts'

export const PROXIES = ['nginx ≥ 1.27.3', 'nginx < 1.27.3', 'HAProxy', 'Caddy'] as const
export type ProxyKind = (typeof PROXIES)[number]

/** HAProxy uses only as many instances as its `server-template` has room for. */
const HAPROXY_SLOTS_MIN = 10

interface ProxiedService {
  /** The service's DNS name. */
  readonly dns: string
  readonly instances: readonly { readonly ip: string; readonly port: number }[]
}

interface DnsServer {
  readonly address: string
  readonly port: number
}

/** The comments in the examples, in the user's language. */
interface ExampleComments {
  readonly lookupPerRequest: string
  readonly ignoresSplits: string
}

/** Returns the configuration with which a proxy finds the service's instances at `server`. */
export function proxyExample(
  proxy: ProxyKind,
  service: ProxiedService,
  server: DnsServer,
  comments: ExampleComments,
): string {
  if (proxy === 'HAProxy') return haproxyExample(service, server)
  if (proxy === 'Caddy') return caddyExample(service, server, comments)
  if (proxy === 'nginx ≥ 1.27.3') return nginxExample(service, server)
  return olderNginxExample(service, server, comments)
}

export function instancePortOf({ instances }: ProxiedService): number {
  return instances[0]?.port ?? 8080
}

function haproxyExample({ dns, instances }: ProxiedService, { address, port }: DnsServer): string {
  const backend = dns.replaceAll('.', '-')
  const slots = Math.max(HAPROXY_SLOTS_MIN, 2 * instances.length)
  const options = 'resolvers cairn init-addr none check resolve-opts allow-dup-ip'
  return `resolvers cairn
    nameserver cairn tcp@${formatAddress(address, port)}
    accepted_payload_size 65535
    timeout resolve 1s
    hold timeout 1d
    hold obsolete 2500ms
backend ${backend}
    balance roundrobin
    server-template ${backend} ${slots} _http._tcp.${dns} ${options}`
}

function caddyExample(
  { dns }: ProxiedService,
  { address, port }: DnsServer,
  comments: ExampleComments,
): string {
  return `# ${comments.lookupPerRequest}
reverse_proxy {
    dynamic srv _http._tcp.${dns} {
        resolvers ${formatAddress(address, port)}
        refresh 1ms
    }
    lb_policy first
    transport http {
        resolvers ${formatAddress(address, port)}
    }
}`
}

function nginxExample(service: ProxiedService, server: DnsServer): string {
  const upstream = service.dns.replaceAll('.', '-')
  return `${nginxResolver(service, server)} valid=1s;
upstream ${upstream} {
    zone ${upstream} 4m;
    server ${service.dns} service=http resolve;
}
server {
    listen 8080;
    location / {
        proxy_pass http://${upstream};
        proxy_set_header Host $host;
    }
}`
}

function olderNginxExample(
  service: ProxiedService,
  server: DnsServer,
  comments: ExampleComments,
): string {
  return `${nginxResolver(service, server)};
location / {
    # ${comments.ignoresSplits}
    set $service _all.${service.dns};
    proxy_pass http://$service:${instancePortOf(service)};
    proxy_set_header Host $host;
}`
}

/** Returns nginx's directive `resolver`, without the semicolon. */
function nginxResolver({ instances }: ProxiedService, { address, port }: DnsServer): string {
  // nginx rejects an IPv6 address without brackets.
  const server = port === 53 && !address.includes(':') ? address : formatAddress(address, port)
  const families = instances.some(({ ip }) => ip.includes(':')) ? '' : ' ipv6=off'
  return `resolver ${server}${families}`
}
