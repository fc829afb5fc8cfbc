import type { Me } from '../../../api/administration.ts'

/**
 * Response of `GET /nacos/v3/admin/core/namespace/list`: the explicitly created namespaces, in the
 * Nacos envelope.
 */
export interface CreatedNamespaces {
  readonly data: readonly {
    readonly namespace: string
    readonly namespaceDesc: string
  }[]
}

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

/** The ID of the built-in namespace, which cannot be renamed or deleted. */
export const PUBLIC_NAMESPACE_ID = 'public'

export function buildNamespaceRows(
  visible: Me['namespaces'],
  created: CreatedNamespaces['data'],
): readonly NamespaceListItem[] {
  const descriptions = new Map(
    created.map(({ namespace, namespaceDesc }) => [
      namespace || PUBLIC_NAMESPACE_ID,
      namespaceDesc,
    ]),
  )
  return visible.map((entry) => {
    const description = descriptions.get(entry.id)
    // Hide Nacos' built-in description of `public`, which is not informative.
    const text = entry.id === PUBLIC_NAMESPACE_ID ? '' : description
    return { ...entry, description: text ?? '', isCreated: description !== undefined }
  })
}
