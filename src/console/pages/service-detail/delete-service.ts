import { apiSend } from '../../api/client.ts'
import { deferredGoTo } from '../../shell/router.ts'
import { toastOnError } from '../../shell/error-toast.ts'
import { confirmDialog } from '../../shell/confirm-dialog.tsx'
import { toast } from '../../shell/toast.tsx'
import { serviceTexts } from './texts.tsx'
import type { ServiceIdParams } from './instance-params.ts'

/** Deletes an empty service after confirmation and returns to the service list. */
export async function confirmAndDeleteService(serviceId: ServiceIdParams): Promise<void> {
  const texts = serviceTexts()
  const { serviceName } = serviceId
  const navigate = deferredGoTo()
  const title = texts.removeTitle(serviceName)
  if (!(await confirmDialog({ title, text: texts.removeText, confirmText: texts.removeYes })))
    return
  if (!(await toastOnError(apiSend('DELETE', 'nacos/v3/admin/ns/service', { ...serviceId }))))
    return
  toast(texts.serviceRemoved(serviceName))
  navigate(['services'])
}
