import { useState } from 'preact/hooks'
import { STANDBY_KEY } from '../../../core/registry/instance.ts'
import { callRoute, isStaleWrite } from '../../api/client.ts'
import { Button } from '../../components/button.tsx'
import { FormDialog, FormField, type FormValues } from '../../components/form-dialog.tsx'
import { toast } from '../../foundation/toast.tsx'
import { adminTexts } from './admin-texts.ts'
import { confirmAndDeleteService } from './delete-service.ts'
import { CheckboxField, MoreOptions } from './form-fields.tsx'
import { formatInstanceEndpoint, type ServiceTabProps } from './instance-params.ts'
import { filledPairs, hasDuplicateKeys, PairsEditor, type Pair } from './pairs-editor.tsx'
import { metadataTexts, serviceTexts } from './texts.tsx'
import { confirmAndSend } from '../../components/guard.ts'
import { previewChange } from './preview-change.ts'
import { unchecked } from '../../../kernel/encode-params.ts'
import { usesClusters } from '../../components/used-concepts.ts'

/** The buttons in the header of a service's page. */
export function ServiceActions(props: ServiceTabProps) {
  const texts = adminTexts()
  const [isAdding, setAdding] = useState(false)
  return (
    <div class="actions service-actions">
      <Button
        variant="plain"
        text={texts.deleteService}
        onClick={() => confirmAndDeleteService(props.serviceId, props.service)}
      />
      <Button variant="main" text={texts.addInstance} onClick={() => setAdding(true)} />
      {isAdding && <AddInstanceDialog {...props} onClose={() => setAdding(false)} />}
    </div>
  )
}

function AddInstanceDialog(props: ServiceTabProps & { onClose: () => void }) {
  const { serviceId, service, refetch, onClose } = props
  const texts = adminTexts()
  const [rows, setRows] = useState<readonly Pair[]>([])
  const [isStandby, setStandby] = useState(false)
  // Instances of one service usually share their port.
  const [usualPort] = useState(service.instances[0]?.port)
  const save = async (values: FormValues): Promise<void> => {
    const ip = (values['ip'] ?? '').trim()
    const port = Number(values['port'])
    const clusterName = (values['cluster'] ?? '').trim() || 'DEFAULT'
    const pairs = [...filledPairs(rows), ...(isStandby ? [[STANDBY_KEY, 'true'] as const] : [])]
    const metadata = Object.fromEntries(pairs)
    const edit = { ip, port, cluster: clusterName, weight: Number(values['weight']), metadata }
    const preview = previewChange({ ...serviceId }, [{ ...edit, register: true, pending: true }])
    const params = {
      ...serviceId,
      ip,
      port,
      clusterName,
      weight: unchecked(values['weight']),
      metadata: JSON.stringify(metadata),
      pending: true,
      // The request would otherwise replace the weight and metadata of an existing instance.
      expected: JSON.stringify({ exists: false }),
    }
    const sent = confirmAndSend(preview, (guard) =>
      callRoute('PUT /instance', { ...params, ...guard }),
    )
    const added = await sent.catch((error: unknown) => {
      if (!isStaleWrite(error)) throw error
      throw new Error(texts.instanceExists(formatInstanceEndpoint({ ip, port })))
    })
    refetch()
    const announce = added.isDrained ? texts.addedDrained : texts.instanceAdded
    toast(announce(formatInstanceEndpoint(added)))
  }
  return (
    <FormDialog
      name="add-instance"
      title={texts.addTitle}
      confirmText={texts.add}
      isReady={!hasDuplicateKeys(rows)}
      {...{ save, onClose }}
    >
      <p class="quiet">{texts.addDetail}</p>
      <InstanceFields port={usualPort} />
      <fieldset class="field-group">
        <legend>{serviceTexts().metadata}</legend>
        <PairsEditor rows={rows} onChange={setRows} labels={metadataTexts()} />
      </fieldset>
      {/* A replica is not a standby: the route would still exclude it until it is promoted. */}
      {!service.usesRoles && (
        <CheckboxField label={texts.isStandby} checked={isStandby} onChange={setStandby} />
      )}
      <MoreOptions startsOpen={usesClusters(service.instances)}>
        <FormField label={texts.cluster} name="cluster" required defaultValue="DEFAULT" />
      </MoreOptions>
    </FormDialog>
  )
}

function InstanceFields({ port }: { port: number | undefined }) {
  const texts = adminTexts()
  const numeric = { type: 'number', required: true } as const
  return (
    <div class="field-grid">
      <FormField
        label={texts.host}
        name="ip"
        required
        // One colon is a port, which has its own field. IPv6 addresses have more.
        pattern="\s*([^:\/\s]+|[\da-fA-F.]*(:[\da-fA-F.]*){2,})\s*"
        title={texts.host}
        placeholder="10.0.0.7"
        spellcheck={false}
      />
      <FormField
        label={texts.port}
        name="port"
        {...numeric}
        min={1}
        max={65_535}
        defaultValue={String(port ?? '')}
      />
      <FormField
        label={serviceTexts().weight}
        name="weight"
        {...numeric}
        min={0}
        max={10_000}
        step="any"
        defaultValue="1"
      />
    </div>
  )
}
