import type { ServiceResponse } from '../../../api/services.ts'
import { callRoute } from '../../api/client.ts'
import { runBulkJob } from '../../components/bulk-job.tsx'
import { deferredGoTo } from '../../foundation/router.ts'
import { userErrorMessage } from '../../components/error-toast.ts'
import { confirmDialog } from '../../components/confirm-dialog.tsx'
import { toast } from '../../foundation/toast.tsx'
import { adminTexts } from './admin-texts.ts'
import { instanceParamsOf, type ServiceIdParams } from './instance-params.ts'
import { withOwnerWarning } from './owners.tsx'
import { describeRisks } from '../../components/risks.ts'
import { previewChange } from './preview-change.ts'

/**
 * Deletes a service and its persistent instances after confirmation, and returns to the service
 * list. A service with other instances is left alone, because their clients would recreate it.
 */
export async function confirmAndDeleteService(
  serviceId: ServiceIdParams,
  { instances, owners }: ServiceResponse,
): Promise<void> {
  const texts = adminTexts()
  if (instances.some(({ isEphemeral, copiedFrom }) => isEphemeral || copiedFrom !== undefined)) {
    toast(texts.hasLiveInstances)
    return
  }
  const { serviceName } = serviceId
  const navigate = deferredGoTo()
  const removal = instances.length === 0 ? '' : `${texts.deleteInstances(instances.length)} `
  const names = owners.map(({ name }) => name)
  const text = withOwnerWarning(removal + texts.deleteText, names)
  const title = texts.deleteTitle(serviceName)
  const warnings = describeRisks(await previewChange({ ...serviceId, remove: true }))
  if (!(await confirmDialog({ title, text, warnings, confirmText: texts.delete }))) return
  const { done, error } = await runBulkJob(texts.removingInstances, instances, (instance) =>
    callRoute('DELETE /nacos/v3/admin/ns/instance', instanceParamsOf(serviceId, instance)),
  )
  const failure =
    done.length < instances.length
      ? (error ?? '')
      : await callRoute('DELETE /nacos/v3/admin/ns/service', { ...serviceId }).then(
          () => undefined,
          userErrorMessage,
        )
  if (failure !== undefined) {
    toast(`${texts.notDeleted(done.length)} ${failure}`)
    return
  }
  toast(texts.serviceDeleted(serviceName))
  navigate(['services'])
}
