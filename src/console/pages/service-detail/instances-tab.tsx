import { useMemo, useState } from 'preact/hooks'
import type { InstanceJson, ServiceResponse } from '../../../api/services.ts'
import type { ApiRequestError } from '../../api/client.ts'
import { mayWriteServices } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { shellTexts } from '../../foundation/texts.ts'
import { Button } from '../../components/button.tsx'
import { cliCommand } from '../../components/cli-command.ts'
import { Copyable } from '../../components/copyable.tsx'
import { ChangeFeed } from '../../components/change-feed.tsx'
import { userErrorMessage } from '../../components/error-toast.ts'
import { feedTexts } from '../../components/feed-texts.ts'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { riskTexts } from '../../components/risk-texts.ts'
import { registerCommand } from '../../components/shell-words.ts'
import { totalInstances } from '../../components/instance-dots.tsx'
import { linkTo } from '../../foundation/router.ts'
import { InstanceActions } from './actions.ts'
import { DnsLookupPanel } from './dns-lookup-panel.tsx'
import { InstanceTableRow } from './instance-row.tsx'
import { MetadataDialog, ServiceMetadata } from './metadata.tsx'
import { InstanceDetails } from './instance-details.tsx'
import { instanceOwners, OwnerWarning, SharedOwnerNote } from './owners.tsx'
import { PrimaryPanel } from './primary-panel.tsx'
import { CanaryNotes } from './canary-notes.tsx'
import {
  InvalidMetadataNotes,
  RoleSetupNote,
  RouteNote,
  SharedAddressNote,
  StatusNotes,
} from './routing-notes.tsx'
import { UnhealthyAnswersNote } from './unhealthy-answers-note.tsx'
import { SettingsPanel } from './settings-panel.tsx'
import type { ServiceTabProps } from './instance-params.ts'
import { editWeights, useSharePreview, type UnsavedWeights } from './use-weight-draft.ts'
import { weightForShare } from './weight-shares.ts'
import { serviceTexts } from './texts.tsx'
import { LookupExamples } from './lookup-examples.tsx'
import { affectsService, instanceRowKey } from './instance-params.ts'

const RECENT_CHANGES = 8

interface InstancesTabProps extends ServiceTabProps {
  /** Replaces the displayed service with the response to a write. */
  readonly put: (service: ServiceResponse) => void
  readonly weights: UnsavedWeights
}

export function InstancesTab(props: InstancesTabProps) {
  const { serviceId, service, refetch } = props
  const texts = serviceTexts()
  const { serviceName, groupName, namespaceId } = serviceId
  const changes = useQuery('GET /changes', { ...serviceId, limit: 50 }, affectsService(serviceId))
  return (
    <div class="columns with-side">
      <div class="stack">
        <UnhealthyAnswersNote service={service} />
        <StatusNotes service={service} />
        <PrimaryPanel {...{ serviceId, service, refetch }} />
        <InvalidMetadataNotes service={service} />
        <RoleSetupNote {...{ serviceId, service, refetch }} tab="" />
        <RouteNote service={service} />
        <SharedAddressNote service={service} />
        <CanaryNotes {...{ serviceId, service, refetch }} />
        <section class="panel">
          {service.instances.length === 0 ? (
            <div class="empty-page">
              <p>{texts.none}</p>
              <Copyable
                text={cliCommand(registerCommand(serviceName, groupName, namespaceId))}
                isShown
              />
            </div>
          ) : (
            <Instances {...props} />
          )}
        </section>
        <LookupExamples serviceId={serviceId} service={service} />
      </div>
      <div class="stack">
        <DnsLookupPanel service={service} />
        <SettingsPanel {...{ serviceId, service, refetch }} />
        <ServiceMetadata {...{ serviceId, service, refetch }} />
        <Panel title={feedTexts().recent}>
          <QueryResult query={changes}>
            {({ changes: list }) => <ChangeFeed changes={list} max={RECENT_CHANGES} />}
          </QueryResult>
          <p class="foot">
            {feedTexts().sinceStart}
            <a href={linkTo(['services', groupName, serviceName, 'changes'])}>{feedTexts().all}</a>
          </p>
        </Panel>
      </div>
    </div>
  )
}

function Instances({ serviceId, service, refetch, put, weights }: InstancesTabProps) {
  const texts = serviceTexts()
  const [edited, setEdited] = useState<InstanceJson>()
  const [expanded, setExpanded] = useState<ReadonlySet<string>>(new Set())
  const isExpanded = (instance: InstanceJson): boolean => expanded.has(instanceRowKey(instance))
  const actions = useMemo(
    () => new InstanceActions(serviceId, service, refetch, put),
    [serviceId, service],
  )
  const { instances } = service
  const { draft, invalidTexts, setWeight, ...editing } = editWeights(weights, actions, instances)
  const { shareOf, ...preview } = useSharePreview(serviceId, instances, draft)
  return (
    <>
      <SharedOwnerNote service={service} />
      <div class="scroll">
        <VirtualTable
          caption={texts.tabs['']}
          heads={tableHeads()}
          items={instances}
          keyOf={instanceRowKey}
          // Notes, details and wrapped tags make the height of a row unpredictable.
          isHigh={() => true}
          row={(instance) => (
            <InstanceTableRow
              {...{ service, instance, actions }}
              share={shareOf(instance)}
              weight={draft.get(instanceRowKey(instance)) ?? instance.weight}
              invalidText={invalidTexts.get(instanceRowKey(instance))}
              mayWrite={mayWriteServices.value}
              weightFor={(part) => weightForShare(instances, draft, shareOf, instance, part)}
              onWeightChange={(weight) => setWeight(instance, weight)}
              onSave={() => void editing.save()}
              onEdit={() => setEdited(instance)}
              details={
                isExpanded(instance) && <InstanceDetails {...{ serviceId, service, instance }} />
              }
              onToggle={() =>
                setExpanded(expanded.symmetricDifference(new Set([instanceRowKey(instance)])))
              }
            />
          )}
        />
      </div>
      {totalInstances(service) > instances.length && (
        <p class="foot">{texts.onlyFirst(instances.length)}</p>
      )}
      {edited !== undefined && (
        <MetadataDialog
          {...{ serviceId, refetch }}
          instance={edited}
          pairs={edited.metadata}
          owners={instanceOwners(edited)}
          onClose={() => setEdited(undefined)}
        />
      )}
      <OwnerWarning
        owners={instances.filter((row) => draft.has(instanceRowKey(row))).flatMap(instanceOwners)}
      />
      {(draft.size > 0 || editing.hasInvalid) && <UnsavedWeightsBar {...editing} {...preview} />}
    </>
  )
}

function tableHeads() {
  const { instance, state, weight, share, metadata, actions } = serviceTexts()
  return [
    instance,
    state,
    [weight, 'narrow'],
    [share, 'narrow'],
    [metadata, 'wide'],
    [actions, 'hidden'],
  ] as const
}

interface BarProps {
  readonly hasInvalid: boolean
  /** Why the server has not computed the preview, if it has not. */
  readonly refusal: ApiRequestError | undefined
  /** True while the shares do not reflect the edited weights yet. */
  readonly isPending: boolean
  readonly retry: () => void
  readonly save: () => Promise<void>
  readonly discard: () => void
}

function UnsavedWeightsBar({ hasInvalid, refusal, isPending, retry, save, discard }: BarProps) {
  const texts = serviceTexts()
  const obstacle = hasInvalid ? texts.correctWeights : undefined
  const failure = refusal && `${riskTexts().failed} ${userErrorMessage(refusal)}`
  return (
    <div class="foot">
      <span>{obstacle ?? failure ?? (isPending ? riskTexts().checking : texts.preview)}</span>
      <span class="actions end">
        {refusal && (
          <Button variant="small" text={shellTexts().retry} ignoresSecondClick onClick={retry} />
        )}
        <Button variant="small" text={texts.discard} onClick={discard} />
        <Button
          variant="small main"
          text={texts.saveWeights}
          disabledReason={obstacle}
          onClick={save}
        />
      </span>
    </div>
  )
}
