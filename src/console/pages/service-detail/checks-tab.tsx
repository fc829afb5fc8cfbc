import { useState } from 'preact/hooks'
import type { ServiceChecksResponse } from '../../../api/services.ts'
import { mayWriteServices } from '../../api/me.ts'
import { usePolling } from '../../api/use-polling.ts'
import { useQuery } from '../../api/use-query.ts'
import { Button } from '../../components/button.tsx'
import { Copyable } from '../../components/copyable.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { StateLabel } from '../../components/state.tsx'
import { DataTable } from '../../components/table.tsx'
import { toastOnError } from '../../components/error-toast.ts'
import { toast } from '../../foundation/toast.tsx'
import { CheckDialog, checkOwners, type ScopedCheck } from './check-dialog.tsx'
import { fieldsOf, isFlag, toCheckForm } from './check-form.ts'
import { CheckResults } from './check-results.tsx'
import { checkTexts } from './check-texts.ts'
import { InstanceTags, Property } from './instance-details.tsx'
import { affectsService, formatInstanceEndpoint, type ServiceTabProps } from './instance-params.ts'
import { OwnerMark, withOwnerWarning } from './owners.tsx'
import { RoleSetupNote } from './routing-notes.tsx'
import { PasswordWarning } from './password-warning.tsx'
import { serviceTexts, tabTexts } from './texts.tsx'
import { sendCheck } from './send-check.ts'
import { usesClusters } from '../../components/used-concepts.ts'

/** The maximum number of instances whose results are listed. Unhealthy instances come first. */
const INSTANCES_MAX = 50
const POLL_MS = 3_000
const NEW_CLUSTER_CHECK: ScopedCheck = { cluster: '', check: null, hasPassword: false }

/** Shows and edits a service's health checks, and lists their latest results. */
export function ChecksTab({ serviceId, service, refetch: refetchService }: ServiceTabProps) {
  const texts = checkTexts()
  const query = useQuery(
    'GET /service/checks',
    { ...serviceId, limit: INSTANCES_MAX },
    affectsService(serviceId),
  )
  // Poll, because a check with an unchanged result emits no event.
  usePolling(query.refetch, POLL_MS)
  const [edited, setEdited] = useState<ScopedCheck>()
  const refetch = (): void => {
    query.refetch()
    refetchService()
  }
  const props = { serviceId, service, refetch }
  return (
    <QueryResult query={query}>
      {(checks) => (
        <div class="stack">
          <RoleSetupNote {...props} tab="checks" />
          {[{ ...checks, cluster: undefined }, ...checks.clusters].map((stored) => (
            <CheckPanel key={stored.cluster ?? ''} {...props} stored={stored} onEdit={setEdited} />
          ))}
          {!checks.isCurrent && <p class="note warn">{texts.isStale(checks.owner ?? '')}</p>}
          <Results service={service} checks={checks} />
          {edited !== undefined && (
            <CheckDialog
              {...props}
              stored={edited}
              taken={checks.clusters.map(({ cluster }) => cluster)}
              onClose={() => setEdited(undefined)}
            />
          )}
        </div>
      )}
    </QueryResult>
  )
}

interface PanelProps extends ServiceTabProps {
  readonly stored: ScopedCheck
  readonly onEdit: (check: ScopedCheck) => void
}

function CheckPanel({ serviceId, service, refetch, stored, onEdit }: PanelProps) {
  const texts = checkTexts()
  const { cluster, check, hasPassword } = stored
  const form = { ...toCheckForm(check), password: hasPassword ? texts.stored : '' }
  const owners = checkOwners(service, cluster)
  const reset = async (): Promise<void> => {
    const text = withOwnerWarning(texts.resetText(cluster !== undefined), owners)
    const question = { title: texts.resetTitle, text, confirmText: texts.reset }
    const request = sendCheck({ ...serviceId, clusterName: cluster }, null, question)
    if (await toastOnError(request)) toast(texts.wasReset)
    refetch()
  }
  const buttons = mayWriteServices.value && (
    <span class="actions">
      {check !== null && <Button variant="small" text={texts.reset} onClick={reset} />}
      <Button
        variant="small"
        text={texts.edit}
        label={cluster === undefined ? texts.edit : texts.editOf(cluster)}
        onClick={() => onEdit(stored)}
      />
    </span>
  )
  return (
    <Panel title={cluster === undefined ? texts.title : texts.titleOf(cluster)} end={buttons}>
      <dl class="properties inset">
        <Property name={texts.type}>
          {check === null ? texts.isDefault : (texts.types[form.type] ?? form.type)}{' '}
          <OwnerMark owners={owners} />
        </Property>
        {fieldsOf(form.type).map((name) => {
          const text = name === 'ca' && form.ca ? texts.stored : form[name]
          const flag = text === 'true' || text === 'false' ? texts.flags[text] : undefined
          return (
            <Property key={name} name={texts.options[name]}>
              {text ? (isFlag(name) ? flag : text) : undefined}
            </Property>
          )
        })}
      </dl>
      <PasswordWarning check={check} hasPassword={stored.hasPassword} />
      {cluster === undefined && (
        <div class="foot">
          <span>{texts.appliesTo}</span>
          {mayWriteServices.value && usesClusters(service.instances) && (
            <Button
              variant="small plain end"
              text={texts.addCluster}
              onClick={() => onEdit(NEW_CLUSTER_CHECK)}
            />
          )}
        </div>
      )}
    </Panel>
  )
}

type Row = ServiceChecksResponse['instances'][number]

function keyOf(instance: Pick<Row, 'ip' | 'port' | 'cluster'>): string {
  return `${formatInstanceEndpoint(instance)}/${instance.cluster}`
}

function Results(props: Pick<ServiceTabProps, 'service'> & { checks: ServiceChecksResponse }) {
  const { service, checks } = props
  const texts = tabTexts()
  const { instance: head, state, onlyFirst } = serviceTexts()
  if (checks.total === 0) {
    return (
      <section class="panel">
        <p class="empty-page">{texts.nothingToCheck}</p>
      </section>
    )
  }
  const instances = new Map(service.instances.map((instance) => [keyOf(instance), instance]))
  return (
    <section class="panel">
      <div class="scroll">
        <DataTable heads={[head, [state, 'narrow'], [texts.checkType, 'narrow'], texts.results]}>
          {checks.instances.map((row, i) => {
            const instance = instances.get(keyOf(row))
            const { checker, results } = row.checks
            const unchecked = instance?.isEphemeral ? texts.heartbeats : texts.notChecked
            return (
              <tr key={i}>
                <td>
                  <Copyable text={formatInstanceEndpoint(row)} />
                  {instance && <InstanceTags service={service} instance={instance} />}
                </td>
                <td class="narrow">{instance && <StateLabel instance={instance} />}</td>
                <td class="narrow quiet">{checker === 'NONE' ? '–' : checker}</td>
                <td>{checker === 'NONE' ? unchecked : <CheckResults results={results} />}</td>
              </tr>
            )
          })}
        </DataTable>
      </div>
      {checks.total > INSTANCES_MAX && <p class="foot">{onlyFirst(INSTANCES_MAX)}</p>}
    </section>
  )
}
