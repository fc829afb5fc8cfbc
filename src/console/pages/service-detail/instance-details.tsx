import type { ComponentChildren } from 'preact'
import type { InstanceJson, ServiceResponse } from '../../../api/services.ts'
import { STANDBY_KEY } from '../../../core/registry/instance.ts'
import { useQuery } from '../../api/use-query.ts'
import { QueryResult } from '../../components/query-result.tsx'
import { Time } from '../../components/time.tsx'
import { linkTo } from '../../foundation/router.ts'
import { adminTexts, detailTexts, roleTexts } from './admin-texts.ts'
import { CheckResults } from './check-results.tsx'
import {
  formatInstanceEndpoint,
  instanceParamsOf,
  type ServiceIdParams,
} from './instance-params.ts'
import { describeOverride } from './override-note.tsx'
import { findSharedOwner, instanceOwners, OwnerMark } from './owners.tsx'
import { serviceTexts, tabTexts } from './texts.tsx'
import { usesClusters, usesKinds } from '../../components/used-concepts.ts'

const POLL_MS = 3_000
const ROLE_VARIANTS = { primary: 'good', replica: '', superseded: 'bad', contested: 'bad' } as const

interface Props {
  readonly service: ServiceResponse
  readonly instance: InstanceJson
}

/** Returns an instance's role. A former primary counts as superseded even while it is down. */
function roleOf({ superseded }: ServiceResponse, instance: InstanceJson): InstanceJson['role'] {
  const isMarked = superseded.includes(formatInstanceEndpoint(instance).toLowerCase())
  return instance.role ?? (isMarked ? 'superseded' : undefined)
}

export function RoleTag({ role }: Pick<InstanceJson, 'role'>) {
  if (role === undefined) return null
  return <span class={`tag ${ROLE_VARIANTS[role]}`}>{roleTexts()[role]}</span>
}

/**
 * The tags beside an instance's address: its cluster, role, standby flag and owner. An owner that
 * all instances share is left out, because the Instances tab names it once, above the list.
 */
export function InstanceTags({ service, instance }: Props) {
  const { cluster, metadata } = instance
  return (
    <span class="tag-list">
      {cluster !== 'DEFAULT' && (
        <span class="tag long" title={adminTexts().cluster}>
          {cluster}
        </span>
      )}
      <RoleTag role={roleOf(service, instance)} />
      {metadata[STANDBY_KEY] === 'true' && <span class="tag">{detailTexts().standby}</span>}
      {instance.isCheckSkipped && <span class="tag">{detailTexts().checkSkipped}</span>}
      {findSharedOwner(service) === undefined && <OwnerMark owners={instanceOwners(instance)} />}
    </span>
  )
}

/** Everything that is known about an instance, shown in its expanded row. */
export function InstanceDetails(props: Props & { serviceId: ServiceIdParams }) {
  const { serviceId, service, instance } = props
  const texts = detailTexts()
  const { ip, cluster, isEphemeral, heardAt, metadata } = instance
  const { override } = instance
  const role = roleOf(service, instance)
  const pairs = Object.entries(metadata)
  return (
    <dl class="properties">
      {usesClusters(service.instances) && (
        <Property name={adminTexts().cluster}>{cluster}</Property>
      )}
      {usesKinds(service.instances) && (
        <Property name={texts.kind}>{isEphemeral ? texts.ephemeral : texts.persistent}</Property>
      )}
      <Property name={texts.role}>{role && <RoleTag role={role} />}</Property>
      <Property name={texts.client}>{describeClient(instance)}</Property>
      <Property name={texts.lastHeartbeat}>{heardAt && <Time at={heardAt} seconds />}</Property>
      <Property name={texts.override}>
        {override && (
          <ul>
            {describeOverride(override, instance).map((line) => (
              <li key={line}>{line}</li>
            ))}
            {override.scope === 'address' && <li class="quiet">{texts.addressScope}</li>}
          </ul>
        )}
      </Property>
      <Property name={serviceTexts().metadata}>
        {pairs.length === 0 ? (
          adminTexts().none
        ) : (
          <ul class="mono">
            {pairs.map(([key, value]) => (
              <li key={key}>
                <span class="quiet">{key}=</span>
                {value}
              </li>
            ))}
          </ul>
        )}
      </Property>
      <Property name={texts.checks}>
        <LatestChecks serviceId={serviceId} instance={instance} />
      </Property>
      <Property name={texts.host}>
        <a href={linkTo(['hosts', ip])}>{texts.hostLink}</a>
      </Property>
    </dl>
  )
}

/** One entry of a description list. Renders nothing without a value. */
export function Property({ name, children }: { name: string; children: ComponentChildren }) {
  if (children === undefined || children === null) return null
  return (
    <>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </>
  )
}

function describeClient({ client, copiedFrom, isEphemeral }: InstanceJson): string | undefined {
  const texts = detailTexts()
  if (copiedFrom !== undefined) return texts.imported(copiedFrom)
  if (client === undefined) return isEphemeral ? texts.httpClient : undefined
  return ['gRPC', client.ip, client.app, client.agent].filter(Boolean).join(' · ')
}

function LatestChecks({
  serviceId,
  instance,
}: {
  serviceId: ServiceIdParams
  instance: InstanceJson
}) {
  const params = instanceParamsOf(serviceId, instance)
  const query = useQuery('GET /instance/checks', params, POLL_MS)
  return (
    <QueryResult query={query}>
      {({ checker, port, results }) =>
        checker === 'NONE' ? (
          tabTexts().notChecked
        ) : (
          <>
            <div>{tabTexts().checkOnPort(checker, port ?? instance.port)}</div>
            <CheckResults results={results} />
          </>
        )
      }
    </QueryResult>
  )
}
