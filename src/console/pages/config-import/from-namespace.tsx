import { useMemo } from 'preact/hooks'
import type { Me } from '../../../api/administration.ts'
import type { ConfigListResponse } from '../../../api/configs.ts'
import { otherNamespaces } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { currentRoute, linkTo, namespaceId, updateRouteQuery } from '../../shell/router.ts'
import { namespaceOptions } from '../../components/select.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { selectedConfigsIn } from '../config-list/selection.ts'
import { ImportFlow, ImportHeader } from './import-flow.tsx'
import { namespaceReader } from './copy.ts'
import type { ImportSource } from './plan.ts'
import { importTexts } from './texts.ts'

/** Compares the configs of this namespace with those of another. */
export function FromNamespace() {
  const texts = importTexts()
  const namespaces = otherNamespaces.value
  const requestedId = currentRoute.value.query.get('from')
  const from = namespaces.find(({ id }) => id === requestedId) ?? namespaces[0]
  if (from === undefined) {
    return (
      <>
        <ImportHeader title={texts.compare} />
        <section class="panel empty-page">{texts.noOther}</section>
      </>
    )
  }
  return <NamespaceComparison key={from.id} {...from} />
}

function NamespaceComparison({ id, name, mayWriteConfigs }: Me['namespaces'][number]) {
  const texts = importTexts()
  const sourceQuery = useQuery<ConfigListResponse>('cairn/v1/configs', { namespaceId: id })
  const selected = selectedConfigsIn(id)
  const isSelectionOnly = selected.size > 0 && currentRoute.value.query.get('chosen') !== null
  const { path, query } = currentRoute.value
  const reversed = { namespace: id, from: namespaceId.value || 'public', chosen: '' }
  const href = linkTo(path, { ...Object.fromEntries(query), ...reversed })
  const source = useMemo((): ImportSource | undefined => {
    if (sourceQuery.value === undefined) return undefined
    const { count, configs: offers } = sourceQuery.value
    const only = isSelectionOnly ? selected : undefined
    const other = { id, mayWrite: mayWriteConfigs, href, refetch: sourceQuery.refetch }
    return {
      name,
      isArchive: false,
      offers,
      isCut: count > offers.length,
      only,
      read: namespaceReader(id),
      other,
    }
  }, [sourceQuery.value, selected, isSelectionOnly, mayWriteConfigs, href])
  const choice = (
    <label class="from">
      {texts.with}
      <select
        class="button"
        value={id}
        onChange={({ currentTarget }) =>
          updateRouteQuery({ from: currentTarget.value, chosen: '' })
        }
      >
        {namespaceOptions(otherNamespaces.value)}
      </select>
    </label>
  )
  if (source !== undefined) {
    return (
      <ImportFlow title={texts.compare} source={source}>
        {choice}
      </ImportFlow>
    )
  }
  return (
    <>
      <ImportHeader title={texts.compare} />
      <QueryResult query={sourceQuery}>{() => null}</QueryResult>
    </>
  )
}
