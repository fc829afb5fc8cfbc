import type { ServiceImpactJson, InstanceEditJson } from '../../../api/services.ts'
import { callRoute, type ApiParams } from '../../api/client.ts'
import { toFailedPreview, type RiskPreview } from '../../components/risks.ts'
import type { InstanceId, ServiceIdParams } from './instance-params.ts'

export type ServicePreview = RiskPreview & Partial<ServiceImpactJson>

/** Returns what a change of a service would break. Never rejects. */
export function previewChange(
  params: ApiParams,
  edits: readonly InstanceEditJson[] = [],
): Promise<ServicePreview> {
  const request = callRoute('POST /service/impact', { ...params, instances: JSON.stringify(edits) })
  return request.catch(toFailedPreview)
}

export function previewEdit(
  serviceId: ServiceIdParams,
  { ip, port, cluster, isEphemeral }: InstanceId,
  edit: Partial<InstanceEditJson>,
): Promise<ServicePreview> {
  return previewChange({ ...serviceId }, [{ ...edit, ip, port, cluster, isEphemeral }])
}
