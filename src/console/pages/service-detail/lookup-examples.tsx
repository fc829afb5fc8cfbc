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
import { instancePortOf, PROXIES, proxyExample, type ProxyKind } from './proxy-examples.ts'
import { PUBLIC_NAMESPACE_ID } from '../../foundation/namespace-id.ts'

const TOOLS = ['dig', 'curl', 'Spring', 'proxy'] as const
type Tool = (typeof TOOLS)[number]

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
  const { address = '127.0.0.1', port = 53 } = me.value?.dns ?? {}
  const text =
    tool === 'proxy'
      ? proxyExample(proxy, service, { address, port }, texts)
      : exampleFor(tool, serviceId, service)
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
