import type { ConfigAbout } from '../../../api/configs.ts'
import { callRoute } from '../../api/client.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { toast } from '../../foundation/toast.tsx'
import { FormDialog, FormField, type FormValues } from '../../components/form-dialog.tsx'
import { fetchConfig } from '../config-list/publish.ts'
import { configTexts } from './texts.ts'
import type { ConfigEditor } from './use-config-editor.ts'
import { useEdit } from '../../components/use-edit.ts'

const TAGS_MAX = 5
const TAG_LENGTH_MAX = 64

type Details = Pick<ConfigAbout, 'description' | 'app' | 'labels'>

function toFields({ description, app, labels }: Details): FormValues {
  return { desc: description, appName: app, configTags: labels.join(',') }
}

function fromFields({ desc = '', appName = '', configTags = '' }: FormValues): Details {
  return { description: desc, app: appName, labels: configTags.split(',').filter(Boolean) }
}

interface Props {
  readonly editor: ConfigEditor
  readonly about: ConfigAbout
  readonly onClose: () => void
}

/**
 * A dialog that edits a config's description, application and tags. For a config that does not
 * exist yet, they are stored in the draft.
 */
export function DetailsDialog({ editor, about, onClose }: Props) {
  const { configId, config, setConfig, write } = editor
  const texts = configTexts()
  const edit = useEdit<Details, string>(about, {
    read: async () => (await fetchConfig(configId)).about ?? undefined,
    fieldsOf: toFields,
    labels: { desc: texts.description, appName: texts.app, configTags: texts.tagsField },
  })
  const send = async (to: Details, { description, app, labels }: Details): Promise<void> => {
    const expected = JSON.stringify({ description, app, labels })
    await callRoute('PUT /config/details', { ...configId, ...toFields(to), expected })
    setConfig(await fetchConfig(configId))
  }
  const save = async ({ desc = '', app = '', tags = '' }: FormValues): Promise<void> => {
    const labels = [...new Set(tags.split(/[,，]/).map((tag) => tag.trim()))].filter(Boolean)
    if (labels.length > TAGS_MAX || labels.some(({ length }) => length > TAG_LENGTH_MAX))
      throw new Error(texts.tagsRule(TAGS_MAX, TAG_LENGTH_MAX))
    if (config.about === null) {
      write({
        about: { ...about, description: desc.trim(), app: app.trim(), labels },
        restored: undefined,
      })
      return
    }
    const edited = toFields({ description: desc.trim(), app: app.trim(), labels })
    await edit.save(edited, async (fields, from) => {
      const to = fromFields(fields)
      await send(to, from)
      toast(texts.detailsSaved, () => void toastOnError(send(from, to)))
    })
  }
  const { loaded } = edit
  return (
    <FormDialog
      name="config-details"
      title={texts.editDetails}
      confirmText={texts.save}
      save={save}
      onClose={onClose}
    >
      <p class="quiet">{config.about === null ? texts.detailsInDraft : texts.detailsHint}</p>
      <FormField
        label={texts.description}
        name="desc"
        maxLength={128}
        defaultValue={loaded.description}
      />
      <FormField label={texts.app} name="app" maxLength={128} defaultValue={loaded.app} />
      <FormField label={texts.tagsField} name="tags" defaultValue={loaded.labels.join(', ')} />
    </FormDialog>
  )
}
