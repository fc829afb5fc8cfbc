import { useMemo } from 'preact/hooks'
import type { Me } from '../../../api/administration.ts'
import { me, namespaceLabel, otherNamespaces } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { currentRoute, linkTo, namespaceId, updateRouteQuery } from '../../foundation/router.ts'
import { namespaceOptions } from '../../components/select.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { findCloneRequest, hasRenames, type CloneRequest } from '../config-list/clone-request.ts'
import { ImportFlow, ImportHeader } from './import-flow.tsx'
import { namespaceReader } from './copy.ts'
import { renameSource, type ImportSource } from './plan.ts'
import { importTexts } from './texts.ts'

/** Events announce only the changes of the selected namespace, which is the target. */
const POLL_MS = 5_000

/** Compares the configs of this namespace with those of another. */
export function FromNamespace() {
  const texts = importTexts()
  const namespaces = otherNamespaces.value
  const { query } = currentRoute.value
  const requestedId = query.get('from')
  const chosen = query.get('chosen')
  const request = useMemo(() => (chosen === null ? undefined : findCloneRequest(chosen)), [chosen])
  if (chosen !== null && request?.from !== requestedId) {
    return (
      <>
        <ImportHeader title={texts.compare} />
        <section class="panel empty-page">
          {texts.selectionGone}
          <a
            class="button small"
            href={linkTo(['configs'], { namespace: requestedId ?? undefined })}
          >
            {texts.selectAgain}
          </a>
        </section>
      </>
    )
  }
  // Only clones, which may be renamed, can come from the current namespace.
  const sources = request === undefined ? namespaces : me.value?.namespaces
  const from = sources?.find(({ id }) => id === requestedId) ?? namespaces[0]
  if (from === undefined) {
    return (
      <>
        <ImportHeader title={texts.compare} />
        <section class="panel empty-page">{texts.noOther}</section>
      </>
    )
  }
  return <NamespaceComparison key={`${from.id} ${chosen}`} from={from} names={request?.names} />
}

interface ComparisonProps {
  readonly from: Me['namespaces'][number]
  /** The configs to clone. If undefined, the whole namespace is compared. */
  readonly names: CloneRequest['names'] | undefined
}

function NamespaceComparison({ from: { id, mayWriteConfigs }, names }: ComparisonProps) {
  const name = namespaceLabel(id)
  const isRenamed = names !== undefined && hasRenames(names)
  const texts = importTexts()
  const sourceQuery = useQuery('GET /configs', { namespaceId: id }, POLL_MS)
  const { path, query } = currentRoute.value
  const reversed = { namespace: id, from: namespaceId.value, chosen: '' }
  const href = linkTo(path, { ...Object.fromEntries(query), ...reversed })
  const source = useMemo((): ImportSource | undefined => {
    if (sourceQuery.value === undefined) return undefined
    const { count, configs } = sourceQuery.value
    const offers = configs.filter(({ isGrayOnly }) => !isGrayOnly)
    const only = names && new Set(names.keys())
    const other = { id, mayWrite: mayWriteConfigs, href }
    const whole = {
      name,
      isArchive: false,
      offers,
      isCut: count > configs.length,
      only,
      read: namespaceReader(id),
      refetch: sourceQuery.refetch,
    }
    return isRenamed ? renameSource(whole, names) : { ...whole, other }
  }, [sourceQuery.value, names, name, mayWriteConfigs, href])
  const choice = !isRenamed && (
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
      <ImportFlow
        title={names === undefined ? texts.compare : texts.cloneFrom(name)}
        source={source}
        sourceQuery={sourceQuery}
      >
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
