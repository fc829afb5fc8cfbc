import { useState } from 'preact/hooks'
import { FormField, FormDialog } from '../../components/form-dialog.tsx'
import {
  fetchNamespace,
  submitNewNamespace,
  submitNamespaceDelete,
  submitNamespaceRename,
} from './actions.ts'
import type { NamespaceListItem } from './namespace-rows.ts'
import { namespacesTexts } from './texts.ts'
import { useEdit } from '../../components/use-edit.ts'

/** The dialog that is open on the namespaces page, and the namespace it applies to. */
export type NamespaceDialogState =
  | { readonly what: 'create' }
  | { readonly what: 'rename' | 'remove'; readonly space: NamespaceListItem }

interface Props {
  readonly open: NamespaceDialogState
  readonly onClose: () => void
  /** Reloads the namespace list after a change. */
  readonly refetch: () => void
}

export function NamespaceDialog({ open, onClose, refetch }: Props) {
  const props = { onClose, refetch }
  if (open.what === 'create') return <CreateDialog {...props} />
  const { space } = open
  return open.what === 'rename' ? (
    <RenameDialog space={space} {...props} />
  ) : (
    <DeleteDialog space={space} {...props} />
  )
}

type CommonProps = Omit<Props, 'open'>

function CreateDialog({ onClose, refetch }: CommonProps) {
  const texts = namespacesTexts()
  return (
    <FormDialog
      name="new-namespace"
      title={texts.create}
      confirmText={texts.submit}
      save={(values) => submitNewNamespace(values).then(refetch)}
      onClose={onClose}
    >
      <NameFields name="" description="" />
      <FormField
        label={texts.id}
        name="id"
        pattern="[\w\-]+"
        maxLength={64}
        title={texts.idRule}
        placeholder={texts.idHint}
        spellcheck={false}
      />
    </FormDialog>
  )
}

function RenameDialog({ space, onClose, refetch }: CommonProps & { space: NamespaceListItem }) {
  const texts = namespacesTexts()
  const edit = useEdit(space, {
    read: () => fetchNamespace(space),
    fieldsOf: ({ name, description }) => ({ name, description }),
    labels: { name: texts.name, description: texts.description },
  })
  return (
    <FormDialog
      name="edit-namespace"
      title={texts.editTitle(space.name)}
      confirmText={texts.save}
      save={(values) =>
        edit.save(values, (to, from) => submitNamespaceRename(from, to)).then(refetch)
      }
      onClose={onClose}
    >
      <p class="quiet">{texts.idStays}</p>
      <NameFields {...space} />
    </FormDialog>
  )
}

function NameFields({ name, description }: Pick<NamespaceListItem, 'name' | 'description'>) {
  const texts = namespacesTexts()
  return (
    <>
      <FormField
        label={texts.name}
        name="name"
        required
        pattern="[^@#$%^&*]+"
        title={texts.nameRule}
        defaultValue={name}
      />
      <FormField label={texts.description} name="description" defaultValue={description} />
    </>
  )
}

function DeleteDialog({ space, onClose, refetch }: CommonProps & { space: NamespaceListItem }) {
  const texts = namespacesTexts()
  const [typed, setTyped] = useState('')
  const { id, name, services, configs } = space
  return (
    <FormDialog
      name="delete-namespace"
      isDestructive
      title={texts.removeTitle(name)}
      confirmText={texts.remove}
      isReady={typed.trim() === name.trim()}
      save={() => submitNamespaceDelete(space).then(refetch)}
      onClose={onClose}
    >
      <p class="quiet mono">{id}</p>
      {services + configs === 0 ? (
        <p class="quiet">{texts.removeEmpty}</p>
      ) : (
        <p class="note warn">{texts.removeText(services, configs)}</p>
      )}
      <FormField
        label={texts.typeName(name)}
        spellcheck={false}
        value={typed}
        onInput={({ currentTarget }) => setTyped(currentTarget.value)}
      />
    </FormDialog>
  )
}
