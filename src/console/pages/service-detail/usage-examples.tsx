import { useState } from 'preact/hooks'
import type { ServiceResponse } from '../../../api/services.ts'
import { isPublic, me } from '../../api/me.ts'
import { copyToClipboard } from '../../shell/toast.tsx'
import { digCommand } from '../../components/cli-command.ts'
import { SegmentedControl } from '../../components/select.tsx'
import { Icon } from '../../components/icon.tsx'
import { sideTexts } from './texts.tsx'
import type { ServiceIdParams } from './instance-params.ts'
import { formatAddress } from '../../../kernel/address.ts'

const TOOLS = ['dig', 'curl', 'Spring', 'nginx'] as const
type Tool = (typeof TOOLS)[number]

/** Shows copyable examples of how to reach the service, using this server's address. */
export function UsageExamples({
  serviceId,
  service,
}: {
  serviceId: ServiceIdParams
  service: ServiceResponse
}) {
  const texts = sideTexts()
  const [tool, setTool] = useState<Tool>('dig')
  const text = exampleFor(tool, serviceId, service)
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
        />
      </header>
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
  tool: Tool,
  { groupName, serviceName, namespaceId }: ServiceIdParams,
  service: ServiceResponse,
): string {
  const texts = sideTexts()
  const { dns } = service
  const { address = '127.0.0.1', port = 53 } = me.value?.dns ?? {}
  const server = me.value?.server ?? ''
  const instancePort = service.instances[0]?.port ?? 8080
  if (tool === 'dig') {
    const lines = [
      [digCommand(dns), texts.byWeight],
      [digCommand(`_all.${dns}`), texts.allHealthy],
      [digCommand(dns, 'SRV'), texts.withPorts],
    ] as const
    const width = Math.max(...lines.map(([command]) => command.length)) + 4
    return lines.map(([command, note]) => `${command.padEnd(width)}# ${note}`).join('\n')
  }
  if (tool === 'curl') return `# ${texts.needsResolver}\ncurl http://${dns}:${instancePort}/`
  if (tool === 'Spring') {
    return [
      '# application.properties',
      `spring.application.name=${serviceName}`,
      `spring.cloud.nacos.server-addr=${server}`,
      ...(groupName === 'DEFAULT_GROUP' ? [] : [`spring.cloud.nacos.discovery.group=${groupName}`]),
      ...(isPublic(namespaceId) ? [] : [`spring.cloud.nacos.discovery.namespace=${namespaceId}`]),
    ].join('\n')
  }
  // nginx rejects an IPv6 address without brackets.
  const at = port === 53 && !address.includes(':') ? address : formatAddress(address, port)
  return `resolver ${at} ipv6=off;
location / {
    # ${texts.ignoresSplits}
    set $service _all.${dns};
    proxy_pass http://$service:${instancePort};
    proxy_set_header Host $host;
}`
}
