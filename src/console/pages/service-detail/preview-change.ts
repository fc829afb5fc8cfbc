import type { InstanceEditJson } from '../../../api/services.ts'
import { callRoute } from '../../api/client.ts'
import type { Params } from '../../api/routes.ts'
import type { AskPreview } from '../../components/preview.ts'
import type { InstanceId, ServiceIdParams } from './instance-params.ts'

/** Returns the request for what a change of a service would break. */
export function previewChange(
  params: Params<'POST /service/impact'>,
  edits: readonly InstanceEditJson[] = [],
): AskPreview {
  return () => callRoute('POST /service/impact', { ...params, instances: JSON.stringify(edits) })
}

export function previewEdit(
  serviceId: ServiceIdParams,
  { ip, port, cluster, isEphemeral }: InstanceId,
  edit: Partial<InstanceEditJson>,
): AskPreview {
  return previewChange({ ...serviceId }, [{ ...edit, ip, port, cluster, isEphemeral }])
}
