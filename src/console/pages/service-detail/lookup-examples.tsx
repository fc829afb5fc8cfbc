import { useState } from 'preact/hooks'
import type { ServiceResponse } from '../../../api/services.ts'
import { me } from '../../api/me.ts'
import { copyToClipboard } from '../../foundation/toast.tsx'
import { digCommand } from '../../components/cli-command.ts'
import { SegmentedControl } from '../../components/select.tsx'
import { chooseServerAddress } from '../../components/server-address.ts'
import { Icon } from '../../components/icon.tsx'
import { sideTexts } from './texts.tsx'
import type { ServiceIdParams } from './instance-params.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { PUBLIC_NAMESPACE_ID } from '../../foundation/namespace-id.ts'

const TOOLS = ['dig', 'curl', 'Spring', 'proxy'] as const
type Tool = (typeof TOOLS)[number]
const PROXIES = ['nginx ≥ 1.27.3', 'nginx < 1.27.3', 'HAProxy', 'Caddy'] as const
type ProxyKind = (typeof PROXIES)[number]
/** HAProxy uses only as many instances as its `server-template` has room for. */
const HAPROXY_SLOTS_MIN = 10

/** Shows copyable examples of how to reach the service, using this server's address. */
export function LookupExamples({
  serviceId,
  service,
}: {
  serviceId: ServiceIdParams
  service: ServiceResponse
}) {
  const texts = sideTexts()
  const [tool, setTool] = useState<Tool>('dig')
  const [proxy, setProxy] = useState<ProxyKind>(PROXIES[0])
  const text =
    tool === 'proxy' ? proxyExample(proxy, service) : exampleFor(tool, serviceId, service)
  return (
    <section class="panel">
      <header>
        <h2>{texts.use}</h2>
        <SegmentedControl
          label={texts.tool}
          variant="end"
          all={TOOLS}
          value={tool}
          onSelect={setTool}
          textOf={(option) => (option === 'proxy' ? texts.proxy : option)}
        />
      </header>
      {tool === 'proxy' && (
        <div class="foot">
          <SegmentedControl label={texts.proxy} all={PROXIES} value={proxy} onSelect={setProxy} />
        </div>
      )}
      <div class="sample">
        <pre class="screen" tabIndex={0}>
          {text.split('\n').map((line) => {
            const at = line.search(/(?:^| +)# /)
            return at === -1 ? (
              `${line}\n`
            ) : (
              <>
                {line.slice(0, at)}
                <i>{line.slice(at)}</i>
                {'\n'}
              </>
            )
          })}
        </pre>
        <button
          type="button"
          class="icon"
          aria-label={texts.copy}
          onClick={() => copyToClipboard(text)}
        >
          <Icon name="copy" />
        </button>
      </div>
    </section>
  )
}

function exampleFor(
  tool: Exclude<Tool, 'proxy'>,
  { groupName, serviceName, namespaceId }: ServiceIdParams,
  service: ServiceResponse,
): string {
  const texts = sideTexts()
  const { dns } = service
  const server = chooseServerAddress(me.value?.server ?? '', location)
  if (tool === 'dig') {
    const lines = [
      [digCommand(dns), texts.byWeight],
      [digCommand(`_all.${dns}`), texts.allHealthy],
      [digCommand(dns, 'SRV'), texts.withPorts],
    ] as const
    const width = Math.max(...lines.map(([command]) => command.length)) + 4
    return lines.map(([command, note]) => `${command.padEnd(width)}# ${note}`).join('\n')
  }
  if (tool === 'curl')
    return `# ${texts.needsResolver}\ncurl http://${dns}:${instancePortOf(service)}/`
  return [
    '# application.properties',
    `spring.application.name=${serviceName}`,
    `spring.cloud.nacos.server-addr=${server}`,
    ...(groupName === 'DEFAULT_GROUP' ? [] : [`spring.cloud.nacos.discovery.group=${groupName}`]),
    ...(namespaceId === PUBLIC_NAMESPACE_ID
      ? []
      : [`spring.cloud.nacos.discovery.namespace=${namespaceId}`]),
  ].join('\n')
}

function instancePortOf({ instances }: ServiceResponse): number {
  return instances[0]?.port ?? 8080
}

function proxyExample(proxy: ProxyKind, service: ServiceResponse): string {
  const texts = sideTexts()
  const { dns } = service
  const { address = '127.0.0.1', port = 53 } = me.value?.dns ?? {}
  if (proxy === 'HAProxy') {
    const backend = dns.replaceAll('.', '-')
    const slots = Math.max(HAPROXY_SLOTS_MIN, 2 * service.instances.length)
    return `resolvers cairn
    nameserver cairn tcp@${formatAddress(address, port)}
    accepted_payload_size 65535
    timeout resolve 1s
    hold timeout 1d
backend ${backend}
    balance roundrobin
    server-template ${backend} ${slots} _http._tcp.${dns} resolvers cairn init-addr none check`
  }
  if (proxy === 'Caddy') {
    return `# ${texts.lookupPerRequest}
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
  // nginx rejects an IPv6 address without brackets.
  const at = port === 53 && !address.includes(':') ? address : formatAddress(address, port)
  const families = service.instances.some(({ ip }) => ip.includes(':')) ? '' : ' ipv6=off'
  if (proxy === 'nginx ≥ 1.27.3') {
    const upstream = dns.replaceAll('.', '-')
    return `resolver ${at}${families} valid=1s;
upstream ${upstream} {
    zone ${upstream} 256k;
    server ${dns} service=http resolve;
}
server {
    listen 8080;
    location / {
        proxy_pass http://${upstream};
        proxy_set_header Host $host;
    }
}`
  }
  return `resolver ${at}${families};
location / {
    # ${texts.ignoresSplits}
    set $service _all.${dns};
    proxy_pass http://$service:${instancePortOf(service)};
    proxy_set_header Host $host;
}`
}
