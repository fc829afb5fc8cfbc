import { me, namespaceLabel } from '../api/me.ts'
import { namespaceId } from '../foundation/router.ts'
import { shellTexts } from '../foundation/texts.ts'

/** Labels a row of a list that spans namespaces. Shows nothing if only one namespace exists. */
export function NamespaceTag({ id }: { id: string }) {
  const isOnly = me.value?.namespaces.length === 1 && id === namespaceId.value
  if (isOnly) return null
  return (
    <span class="tag long" title={`${shellTexts().namespace}: ${id}`}>
      {namespaceLabel(id)}
    </span>
  )
}
