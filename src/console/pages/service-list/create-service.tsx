import { useState } from 'preact/hooks'
import { ROUTE_KEY } from '../../../core/registry/routing.ts'
import { apiSend } from '../../api/client.ts'
import { Button } from '../../components/button.tsx'
import { FormDialog, FormField, type FormValues } from '../../components/form-dialog.tsx'
import { deferredGoTo, namespaceId } from '../../shell/router.ts'
import { adminTexts } from '../service-detail/admin-texts.ts'
import { CheckboxField, ThresholdField } from '../service-detail/form-fields.tsx'
import { PRIMARY_ROUTE } from '../service-detail/routing-form.ts'
import { serviceTexts } from '../service-detail/texts.tsx'

/** A button and dialog that create a service and open its page. */
export function CreateService() {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      <Button variant="main" text={adminTexts().createService} onClick={() => setOpen(true)} />
      {isOpen && <CreateDialog onClose={() => setOpen(false)} />}
    </>
  )
}

function CreateDialog({ onClose }: { onClose: () => void }) {
  const texts = adminTexts()
  const [isDatabase, setDatabase] = useState(false)
  const save = async ({ name = '', group = '', protectThreshold }: FormValues): Promise<void> => {
    const navigate = deferredGoTo()
    const [groupName, serviceName] = [group.trim(), name.trim()]
    await apiSend('POST', 'nacos/v3/admin/ns/service', {
      namespaceId: namespaceId.value,
      groupName,
      serviceName,
      protectThreshold,
      // The route is stored before any instance exists, so DNS never returns a replica.
      metadata: isDatabase ? JSON.stringify({ [ROUTE_KEY]: PRIMARY_ROUTE }) : undefined,
    })
    navigate(['services', groupName, serviceName, ...(isDatabase ? ['checks'] : [])])
  }
  // The server would read the part before `@@` as the group.
  const rules = { required: true, pattern: '(?!.*@@).*\\S.*', spellcheck: false }
  return (
    <FormDialog
      name="new-service"
      title={texts.createService}
      confirmText={texts.create}
      {...{ save, onClose }}
    >
      <FormField label={texts.serviceName} name="name" {...rules} placeholder="orders" />
      <FormField label={texts.group} name="group" {...rules} defaultValue="DEFAULT_GROUP" />
      <ThresholdField value={0} />
      <CheckboxField label={texts.followPrimary} checked={isDatabase} onChange={setDatabase} />
      {isDatabase && <p class="quiet">{serviceTexts().noPromotion}</p>}
    </FormDialog>
  )
}
