import type { Me, VisibleNamespace } from '../../../api/administration.ts'
import { invalid } from '../../../kernel/errors.ts'
import { asObject, asObjects } from '../../../kernel/json.ts'
import {
  checkNamespace,
  fetchVisibleNamespaces,
  getCairnApi,
  callCairnApi,
} from '../../remote/api-client.ts'
import type { ConfigListResponse } from '../../../api/configs.ts'

/** Returns the ID of the namespace with this ID, name or DNS alias, or else the text itself. */
export async function resolveNamespace(
  url: string,
  text: string,
  signal: AbortSignal | null = null,
): Promise<string> {
  if (text === '' || text === 'public') return text
  const id = chooseNamespace(await fetchVisibleNamespaces(url, signal), text)
  return id === text || (await hasConfigs(url, text, signal)) ? text : id
}

/**
 * A server of 0.5.0 does not list an undeclared namespace that has only configs. Only an
 * administrator asks for them, because the server would count and log a denied request.
 */
async function hasConfigs(
  url: string,
  namespaceId: string,
  signal: AbortSignal | null,
): Promise<boolean> {
  if (!/^[\w-]{1,64}$/.test(namespaceId)) return false
  if (asObject<Me>(await callCairnApi(url, 'GET', 'me', {}, signal)).isAdmin !== true) return false
  const list = await callCairnApi(url, 'GET', 'configs', { namespaceId, limit: '1' }, signal)
  return asObjects(asObject<ConfigListResponse>(list).configs).length > 0
}

/** Like `resolveNamespace`, among the given namespaces. */
export function chooseNamespace(
  all: readonly {
    readonly id: string
    readonly name: string
    readonly dnsLabel?: string | undefined
  }[],
  text: string,
): string {
  if (all.some(({ id }) => id === text)) return text
  const [named, other] = all.filter(({ name }) => name === text)
  if (other !== undefined) throw invalid(`several namespaces are named ${text}: use the ID`)
  return (named ?? all.find(({ dnsLabel }) => dnsLabel === text))?.id ?? text
}

/** Returns true if a namespace is known not to exist. Only administrators see all namespaces. */
export async function isNamespaceMissing(url: string, id: string = ''): Promise<boolean> {
  if (id === '' || id === 'public') return false
  const { isAdmin, namespaces } = asObject<Me>(await getCairnApi(url, 'me'))
  return isAdmin === true && !asObjects<VisibleNamespace>(namespaces).some((one) => one.id === id)
}

export async function rejectMissingNamespace(url: string, id: string = ''): Promise<void> {
  if (await isNamespaceMissing(url, id)) await checkNamespace(id, url)
}

/** Returns a function that gives a namespace's name if `--namespace` accepts it, or else its ID. */
export async function fetchNamespaceLabels(url: string): Promise<(id: string) => string> {
  const all = await fetchVisibleNamespaces(url)
  const ids = new Set(all.map(({ id }) => id))
  const byName = Map.groupBy(all, ({ name }) => name)
  const unique = all.filter(({ name }) => byName.get(name)?.length === 1 && !ids.has(name))
  const labels = new Map(unique.map(({ id, name }) => [id, name]))
  return (id) => labels.get(id) ?? id
}
