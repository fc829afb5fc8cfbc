import type { InstanceEditJson } from '../../../api/services.ts'
import { callRoute, type ApiParams } from '../../api/client.ts'
import { previewRisks, type RiskPreview } from '../../components/risks.ts'
import type { InstanceId, ServiceIdParams } from './instance-params.ts'

/** Returns what a change of a service would break. Never rejects. */
export function previewChange(
  params: ApiParams,
  edits: readonly InstanceEditJson[] = [],
): Promise<RiskPreview> {
  const request = callRoute('POST /service/impact', { ...params, instances: JSON.stringify(edits) })
  return previewRisks(request)
}

export function previewEdit(
  serviceId: ServiceIdParams,
  { ip, port, cluster, isEphemeral }: InstanceId,
  edit: Partial<InstanceEditJson>,
): Promise<RiskPreview> {
  return previewChange({ ...serviceId }, [{ ...edit, ip, port, cluster, isEphemeral }])
}
