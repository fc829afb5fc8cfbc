import { apiSend } from '../../api/client.ts'
import { loadMe, me } from '../../api/me.ts'
import { toastOnError } from '../../shell/error-toast.ts'
import { toast } from '../../shell/toast.tsx'
import type { FormValues } from '../../components/form-dialog.tsx'
import type { NamespaceListItem } from './namespace-rows.ts'
import { namespacesTexts } from './texts.ts'

const NAMESPACE_API = 'nacos/v3/admin/core/namespace'

export async function submitNewNamespace({
  name = '',
  id = '',
  description = '',
}: FormValues): Promise<void> {
  await apiSend('POST', NAMESPACE_API, {
    namespaceName: name,
    customNamespaceId: id,
    namespaceDesc: description,
  })
  await loadMe()
  toast(namespacesTexts().created(name))
}

export async function submitNamespaceRename(
  { id, isCreated }: NamespaceListItem,
  { name = '', description = '' }: FormValues,
): Promise<void> {
  // A namespace that exists only implicitly must be created before the Nacos API can update it.
  const idParams = isCreated ? { namespaceId: id } : { customNamespaceId: id }
  const about = { namespaceName: name, namespaceDesc: description }
  await apiSend(isCreated ? 'PUT' : 'POST', NAMESPACE_API, { ...idParams, ...about })
  await loadMe()
  toast(namespacesTexts().saved(name))
}

export async function submitNamespaceDelete({ id, name }: NamespaceListItem): Promise<void> {
  await apiSend('DELETE', NAMESPACE_API, { namespaceId: id })
  await loadMe()
  const texts = namespacesTexts()
  // A namespace exists implicitly for as long as it has services or configs.
  const isListed = me.value?.namespaces.some((entry) => entry.id === id) === true
  toast(isListed ? texts.stillListed(name, id) : texts.removed(name))
}

export async function setStrict({ id, name }: NamespaceListItem, value: boolean): Promise<void> {
  const texts = namespacesTexts()
  const apply = async (next: boolean): Promise<boolean> => {
    const isDone = await toastOnError(
      apiSend('PUT', 'cairn/v1/namespace/strict', { namespaceId: id, value: next }),
    )
    await loadMe()
    return isDone
  }
  if (!(await apply(value))) return
  toast(value ? texts.strictEnabled(name) : texts.strictDisabled(name), () => void apply(!value))
}
