import { useState } from 'preact/hooks'
import { sendJson } from '../../api/client.ts'
import { mayWriteServices } from '../../api/me.ts'
import type { InstanceJson } from '../../../api/services.ts'
import { toastOnError, readOnlyReason } from '../../shell/error-toast.ts'
import { toast } from '../../shell/toast.tsx'
import { Button } from '../../components/button.tsx'
import { FormDialog } from '../../components/form-dialog.tsx'
import { metadataTexts } from './texts.tsx'
import {
  formatInstanceEndpoint,
  type ServiceTabProps,
  type ServiceIdParams,
} from './instance-params.ts'

type Pairs = Readonly<Record<string, string>>
type Pair = readonly [key: string, value: string]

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
  const { ip, port, cluster } = instance ?? {}
  const at = instance === undefined ? {} : { instance: { ip, port, cluster } }
  await sendJson('PUT', 'cairn/v1/service/metadata', { ...serviceId, ...at, from, to })
  refetch()
}

async function undo(target: MetadataTarget, { from, to }: MetadataEdit): Promise<void> {
  if (await toastOnError(save(target, { from: to, to: from }))) toast(metadataTexts().restored)
}

interface DialogProps extends MetadataTarget {
  readonly pairs: Pairs
  readonly onClose: () => void
}

/**
 * A dialog to add, change and remove metadata entries. Concurrent changes by others are not
 * overwritten.
 */
export function MetadataDialog({ pairs, onClose, ...target }: DialogProps) {
  const texts = metadataTexts()
  // Keep the metadata as it was when the dialog opened.
  const [from] = useState(pairs)
  const [rows, setRows] = useState<readonly Pair[]>([...Object.entries(pairs), ['', '']])
  const name =
    target.instance === undefined
      ? target.serviceId.serviceName
      : formatInstanceEndpoint(target.instance)
  const named = rows.filter(([key]) => key.trim() !== '')
  const keys = new Set(named.map(([key]) => key.trim()))
  const set = (at: number, key: string, value: string): void => {
    const next = rows.map((row, i): Pair => (i === at ? [key, value] : row))
    // Always keep an empty last row for a new entry.
    setRows(next.at(-1)?.[0] === '' ? next : [...next, ['', '']])
  }
  const submit = async (): Promise<void> => {
    const to = Object.fromEntries(named.map(([key, value]) => [key.trim(), value]))
    await save(target, { from, to })
    toast(texts.saved(name), () => void undo(target, { from, to }))
  }
  return (
    <FormDialog
      title={texts.title(name)}
      confirmText={texts.save}
      isReady={keys.size === named.length}
      save={submit}
      onClose={onClose}
    >
      <div class="pairs asked">
        {rows.map(([key, value], i) => (
          <div key={i}>
            <input
              class="mono"
              aria-label={texts.key(i + 1)}
              placeholder={texts.newKey}
              spellcheck={false}
              autocomplete="off"
              value={key}
              onInput={({ currentTarget }) => set(i, currentTarget.value, value)}
            />
            <textarea
              class="mono"
              rows={1}
              aria-label={texts.value(i + 1)}
              spellcheck={false}
              value={value}
              onInput={({ currentTarget }) => set(i, key, currentTarget.value)}
            />
          </div>
        ))}
      </div>
      <p class="quiet">{keys.size === named.length ? texts.howToRemove : texts.duplicateKey}</p>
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
      <p class="inset tags">
        {pairs.length === 0 && <span class="quiet">{texts.none}</span>}
        {pairs.map(([key, value]) => (
          <span key={key} class="tag">
            {key}={value}
          </span>
        ))}
      </p>
      {isOpen && (
        <MetadataDialog
          {...{ serviceId, refetch }}
          pairs={service.metadata}
          onClose={() => setOpen(false)}
        />
      )}
    </section>
  )
}
