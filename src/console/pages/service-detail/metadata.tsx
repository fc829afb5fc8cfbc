import { useState } from 'preact/hooks'
import { callRoute, sendJson } from '../../api/client.ts'
import { mayWriteServices } from '../../api/me.ts'
import type { InstanceJson } from '../../../api/services.ts'
import { STORED_POLICY_KEYS } from '../../../core/registry/policy-keys.ts'
import { toastOnError, readOnlyReason } from '../../components/error-toast.ts'
import { toast } from '../../foundation/toast.tsx'
import { Button } from '../../components/button.tsx'
import { FormDialog } from '../../components/form-dialog.tsx'
import { OwnerWarning, policyOwners } from './owners.tsx'
import { filledPairs, hasDuplicateKeys, PairsEditor, type Pair } from './pairs-editor.tsx'
import { metadataTexts } from './texts.tsx'
import {
  formatInstanceEndpoint,
  instanceRowKey,
  type ServiceTabProps,
  type ServiceIdParams,
} from './instance-params.ts'
import { useEdit } from '../../components/use-edit.ts'
import { confirmAndSend } from '../../components/guard.ts'
import { previewChange, previewEdit } from './preview-change.ts'

type Pairs = Readonly<Record<string, string>>

/** The service or instance whose metadata is edited, and a callback that reloads it. */
interface MetadataTarget {
  readonly serviceId: ServiceIdParams
  /** The instance whose metadata is edited. If absent, the service's metadata is edited. */
  readonly instance?: InstanceJson | undefined
  readonly refetch: () => void
}

interface MetadataEdit {
  readonly from: Pairs
  readonly to: Pairs
}

async function save(
  { serviceId, instance, refetch }: MetadataTarget,
  { from, to }: MetadataEdit,
): Promise<void> {
  const at = instance && {
    instance: { ip: instance.ip, port: instance.port, cluster: instance.cluster },
  }
  const preview = instance
    ? previewEdit(serviceId, instance, { metadata: to, replaceMetadata: true })
    : previewChange({ ...serviceId, metadata: JSON.stringify(to) })
  const body = { ...serviceId, ...at, from, to }
  await confirmAndSend(preview, (guard) => sendJson('PUT /service/metadata', body, guard))
  refetch()
}

/**
 * Replaces metadata and shows `message` with an undo. Rejects if the metadata is no longer `from`.
 */
export async function saveMetadata(
  target: MetadataTarget,
  { from, to }: MetadataEdit,
  message: string,
): Promise<void> {
  await save(target, { from, to })
  const undo = async (): Promise<void> => {
    if (await toastOnError(save(target, { from: to, to: from }))) toast(metadataTexts().restored)
  }
  toast(message, () => void undo())
}

/** Starts an edit of the metadata `pairs`. `submit` saves it and shows `message` with an undo. */
export function useMetadataEdit(
  target: MetadataTarget,
  pairs: Pairs,
): { readonly loaded: Pairs; readonly submit: (edited: Pairs, message: string) => Promise<void> } {
  const { serviceId, instance } = target
  const edit = useEdit(pairs, {
    fieldsOf: (version) => version,
    async read() {
      const service = await callRoute('GET /service', { ...serviceId })
      if (instance === undefined) return service.metadata
      const key = instanceRowKey(instance)
      return service.instances.find((other) => instanceRowKey(other) === key)?.metadata
    },
  })
  return {
    loaded: edit.loaded,
    submit: (edited, message) =>
      edit.save(edited, (to, from) => saveMetadata(target, { from, to }, message)),
  }
}

interface DialogProps extends MetadataTarget {
  readonly pairs: Pairs
  /** The owners whose service files set this metadata. */
  readonly owners: readonly string[]
  readonly onClose: () => void
}

/**
 * A dialog to add, change and remove metadata entries. Concurrent changes by others are not
 * overwritten.
 */
export function MetadataDialog({ pairs, owners, onClose, ...target }: DialogProps) {
  const texts = metadataTexts()
  const { submit } = useMetadataEdit(target, pairs)
  const [rows, setRows] = useState<readonly Pair[]>(Object.entries(pairs))
  const name =
    target.instance === undefined
      ? target.serviceId.serviceName
      : formatInstanceEndpoint(target.instance)
  const keys = target.instance === undefined ? [...STORED_POLICY_KEYS.keys()] : []
  const to = Object.fromEntries(filledPairs(rows))
  return (
    <FormDialog
      name="metadata"
      title={texts.title(name)}
      confirmText={texts.save}
      isReady={!hasDuplicateKeys(rows)}
      save={() => submit(to, texts.saved(name))}
      onClose={onClose}
    >
      <OwnerWarning owners={owners} />
      <PairsEditor rows={rows} onChange={setRows} labels={texts} keys={keys} isMultiline />
    </FormDialog>
  )
}

/** Shows the service's own metadata, with a button to edit it. */
export function ServiceMetadata({ serviceId, service, refetch }: ServiceTabProps) {
  const texts = metadataTexts()
  const [isOpen, setOpen] = useState(false)
  const pairs = Object.entries(service.metadata)
  const disabledReason = readOnlyReason(mayWriteServices.value)
  return (
    <section class="panel">
      <header>
        <h2>{texts.ofService}</h2>
        <Button
          variant="small end"
          text={texts.edit}
          disabledReason={disabledReason}
          onClick={() => setOpen(true)}
        />
      </header>
      <p class="inset tag-list">
        {pairs.length === 0 && <span class="quiet">{texts.none}</span>}
        {pairs.map(([key, value]) => (
          <span key={key} class="tag long">
            {key}={value}
          </span>
        ))}
      </p>
      {isOpen && (
        <MetadataDialog
          {...{ serviceId, refetch }}
          pairs={service.metadata}
          owners={policyOwners(
            service,
            (key) => !/^(?:check$|clusters\.|protect_threshold$)/.test(key),
          )}
          onClose={() => setOpen(false)}
        />
      )}
    </section>
  )
}
