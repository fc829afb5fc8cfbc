import { useState } from 'preact/hooks'
import { loadMe, me } from '../../api/me.ts'
import { usePolling } from '../../api/use-polling.ts'
import { FormField, FormDialog } from '../../components/form-dialog.tsx'
import {
  fetchAlias,
  fetchNamespace,
  submitAlias,
  submitNewNamespace,
  submitNamespaceDelete,
  submitNamespaceRename,
} from './actions.ts'
import type { NamespaceListItem } from './namespace-rows.ts'
import { namespacesTexts } from './texts.ts'
import { useEdit } from '../../components/use-edit.ts'

/** No event announces the changes of another namespace than the selected one. */
const POLL_MS = 2_000

/** The dialog that is open on the namespaces page, and the namespace it applies to. */
export type NamespaceDialogState =
  | { readonly what: 'create' }
  | { readonly what: 'rename' | 'alias' | 'remove'; readonly space: NamespaceListItem }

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
  if (open.what === 'alias') return <AliasDialog space={space} {...props} />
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

function AliasDialog({ space, onClose, refetch }: CommonProps & { space: NamespaceListItem }) {
  const texts = namespacesTexts()
  const edit = useEdit(space.dnsAlias ?? '', {
    read: () => fetchAlias(space.id),
    fieldsOf: (alias) => ({ alias }),
    labels: { alias: texts.alias },
  })
  const [typed, setTyped] = useState(edit.loaded)
  const alias = typed.trim().toLowerCase()
  const isReplacing = edit.loaded !== '' && alias !== edit.loaded
  return (
    <FormDialog
      name="namespace-alias"
      title={texts.aliasTitle(space.name)}
      confirmText={texts.save}
      isDestructive={isReplacing}
      save={() =>
        edit
          .save({ alias }, (to, from) => submitAlias(space, to['alias'] ?? '', from))
          .then(refetch)
      }
      onClose={onClose}
    >
      <p class="quiet">{texts.aliasHint}</p>
      <FormField
        label={texts.alias}
        name="alias"
        pattern="[A-Za-z0-9]+(-[A-Za-z0-9]+)*"
        maxLength={63}
        title={texts.aliasRule}
        spellcheck={false}
        value={typed}
        onInput={({ currentTarget }) => setTyped(currentTarget.value)}
      />
      <p class="field-hint mono">{`orders.default.${alias || space.id}.${me.value?.zone}`}</p>
      {isReplacing && <p class="note warn">{texts.aliasEnds(edit.loaded)}</p>}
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
  const { id, name, dnsAlias } = space
  const countContents = (): Pick<NamespaceListItem, 'services' | 'configs'> =>
    me.value?.namespaces.find((entry) => entry.id === id) ?? space
  const { services, configs } = countContents()
  usePolling(() => void loadMe(), POLL_MS)
  const remove = async (): Promise<void> => {
    await loadMe()
    const now = countContents()
    if (services + configs === 0 && now.services + now.configs > 0)
      throw new Error(texts.noLongerEmpty)
    await submitNamespaceDelete(space)
    refetch()
  }
  // The server refuses this case, so the user need not type the name to find that out.
  const blockingAlias = services > 0 ? dnsAlias : undefined
  return (
    <FormDialog
      name="delete-namespace"
      isDestructive
      title={texts.removeTitle(name)}
      confirmText={texts.remove}
      isReady={!blockingAlias && typed.trim() === name.trim()}
      save={remove}
      onClose={onClose}
    >
      <p class="quiet mono">{id}</p>
      {blockingAlias ? (
        <p class="note bad">{texts.aliasBlocks(blockingAlias)}</p>
      ) : (
        <>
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
        </>
      )}
    </FormDialog>
  )
}
