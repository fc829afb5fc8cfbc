import { useMemo, useState } from 'preact/hooks'
import type { InstanceJson } from '../../../api/services.ts'
import { mayWriteServices } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { Button } from '../../components/button.tsx'
import { cliCommand } from '../../components/cli-command.ts'
import { Copyable } from '../../components/copyable.tsx'
import { ChangeFeed } from '../../components/change-feed.tsx'
import { feedTexts } from '../../components/feed-texts.ts'
import { Icon } from '../../components/icon.tsx'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { registerCommand } from '../../components/shell-words.ts'
import { totalInstances } from '../../components/instance-dots.tsx'
import { InstanceActions } from './actions.ts'
import { DnsLookupPanel } from './dns-lookup-panel.tsx'
import { useRefetchAtDeadline } from './drain-safety.ts'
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
import { SettingsPanel } from './settings-panel.tsx'
import type { InstancesTabProps } from './instance-params.ts'
import { previewShares, editsSince, weightForShare, type WeightDraft } from './weight-shares.ts'
import { serviceTexts } from './texts.tsx'
import { LookupExamples } from './lookup-examples.tsx'
import { affectsService, instanceRowKey } from './instance-params.ts'

const RECENT_CHANGES = 8
const NO_DRAFT: WeightDraft = new Map()

export function InstancesTab({ serviceId, service, refetch, put }: InstancesTabProps) {
  const texts = serviceTexts()
  const { serviceName, groupName, namespaceId } = serviceId
  const changes = useQuery('GET /changes', { ...serviceId, limit: 50 }, affectsService(serviceId))
  useRefetchAtDeadline(service.instances, refetch)
  return (
    <div class="columns with-side">
      <div class="stack">
        {service.isFailOpen && service.unhealthy > 0 && (
          <p class="note bad">
            <Icon name="bad" />
            <span>
              <b>{texts.failOpen}</b> {texts.failOpenDetail}
            </span>
          </p>
        )}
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
            <Instances {...{ serviceId, service, refetch, put }} />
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
        </Panel>
      </div>
    </div>
  )
}

function Instances({ serviceId, service, refetch, put }: InstancesTabProps) {
  const texts = serviceTexts()
  const [edited, setEdited] = useState<InstanceJson>()
  const [expanded, setExpanded] = useState<ReadonlySet<string>>(new Set())
  const isExpanded = (instance: InstanceJson): boolean => expanded.has(instanceRowKey(instance))
  const actions = useMemo(
    () => new InstanceActions(serviceId, service, refetch, put),
    [serviceId, service],
  )
  const { draft, setWeight, save, discard } = useWeightDraft(actions)
  const shareOf = useMemo(() => previewShares(service, draft), [service, draft])
  const { instances } = service
  const total = totalInstances(service)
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
              service={service}
              instance={instance}
              actions={actions}
              share={shareOf(instance)}
              weight={draft.get(instanceRowKey(instance)) ?? instance.weight}
              mayWrite={mayWriteServices.value}
              weightFor={(part) => weightForShare(service, draft, instance, part)}
              onWeightChange={(weight) => setWeight(instance, weight)}
              onSave={() => void save()}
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
      {total > instances.length && <p class="foot">{texts.onlyFirst(instances.length)}</p>}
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
      {draft.size > 0 && <UnsavedWeightsBar save={save} discard={discard} />}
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

/** Holds the weights that the user has edited but not saved. */
function useWeightDraft(actions: InstanceActions) {
  const [draft, setDraft] = useState(NO_DRAFT)
  // The weights at the start of each edit. An edited field hides any later change by somebody else.
  const [seen] = useState(() => new Map<string, number>())
  const setWeight = (instance: InstanceJson, weight: number | undefined): void => {
    const key = instanceRowKey(instance)
    if (!draft.has(key)) seen.set(key, instance.weight)
    const next = new Map(draft)
    if (weight === undefined || weight === instance.weight) next.delete(key)
    else next.set(key, weight)
    setDraft(next)
  }
  const save = async (): Promise<void> => {
    if (draft.size === 0 || !(await actions.saveWeights(draft, seen, () => seen.clear()))) return
    for (const [key, weight] of draft) seen.set(key, weight)
    setDraft((now) => editsSince(draft, now))
  }
  return { draft, setWeight, save, discard: () => setDraft(NO_DRAFT) }
}

function UnsavedWeightsBar({ save, discard }: { save: () => Promise<void>; discard: () => void }) {
  const texts = serviceTexts()
  return (
    <div class="foot">
      <span>{texts.preview}</span>
      <span class="actions end">
        <Button variant="small" text={texts.discard} onClick={discard} />
        <Button variant="small main" text={texts.saveWeights} onClick={save} />
      </span>
    </div>
  )
}
