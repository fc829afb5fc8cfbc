import type { Me } from '../../../api/administration.ts'
import type { NacosNamespace } from '../../api/routes.ts'
import { normalizeNamespaceId, PUBLIC_NAMESPACE_ID } from '../../foundation/namespace-id.ts'

export interface NamespaceListItem extends Pick<
  Me['namespaces'][number],
  'id' | 'name' | 'services' | 'configs' | 'isStrict' | 'dnsAlias' | 'dnsLabel'
> {
  readonly description: string
  /**
   * True if the namespace was created explicitly, false if it exists only because clients use it.
   */
  readonly isCreated: boolean
}

export function buildNamespaceRows(
  visible: Me['namespaces'],
  created: readonly NacosNamespace[],
): readonly NamespaceListItem[] {
  const descriptions = new Map(
    created.map(({ namespace, namespaceDesc }) => [normalizeNamespaceId(namespace), namespaceDesc]),
  )
  return visible.map((entry) => {
    const description = descriptions.get(entry.id)
    // Hide Nacos' built-in description of `public`, which is not informative.
    const text = entry.id === PUBLIC_NAMESPACE_ID ? '' : description
    return { ...entry, description: text ?? '', isCreated: description !== undefined }
  })
}
