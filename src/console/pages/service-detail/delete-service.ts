import type { ServiceDeletionResponse, ServiceResponse } from '../../../api/services.ts'
import { callRoute, type ApiParams } from '../../api/client.ts'
import { deferredGoTo, linkTo } from '../../foundation/router.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { confirmAndSend } from '../../components/guard.ts'
import { toast } from '../../foundation/toast.tsx'
import { adminTexts } from './admin-texts.ts'
import type { ServiceIdParams } from './instance-params.ts'
import { withOwnerWarning } from './owners.tsx'
import { previewRisks } from '../../components/risks.ts'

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
  const { groupName, serviceName } = serviceId
  const navigate = deferredGoTo()
  const removal = instances.length === 0 ? '' : `${texts.deleteInstances(instances.length)} `
  const names = owners.map(({ name }) => name)
  const text = withOwnerWarning(removal + texts.deleteText, names)
  const title = texts.deleteTitle(serviceName)
  const send = (options: ApiParams): Promise<ServiceDeletionResponse> =>
    callRoute('DELETE /service', { ...serviceId, ...options })
  const preview = await previewRisks(send({ dryRun: true }))
  const hasCallers = preview.risks?.some(
    ({ kind }) => kind === 'name_in_use' || kind === 'has_subscribers',
  )
  const callersTab = linkTo(['services', groupName, serviceName, 'clients'])
  const link = hasCallers ? ([texts.showCallers, callersTab] as const) : undefined
  const question = { title, text, link, confirmText: texts.delete }
  if (!(await toastOnError(confirmAndSend(preview, send, question)))) return
  toast(texts.serviceDeleted(serviceName))
  navigate(['services'])
}
