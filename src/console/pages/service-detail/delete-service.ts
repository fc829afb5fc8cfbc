import type { ServiceDeletionResponse, ServiceResponse } from '../../../api/services.ts'
import { callRoute } from '../../api/client.ts'
import { deferredGoTo, linkTo } from '../../foundation/router.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { confirmAndSend } from '../../components/guard.ts'
import { toast } from '../../foundation/toast.tsx'
import { adminTexts } from './admin-texts.ts'
import type { ServiceIdParams } from './instance-params.ts'
import { withOwnerWarning } from './owners.tsx'
import type { GuardParams } from '../../../api/sent-params.ts'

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
  const send = (
    options: GuardParams & { readonly dryRun?: boolean },
  ): Promise<ServiceDeletionResponse> => callRoute('DELETE /service', { ...serviceId, ...options })
  const callersTab = linkTo(['services', groupName, serviceName, 'clients'])
  const deletion = confirmAndSend(
    () => send({ dryRun: true }),
    send,
    (preview) => {
      const hasCallers = preview?.risks?.some(
        ({ kind }) => kind === 'name_in_use' || kind === 'has_subscribers',
      )
      const link = hasCallers ? ([texts.showCallers, callersTab] as const) : undefined
      return { title, text, link, confirmText: texts.delete }
    },
  )
  if (!(await toastOnError(deletion))) return
  toast(texts.serviceDeleted(serviceName))
  navigate(['services'])
}
