import { useState } from 'preact/hooks'
import type { HostInstanceJson, HostResponse } from '../../../api/hosts.ts'
import { callRoute } from '../../api/client.ts'
import { me, namespaceLabel } from '../../api/me.ts'
import { usePolling } from '../../api/use-polling.ts'
import { useQuery } from '../../api/use-query.ts'
import { Button } from '../../components/button.tsx'
import { FormDialog } from '../../components/form-dialog.tsx'
import { PageHeader } from '../../components/page-header.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { FailureNote, StateLabel } from '../../components/state.tsx'
import { shortTime } from '../../components/time.tsx'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { isPhone } from '../../foundation/is-mobile.ts'
import { linkTo } from '../../foundation/router.ts'
import { adminTexts, detailTexts } from '../service-detail/admin-texts.ts'
import { silenceWarning, useRefetchAtDeadline } from '../service-detail/drain-safety.ts'
import { isFree, useFreeTimes } from '../service-detail/free-times.ts'
import { drainTexts } from '../service-detail/note-texts.tsx'
import { CheckboxField } from '../service-detail/form-fields.tsx'
import { RoleTag } from '../service-detail/instance-details.tsx'
import { serviceTexts } from '../service-detail/texts.tsx'
import {
  confirmAndBringOnline,
  describeDrain,
  drainHost,
  isHostDrained,
  isOnline,
  namesOf,
  restoreHost,
  hostRowKey,
} from './drain-host.ts'
import { RulesPanel } from './rules-panel.tsx'
import { hostTexts } from './texts.ts'
import { isDisabled } from '../service-detail/instance-requests.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { useFormPreview } from '../../components/preview.ts'
import { LookupsPanel } from '../callers/caller-panels.tsx'
import { isIpAddress } from '../config-list/is-ip-address.ts'
import { usesClusters, usesKinds } from '../../components/used-concepts.ts'

const NO_INSTANCES: HostResponse['instances'] = []
const POLL_MS = 5_000

function namespaceOf({ namespace }: HostInstanceJson) {
  return me.value?.namespaces.find(({ id }) => id === namespace)
}

/** Lists the instances on one address in all namespaces, and drains them together. */
export function HostPage({ host }: { host: string }) {
  const texts = hostTexts()
  const query = useQuery(
    'GET /host',
    { ip: host },
    ({ subject }) => subject === 'instance' || subject === 'service',
  )
  const { value, refusal, refetch } = query
  // Poll, because change events cover only the selected namespace.
  usePolling(refetch, POLL_MS)
  const instances = value?.instances ?? NO_INSTANCES
  useRefetchAtDeadline(instances, refetch)
  const writable = instances.filter((instance) => namespaceOf(instance)?.mayWriteServices)
  const offline = writable.filter(
    (instance) => isDisabled(instance) && instance.copiedFrom === undefined,
  )
  const rules = value?.rules ?? []
  const isDrained = writable.some(isHostDrained) || rules.length > 0 || Boolean(value?.kept?.length)
  // Draining every instance does not drain the host: an instance that registers later gets traffic.
  const mayDrain = writable.some((one) => isOnline(one) || (one.isDrained && !isDrained))
  const [targets, setTargets] = useState<HostResponse['instances']>()
  return (
    <>
      <PageHeader
        title={host}
        trail={<a href={linkTo(['hosts'])}>{texts.title}</a>}
        note={value && texts.hostSummary(value.count)}
      >
        <div class="actions">
          {isDrained && (
            <Button text={texts.restore} onClick={() => toastOnError(restoreHost(host, refetch))} />
          )}
          {offline.length > 0 && !isDrained && (
            <Button text={texts.restore} onClick={() => confirmAndBringOnline(offline, refetch)} />
          )}
          {mayDrain && (
            <Button
              variant="main"
              text={texts.drain}
              onClick={() => setTargets(instances.filter((one) => isOnline(one) || one.isDrained))}
            />
          )}
        </div>
      </PageHeader>
      <div role="status">
        {value && !refusal && <OutageNote {...value} />}
        {value && !refusal && <DrainStatus {...value} />}
      </div>
      {rules.map(({ by, owner, until, hasNoEnd, coversAll }) => (
        <p key={`${by} ${owner}`} class="note above">
          {hasNoEnd ? texts.keptDrained : texts.keptUntil(shortTime(until))}{' '}
          {!coversAll && texts.keptScope(by)}{' '}
          {owner !== undefined && <span class="tag long">{owner}</span>}
        </p>
      ))}
      <div class="stack">
        <section class="panel">
          <QueryResult query={query}>{(list) => <InstanceTable {...list} />}</QueryResult>
        </section>
        <RulesPanel ip={host} />
      </div>
      {me.value?.maySeeCallers === true && isIpAddress(host) && <LookupsPanel ip={host} />}
      {targets && (
        <DrainDialog {...{ host, targets, refetch }} onClose={() => setTargets(undefined)} />
      )}
    </>
  )
}

interface DrainProps {
  readonly host: string
  readonly targets: HostResponse['instances']
  readonly refetch: () => void
  readonly onClose: () => void
}

function DrainDialog({ host, targets, refetch, onClose }: DrainProps) {
  const texts = hostTexts()
  const [keepsOffline, setKeepsOffline] = useState(true)
  const preview = useFormPreview(() => callRoute('POST /host/impact', { ip: host }))
  return (
    <FormDialog
      name="drain-host"
      title={texts.drainTitle(host)}
      confirmText={texts.drain}
      isDestructive
      preview={preview}
      save={() => drainHost(host, keepsOffline, preview.report, refetch)}
      onClose={onClose}
    >
      <p>{describeDrain(targets)}</p>
      <CheckboxField label={texts.keepDrained} checked={keepsOffline} onChange={setKeepsOffline} />
      <p class="field-hint">{texts.restartHint}</p>
    </FormDialog>
  )
}

/** Names the services that have no instance in traffic because this host is drained. */
function OutageNote({ instances }: HostResponse) {
  const missed = instances.filter(({ leavesNameDown }) => leavesNameDown)
  if (missed.length === 0) return null
  return <p class="note bad above">{hostTexts().leavesDown(namesOf(missed))}</p>
}

/** Shows whether the host can be stopped, based on the current states of its instances. */
function DrainStatus({ count, instances }: HostResponse) {
  const texts = hostTexts()
  const online = instances.filter(isOnline).length + count - instances.length
  const times = useFreeTimes(
    (online > 0 ? [] : instances).map(({ namespace, group, name, ip, port, drain }) => {
      return { namespaceId: namespace, groupName: group, serviceName: name, ip, port, drain }
    }),
  )
  if (count === 0) return null
  if (online > 0) {
    if (!instances.some(isHostDrained)) return null
    return <p class="note warn above">{texts.partlyDrained(online)}</p>
  }
  if (times === undefined) return null
  const awaited = times.filter((time) => !isFree(time))
  const bridges = [...new Set(awaited.flatMap(({ offeredBy }) => offeredBy))]
  if (bridges.length > 0)
    return <p class="note warn above">{drainTexts().offeredBy(bridges.join(', '))}</p>
  const last = awaited.toSorted((a, b) => a.freeAt.localeCompare(b.freeAt)).at(-1)
  if (last !== undefined) {
    return (
      <p class="note warn above">
        {texts.waiting(shortTime(last.freeAt, true))} {drainTexts().waitsFor[last.waitsFor]}
      </p>
    )
  }
  const unconfirmed = silenceWarning(times.find(({ silentMembers }) => silentMembers.length > 0))
  if (unconfirmed !== undefined) return <p class="note warn above">{unconfirmed}</p>
  if (me.value?.seesAllServices !== true)
    return <p class="note warn above">{texts.visibleAreOut}</p>
  const undrained = instances.filter(({ drain }) => drain === null).length
  const hasOutage = instances.some(({ leavesNameDown }) => leavesNameDown)
  return (
    <p class={hasOutage ? 'note warn above' : 'note good above'}>
      <span>
        <b>{texts.isOut}</b> {undrained > 0 && texts.undrained(undrained)} {texts.isOutDetail}
      </span>
    </p>
  )
}

function InstanceTable({ count, instances }: HostResponse) {
  const texts = hostTexts()
  const seesAll = me.value?.seesAllServices === true
  if (count === 0) return <p class="empty-page">{seesAll ? texts.empty : texts.noneReadable}</p>
  const showsCluster = usesClusters(instances)
  const showsKind = usesKinds(instances)
  return (
    <>
      <VirtualTable
        caption={texts.instances}
        heads={[
          texts.service,
          [texts.namespace, 'narrow'],
          texts.port,
          ...(showsCluster ? [[adminTexts().cluster, 'wide'] as const] : []),
          ...(showsKind ? [[detailTexts().kind, 'wide'] as const] : []),
          serviceTexts().state,
        ]}
        items={instances}
        keyOf={hostRowKey}
        isHigh={() => true}
        row={(instance) => <Row {...{ instance, showsCluster, showsKind }} />}
      />
      {count > instances.length && <p class="foot">{texts.onlyFirst(instances.length)}</p>}
    </>
  )
}

interface RowProps {
  readonly instance: HostInstanceJson
  readonly showsCluster: boolean
  readonly showsKind: boolean
}

function Row({ instance, showsCluster, showsKind }: RowProps) {
  const { namespace, group, name, port, cluster, isEphemeral, role, isLast } = instance
  const namespaceName = namespaceLabel(namespace)
  const { copiedFrom } = instance
  const { ephemeral, persistent, imported } = detailTexts()
  return (
    <tr>
      <td>
        <a class="name" href={linkTo(['services', group, name], { namespace })}>
          {name}
        </a>
        <span class="tag-list">
          {isPhone.value && <span class="tag long">{namespaceName}</span>}
          {group !== 'DEFAULT_GROUP' && <span class="tag long">{group}</span>}
          <RoleTag role={role} />
          {copiedFrom !== undefined && <span class="tag long">{imported(copiedFrom)}</span>}
          {isLast && <span class="tag long warn">{hostTexts().onlyHost}</span>}
        </span>
      </td>
      <td class="narrow long quiet">{namespaceName}</td>
      <td class="mono">{port}</td>
      {showsCluster && <td class="wide long quiet">{cluster}</td>}
      {showsKind && <td class="wide quiet nowrap">{isEphemeral ? ephemeral : persistent}</td>}
      <td>
        <StateLabel instance={instance} />
        <FailureNote failure={instance.failure} />
      </td>
    </tr>
  )
}
