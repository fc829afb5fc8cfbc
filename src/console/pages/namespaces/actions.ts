import { callRoute, ApiRequestError } from '../../api/client.ts'
import { loadMe, me } from '../../api/me.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { toast } from '../../foundation/toast.tsx'
import type { FormValues } from '../../components/form-dialog.tsx'
import type { NamespaceListItem } from './namespace-rows.ts'
import { namespacesTexts } from './texts.ts'
import { confirmAndSend } from '../../components/guard.ts'

const NAMESPACE_EXISTS = 22002
const GRANTS_MAX = 5

export async function submitNewNamespace({
  name = '',
  id = '',
  description = '',
}: FormValues): Promise<void> {
  const grants = id === '' ? '' : await describeGrants(id)
  await callRoute('POST /nacos/v3/admin/core/namespace', {
    namespaceName: name,
    customNamespaceId: id,
    namespaceDesc: description,
  }).catch((error: unknown) => {
    throw isExistsError(error) ? new Error(namespacesTexts().exists(id), { cause: error }) : error
  })
  await loadMe()
  toast(namespacesTexts().created(name) + grants)
}

function isExistsError(error: unknown): boolean {
  return error instanceof ApiRequestError && error.nacosCode === NAMESPACE_EXISTS
}

/** Returns a namespace with its stored name and description. Rejects with 404 if it has none. */
export async function fetchNamespace(space: NamespaceListItem): Promise<NamespaceListItem> {
  const { data } = await callRoute('GET /nacos/v3/admin/core/namespace', { namespaceId: space.id })
  return {
    ...space,
    name: data.namespaceShowName,
    description: data.namespaceDesc,
    isCreated: true,
  }
}

/** Saves a namespace's name and description. Rejects with 409 if they are no longer `from`. */
export async function submitNamespaceRename(
  { id, isCreated, ...from }: NamespaceListItem,
  { name = '', description = '' }: FormValues,
): Promise<void> {
  // A namespace that exists only implicitly must be created before the Nacos API can update it.
  const idParams = isCreated ? { namespaceId: id } : { customNamespaceId: id }
  const about = { namespaceName: name, namespaceDesc: description }
  const expected = JSON.stringify({ name: from.name, description: from.description })
  try {
    await callRoute(
      isCreated ? 'PUT /nacos/v3/admin/core/namespace' : 'POST /nacos/v3/admin/core/namespace',
      { ...idParams, ...about, expected },
    )
  } catch (error) {
    // Nacos' API reports an existing namespace with status 400.
    throw isExistsError(error) ? new ApiRequestError(409, namespacesTexts().exists(id)) : error
  }
  await loadMe()
  toast(namespacesTexts().saved(name))
}

/** Returns a namespace's stored DNS alias, or undefined if the namespace no longer exists. */
export async function fetchAlias(id: string): Promise<string | undefined> {
  await loadMe()
  const space = me.value?.namespaces.find((entry) => entry.id === id)
  return space && (space.dnsAlias ?? '')
}

/** Sets or removes a namespace's DNS alias. Rejects with 409 if the alias is no longer `from`. */
export async function submitAlias(
  { id, name }: NamespaceListItem,
  alias: string,
  from: string,
): Promise<void> {
  const expected = JSON.stringify({ alias: from })
  await confirmAndSend(
    () => callRoute('POST /namespace/impact', { namespaceId: id, alias }),
    (guard) => callRoute('PUT /namespace/alias', { namespaceId: id, alias, expected, ...guard }),
  )
  await loadMe()
  toast(namespacesTexts().saved(name))
}

export async function submitNamespaceDelete({ id, name }: NamespaceListItem): Promise<void> {
  await callRoute('DELETE /nacos/v3/admin/core/namespace', { namespaceId: id })
  const grants = await describeGrants(id)
  await loadMe()
  const texts = namespacesTexts()
  // A namespace exists implicitly for as long as it has services or configs.
  const isListed = me.value?.namespaces.some((entry) => entry.id === id) === true
  toast((isListed ? texts.stillListed(name, id) : texts.removed(name)) + grants)
}

/** Names the roles that apply to a namespace that is not created. Returns '' if there are none. */
async function describeGrants(id: string): Promise<string> {
  const { leftoverGrants = [] } = await callRoute('GET /access', {})
  const grants = leftoverGrants
    .filter(({ namespace }) => namespace === id)
    .map(({ account, role }) => `${account} (${role})`)
  if (grants.length === 0) return ''
  const listed = grants.length > GRANTS_MAX ? [...grants.slice(0, GRANTS_MAX), '…'] : grants
  return ` · ${namespacesTexts().grantsApply(listed.join(', '))}`
}

export async function setStrict({ id, name }: NamespaceListItem, value: boolean): Promise<void> {
  const texts = namespacesTexts()
  const apply = async (next: boolean): Promise<boolean> => {
    const isDone = await toastOnError(
      callRoute('PUT /namespace/strict', { namespaceId: id, value: next }),
    )
    await loadMe()
    return isDone
  }
  if (!(await apply(value))) return
  toast(value ? texts.strictEnabled(name) : texts.strictDisabled(name), () => void apply(!value))
}
