import { useState } from 'preact/hooks'
import type { NewZoneKeyResponse } from '../../../api/records.ts'
import { Copyable } from '../../components/copyable.tsx'
import { FormDialog, FormField, KEEP_OPEN, type FormValues } from '../../components/form-dialog.tsx'
import { SecretDialog } from '../../components/secret-dialog.tsx'
import { addKey, displayName } from './actions.ts'
import { zoneKeyTexts } from './zone-texts.ts'

interface Props {
  readonly zones: readonly string[]
  readonly onClose: () => void
  readonly refetch: () => void
}

/** Asks for a key's zones and limits, and then shows its secret. */
export function AddKeyDialog({ zones, onClose, refetch }: Props) {
  const texts = zoneKeyTexts()
  const [chosen, setChosen] = useState(zones.length === 1 ? zones : [])
  const [key, setKey] = useState<NewZoneKeyResponse>()
  if (key !== undefined) {
    return (
      <SecretDialog title={texts.createdTitle(key.name)} onClose={onClose}>
        <pre class="mono key-file">{key.file}</pre>
        <Copyable text={key.file} label={texts.copyFile} isShown />
        <Copyable text={key.secret} label={texts.copySecret} isShown />
      </SecretDialog>
    )
  }
  const save = async (values: FormValues): Promise<unknown> => {
    const { name = '', names, types, transfer } = values
    setKey(
      await addKey({ name, names, types, transfer: transfer === 'true', zones: chosen.join() }),
    )
    refetch()
    return KEEP_OPEN
  }
  const toggle = (zone: string): void =>
    setChosen(chosen.includes(zone) ? chosen.filter((each) => each !== zone) : [...chosen, zone])
  const plain = { spellcheck: false, autocapitalize: 'none' } as const
  return (
    <FormDialog
      name="add-zone-key"
      title={texts.add}
      confirmText={texts.create}
      isReady={chosen.length > 0}
      save={save}
      onClose={onClose}
    >
      <FormField label={texts.key} name="name" required placeholder="dhcp" {...plain} />
      <div role="group" aria-label={texts.zones}>
        {zones.map((zone) => (
          <label key={zone} class="checkbox-field">
            <input type="checkbox" checked={chosen.includes(zone)} onChange={() => toggle(zone)} />
            {texts.zone} {displayName(zone)}
          </label>
        ))}
      </div>
      <FormField label={texts.names} name="names" placeholder="*.dyn.corp.example" {...plain} />
      <FormField label={texts.types} name="types" placeholder="A, AAAA, PTR, DHCID" {...plain} />
      <label class="checkbox-field">
        <input type="checkbox" name="transfer" value="true" />
        {texts.transfer}
      </label>
    </FormDialog>
  )
}
