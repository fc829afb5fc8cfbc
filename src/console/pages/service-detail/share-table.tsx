import type { ComponentChildren } from 'preact'
import type { InstanceJson, RoutingResponse, ServiceResponse } from '../../../api/services.ts'
import { Copyable } from '../../components/copyable.tsx'
import { DataTable } from '../../components/table.tsx'
import { answerReasonTexts } from '../dns/reason-texts.ts'
import { InstanceTags } from './instance-details.tsx'
import { formatInstanceEndpoint, instanceRowKey } from './instance-params.ts'
import { routingTexts } from './routing-texts.ts'
import { serviceTexts } from './texts.tsx'
import { shownStateOf, stateTexts } from '../../components/state.tsx'

interface Props {
  readonly service: ServiceResponse
  readonly routing: RoutingResponse
  /** Renders the standby control of an instance. Absent in the preview of unsaved rules. */
  readonly standby?: (instance: InstanceJson) => ComponentChildren
}

/** Lists each instance's share of every DNS name of a service. */
export function ShareTable({ service, routing, standby }: Props) {
  const texts = routingTexts()
  const { instance: head, shareOf } = serviceTexts()
  const { names, instances, total } = routing
  if (total === 0) return <p class="inset quiet">{texts.noInstances}</p>
  const byKey = new Map(service.instances.map((instance) => [instanceRowKey(instance), instance]))
  const keys = selectorKeys(routing)
  return (
    <>
      {warningsOf(routing).map((text) => (
        <p key={text} class="note warn">
          {text}
        </p>
      ))}
      <DataTable
        variant="share-table"
        heads={[head, texts.shares, ...(standby ? [texts.standby] : [])]}
      >
        {instances.map((row) => {
          const instance = byKey.get(instanceRowKey(row))
          const shares = names
            .map(({ name }, i) => ({ name, share: row.shares[i] ?? 0 }))
            .filter(({ share }) => share > 0)
          return (
            <tr key={instanceRowKey(row)}>
              <td>
                <Copyable text={formatInstanceEndpoint(row)} />
                {instance && <InstanceTags service={service} instance={instance} />}
                {instance && <SelectedMetadata keys={keys} metadata={instance.metadata} />}
              </td>
              <td>
                {shares.map(({ name, share }) => (
                  <div key={name} title={name}>
                    <b>{shareOf(share)}</b> {names.length > 1 && <span class="quiet">{name}</span>}
                  </div>
                ))}
                {shares.length === 0 && (
                  <span class="faint">{instance && standby ? whyOmitted(instance) : '–'}</span>
                )}
              </td>
              {standby && <td>{instance && standby(instance)}</td>}
            </tr>
          )
        })}
      </DataTable>
      {total > instances.length && <p class="foot">{texts.onlyFirst(instances.length)}</p>}
    </>
  )
}

function whyOmitted(instance: InstanceJson): string {
  const { state, excluded } = instance
  if (state !== 'well') return stateTexts()[shownStateOf(instance)]
  return excluded === undefined ? '–' : answerReasonTexts()[excluded]
}

/** Shows the metadata that the rules refer to, so that each share can be traced to its rule. */
function SelectedMetadata(props: Pick<InstanceJson, 'metadata'> & { keys: ReadonlySet<string> }) {
  const pairs = Object.entries(props.metadata).filter(([key]) => props.keys.has(key))
  return (
    <span class="tag-list">
      {pairs.map(([key, value]) => (
        <span key={key} class="tag long">
          {key}={value}
        </span>
      ))}
    </span>
  )
}

function selectorKeys({ names }: RoutingResponse): ReadonlySet<string> {
  const selectors = names.flatMap(({ route }) => [
    ...(route?.steps ?? []),
    ...(route?.split ?? []).map(({ selector = '' }) => selector),
  ])
  const pairs = selectors.flatMap((selector) => selector.split(','))
  return new Set(['version', ...pairs.map((pair) => pair.split('=')[0] ?? '')])
}

function warningsOf({ names }: RoutingResponse): readonly string[] {
  const texts = routingTexts()
  return names.flatMap(({ name, route, returned, lacksRoles }) => {
    if (lacksRoles) return [texts.rolesUnknown(name)]
    if (returned === 0) return [texts.returnsNothing(name)]
    return (route?.split ?? []).flatMap(({ selector, percent, current }) =>
      selector !== undefined && percent > 0 && current === 0 ? [texts.idlePart(selector)] : [],
    )
  })
}
