import { useEffect, useMemo, useState } from 'preact/hooks'
import type { ChangesResponse } from '../../../api/history.ts'
import type { InstanceJson, ServiceResponse } from '../../../api/services.ts'
import { serverNow } from '../../api/client.ts'
import { mayWriteServices } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { isPhone } from '../../shell/is-mobile.ts'
import { Button } from '../../components/button.tsx'
import { cliCommand } from '../../components/cli-command.ts'
import { Copyable } from '../../components/copyable.tsx'
import { ChangeFeed } from '../../components/change-feed.tsx'
import { feedTexts } from '../../components/feed-texts.ts'
import { Icon } from '../../components/icon.tsx'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { totalInstances } from '../../components/instance-dots.tsx'
import { InstanceActions } from './actions.ts'
import { DnsLookupPanel } from './dns-lookup-panel.tsx'
import { isClearOfCaches } from './drain-safety.ts'
import { InstanceTableRow } from './instance-row.tsx'
import { MetadataDialog, ServiceMetadata } from './metadata.tsx'
import { RoutingNotes } from './routing-notes.tsx'
import { confirmAndDeleteService } from './delete-service.ts'
import type { InstancesTabProps } from './instance-params.ts'
import { previewShares, editsSince, weightForShare, type WeightDraft } from './weight-shares.ts'
import { serviceTexts } from './texts.tsx'
import { UsageExamples } from './usage-examples.tsx'
import { affectsService, instanceRowKey } from './instance-params.ts'

const RECENT_CHANGES = 8
const NO_DRAFT: WeightDraft = new Map()
/**
 * Extra delay before reloading the service when a drain reaches its next stage, so that the server
 * has recorded the new state.
 */
const REFETCH_MARGIN_MS = 500

export function InstancesTab({ serviceId, service, refetch, put }: InstancesTabProps) {
  const texts = serviceTexts()
  const { serviceName, groupName } = serviceId
  const changes = useQuery<ChangesResponse>(
    'cairn/v1/changes',
    { ...serviceId, limit: 50 },
    affectsService(serviceId),
  )
  useRefetchAtDeadline(service, refetch)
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
        <RoutingNotes service={service} />
        <section class="panel">
          {service.instances.length === 0 ? (
            <div class="empty-page">
              <p>{texts.none}</p>
              <Copyable
                text={cliCommand(
                  `cairn register ${serviceName} 10.0.0.7:8080${groupFlag(groupName)}`,
                )}
                isShown
              />
              {mayWriteServices.value && (
                <Button
                  variant="small"
                  text={texts.removeService}
                  onClick={() => confirmAndDeleteService(serviceId)}
                />
              )}
            </div>
          ) : (
            <Instances {...{ serviceId, service, refetch, put }} />
          )}
        </section>
        <UsageExamples serviceId={serviceId} service={service} />
      </div>
      <div class="stack">
        <DnsLookupPanel service={service} />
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

function groupFlag(groupName: string): string {
  return groupName === 'DEFAULT_GROUP' ? '' : ` --group ${groupName}`
}

function Instances({ serviceId, service, refetch, put }: InstancesTabProps) {
  const texts = serviceTexts()
  const [draft, setDraft] = useState(NO_DRAFT)
  const [edited, setEdited] = useState<InstanceJson>()
  const actions = useMemo(
    () => new InstanceActions(serviceId, service, refetch, put),
    [serviceId, service],
  )
  const shareOf = useMemo(() => previewShares(service, draft), [service, draft])
  const setWeight = (instance: InstanceJson, weight: number | undefined): void => {
    const next = new Map(draft)
    if (weight === undefined || weight === instance.weight) next.delete(instanceRowKey(instance))
    else next.set(instanceRowKey(instance), weight)
    setDraft(next)
  }
  const save = async (): Promise<void> => {
    if (draft.size > 0 && (await actions.saveWeights(draft)))
      setDraft((now) => editsSince(draft, now))
  }
  const { instances } = service
  const total = totalInstances(service)
  return (
    <>
      <div class="scroll">
        <VirtualTable
          caption={texts.tabs['']}
          heads={[
            texts.instance,
            texts.state,
            [texts.weight, 'narrow'],
            [texts.share, 'narrow'],
            [texts.metadata, 'wide'],
            [texts.actions, 'hidden'],
          ]}
          items={instances}
          keyOf={instanceRowKey}
          // On phones, weight and share take a second line.
          isHigh={({ reason, excluded }) =>
            reason !== null || excluded !== undefined || isPhone.value
          }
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
          onClose={() => setEdited(undefined)}
        />
      )}
      {draft.size > 0 && <UnsavedWeightsBar save={save} discard={() => setDraft(NO_DRAFT)} />}
    </>
  )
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

/**
 * Reloads the service when a drain reaches its next stage: the instance leaves DNS answers, or
 * cached answers expire. The server sends no event at these times.
 */
function useRefetchAtDeadline({ instances }: ServiceResponse, refetch: () => void): void {
  useEffect(() => {
    const now = serverNow()
    const waits = instances.flatMap((instance) => {
      const { drain } = instance
      if (drain === null || isClearOfCaches(instance)) return []
      const isOut = Date.parse(drain.outAt) <= now
      return [Date.parse(isOut ? drain.clearAt : drain.outAt) - now]
    })
    if (waits.length === 0) return undefined
    // If the clocks differ, this repeats until the server has passed the deadline too.
    const timer = setTimeout(refetch, Math.max(0, Math.min(...waits)) + REFETCH_MARGIN_MS)
    return () => clearTimeout(timer)
  }, [instances])
}
