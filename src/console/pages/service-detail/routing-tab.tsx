import { useEffect, useRef, useState } from 'preact/hooks'
import type { InstanceJson } from '../../../api/services.ts'
import { STANDBY_KEY } from '../../../core/registry/instance.ts'
import { mayWriteServices } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { Button } from '../../components/button.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { confirmDialog } from '../../components/confirm-dialog.tsx'
import { toastOnError } from '../../components/error-toast.ts'
import { confirmAndReinstate } from './actions.ts'
import { adminTexts, detailTexts } from './admin-texts.ts'
import { CanaryNotes } from './canary-notes.tsx'
import { Property } from './instance-details.tsx'
import { formatInstanceEndpoint, type ServiceTabProps } from './instance-params.ts'
import { saveMetadata } from './metadata.tsx'
import { instanceOwners, OwnerMark, policyOwners, withOwnerWarning } from './owners.tsx'
import { RoutingDialog } from './routing-dialog.tsx'
import { PRIMARY_ROUTE, routesNacosClients, toRoutingForm } from './routing-form.ts'
import { InvalidMetadataNotes, RoleSetupNote } from './routing-notes.tsx'
import { routingTexts } from './routing-texts.ts'
import { ShareTable } from './share-table.tsx'
import { metadataTexts } from './texts.tsx'

const INSTANCES_MAX = 200

/** Shows and edits which instances DNS returns for each name of a service. */
export function RoutingTab(props: ServiceTabProps) {
  const { serviceId, service } = props
  const texts = routingTexts()
  const [dialog, setDialog] = useState<'canary' | 'all'>()
  const query = useQuery('GET /service/routing', { ...serviceId, limit: INSTANCES_MAX }, 'once')
  // The shares follow from the service, so reload them together.
  const loaded = useRef(service.instances)
  useEffect(() => {
    if (loaded.current !== service.instances) query.refetch()
    loaded.current = service.instances
  }, [service.instances])
  const hasSplit = toRoutingForm(service.metadata).split.length > 0
  const buttons = mayWriteServices.value && (
    <span class="actions">
      {!hasSplit && !service.usesRoles && (
        <Button variant="small" text={texts.startCanary} onClick={() => setDialog('canary')} />
      )}
      <Button variant="small" text={texts.edit} onClick={() => setDialog('all')} />
    </span>
  )
  return (
    <div class="stack">
      <InvalidMetadataNotes service={service} />
      <RoleSetupNote {...props} tab="routing" />
      <CanaryNotes {...props} />
      <Panel title={texts.rules} end={buttons}>
        <Rules {...props} />
        <p class="foot">
          {routesNacosClients(service.metadata) ? texts.dnsAndNacos : texts.dnsOnly}
        </p>
      </Panel>
      <Panel title={texts.shares}>
        <QueryResult query={query}>
          {(routing) => (
            <ShareTable
              service={service}
              routing={routing}
              standby={(instance) => <StandbyToggle {...props} instance={instance} />}
            />
          )}
        </QueryResult>
        <p class="foot">{texts.standbyHint}</p>
      </Panel>
      {dialog !== undefined && (
        <RoutingDialog
          {...props}
          isCanary={dialog === 'canary'}
          onClose={() => setDialog(undefined)}
        />
      )}
    </div>
  )
}

function Rules({ serviceId, service, refetch }: ServiceTabProps) {
  const texts = routingTexts()
  const { route, split, names, failOpen, minHealthy } = toRoutingForm(service.metadata)
  const mark = (name: string) => <OwnerMark owners={policyOwners(service, (key) => key === name)} />
  const { none } = adminTexts()
  return (
    <dl class="properties inset">
      <Property name={texts.route}>
        {route === '' ? texts.routes.all : route === PRIMARY_ROUTE && texts.routes.primary}{' '}
        {route !== '' && <code>{route}</code>} {mark('route')}
      </Property>
      <Property name={texts.split}>
        {split.length === 0 ? (
          none
        ) : (
          <code>{split.map((part) => `${part.join(' → ')}%`).join(', ')}</code>
        )}{' '}
        {mark('split')}
      </Property>
      <Property name={texts.names}>
        {names.length === 0 && none}
        {names.map(([label, steps]) => (
          <div key={label}>
            <code>
              {label} → {steps}
            </code>{' '}
            {mark(`names.${label}`)}
          </div>
        ))}
      </Property>
      <Property name={texts.failOpen}>
        {service.route?.isByRole === true
          ? texts.failOpenValues.false
          : texts.failOpenValues[failOpen === 'true' || failOpen === 'false' ? failOpen : '']}{' '}
        {mark('fail_open')}
      </Property>
      <Property name={texts.minHealthy}>
        {minHealthy === '' ? none : minHealthy} {mark('min_healthy')}
      </Property>
      {service.superseded.length > 0 && (
        <Property name={texts.superseded}>
          {service.superseded.map((address) => (
            <div key={address}>
              <code>{address}</code>{' '}
              {mayWriteServices.value && (
                <Button
                  variant="small"
                  text={detailTexts().reinstate}
                  onClick={() => confirmAndReinstate(serviceId, address).then(refetch)}
                />
              )}
            </div>
          ))}
        </Property>
      )}
    </dl>
  )
}

function StandbyToggle(props: ServiceTabProps & { instance: InstanceJson }) {
  const { instance } = props
  const address = formatInstanceEndpoint(instance)
  const { [STANDBY_KEY]: flag, ...others } = instance.metadata
  const isStandby = flag === 'true'
  const toggle = async (): Promise<void> => {
    const owners = instanceOwners(instance)
    const warning = { title: address, text: withOwnerWarning('', owners) }
    const confirmText = metadataTexts().save
    if (owners.length > 0 && !(await confirmDialog({ ...warning, confirmText }))) return
    const to = isStandby ? others : { ...others, [STANDBY_KEY]: 'true' }
    const message = detailTexts()[isStandby ? 'madeRegular' : 'madeStandby'](address)
    await toastOnError(saveMetadata(props, { from: instance.metadata, to }, message))
  }
  return (
    <input
      type="checkbox"
      aria-label={routingTexts().standbyOf(address)}
      checked={isStandby}
      disabled={!mayWriteServices.value}
      onClick={(event) => {
        // The box changes only once the server has stored the change.
        event.preventDefault()
        void toggle()
      }}
    />
  )
}
