import { useState } from 'preact/hooks'
import { mayWriteConfigs } from '../../api/me.ts'
import { deferredGoTo, linkTo, namespaceId } from '../../foundation/router.ts'
import { readOnlyReason } from '../../components/error-toast.ts'
import { Button } from '../../components/button.tsx'
import { FormField, FormDialog, KEEP_OPEN, type FormValues } from '../../components/form-dialog.tsx'
import { isEditorFocusRequested } from '../config-detail/focus-request.ts'
import type { ConfigName } from './clone-request.ts'
import { configLabel, fetchConfig } from './publish.ts'
import { configsTexts } from './texts.ts'

export const NAME_PATTERN = String.raw`[\w\-.:]+`
const GROUP_LIST_ID = 'groups-of-configs'

/** A button and dialog that ask for a new config's name, then open its editor. */
export function NewConfig({ groups }: { groups: readonly string[] }) {
  const texts = configsTexts()
  const [isOpen, setOpen] = useState(false)
  const reason = readOnlyReason(mayWriteConfigs.value)
  return (
    <>
      <Button
        variant="main"
        text={texts.create}
        disabledReason={reason}
        onClick={() => setOpen(true)}
      />
      {isOpen && <NewConfigDialog groups={groups} onClose={() => setOpen(false)} />}
    </>
  )
}

function NewConfigDialog({ groups, onClose }: { groups: readonly string[]; onClose: () => void }) {
  const texts = configsTexts()
  const [existing, setExisting] = useState<ConfigName>()
  const rules = { required: true, pattern: NAME_PATTERN, title: texts.nameRule }
  const openEditor = async ({ group = '', name = '' }: FormValues): Promise<unknown> => {
    const navigate = deferredGoTo()
    const configId = { namespaceId: namespaceId.value, groupName: group, dataId: name }
    if ((await fetchConfig(configId)).about !== null) {
      setExisting({ group, name })
      return KEEP_OPEN
    }
    isEditorFocusRequested.value = true
    return navigate(['configs', group, name])
  }
  return (
    <FormDialog
      name="new-config"
      title={texts.create}
      confirmText={texts.submit}
      save={openEditor}
      onClose={onClose}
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
      {existing !== undefined && (
        <p class="note warn save-error" role="alert">
          <span>
            {texts.exists(configLabel(existing.group, existing.name))}{' '}
            <a class="link" href={linkTo(['configs', existing.group, existing.name])}>
              {texts.openExisting}
            </a>
          </span>
        </p>
      )}
    </FormDialog>
  )
}
