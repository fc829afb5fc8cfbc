import { useState } from 'preact/hooks'
import { mayWriteConfigs } from '../../api/me.ts'
import { goTo } from '../../foundation/router.ts'
import { readOnlyReason } from '../../components/error-toast.ts'
import { Button } from '../../components/button.tsx'
import { FormField, FormDialog, type FormValues } from '../../components/form-dialog.tsx'
import { isEditorFocusRequested } from '../config-detail/focus-request.ts'
import { configsTexts } from './texts.ts'

export const NAME_PATTERN = String.raw`[\w\-.:]+`
const GROUP_LIST_ID = 'groups-of-configs'

/** A button and dialog that ask for a new config's name, then open its editor. */
export function NewConfig({ groups }: { groups: readonly string[] }) {
  const texts = configsTexts()
  const [isOpen, setOpen] = useState(false)
  const reason = readOnlyReason(mayWriteConfigs.value)
  const rules = { required: true, pattern: NAME_PATTERN, title: texts.nameRule }
  return (
    <>
      <Button
        variant="main"
        text={texts.create}
        disabledReason={reason}
        onClick={() => setOpen(true)}
      />
      {isOpen && (
        <FormDialog
          name="new-config"
          title={texts.create}
          confirmText={texts.submit}
          save={openEditor}
          onClose={() => setOpen(false)}
        >
          <FormField
            label={texts.name}
            name="name"
            {...rules}
            maxLength={256}
            placeholder={texts.namePlaceholder}
          />
          <FormField
            label={texts.group}
            name="group"
            {...rules}
            maxLength={128}
            defaultValue="DEFAULT_GROUP"
            list={GROUP_LIST_ID}
          />
          <datalist id={GROUP_LIST_ID}>
            {groups.map((group) => (
              <option key={group} value={group} />
            ))}
          </datalist>
        </FormDialog>
      )}
    </>
  )
}

async function openEditor({ group = '', name = '' }: FormValues): Promise<void> {
  isEditorFocusRequested.value = true
  goTo(['configs', group, name])
}
