import { createContext, type ComponentChildren } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import { disconnectedSince } from '../api/live.ts'
import type { QueryState } from '../api/use-query.ts'
import { namespaceId } from '../foundation/router.ts'
import { describeServerError } from '../foundation/server-errors.ts'
import { shellTexts } from '../foundation/texts.ts'
import { Button } from './button.tsx'

/** Delay before the loading skeleton appears, so that fast responses do not flash it. */
const SKELETON_DELAY_MS = 300

/** A permission that no role for a namespace includes. */
export type ServerPermission = 'admin' | 'records'

/** What the user should ask for after a denial. Undefined means the selected namespace. */
export const NeededPermission = createContext<ServerPermission | 'metrics' | undefined>(undefined)

/** Renders a query's data, loading state or error, without affecting the rest of the page. */
export function QueryResult<Data>({
  query,
  children,
}: {
  query: Pick<QueryState<Data>, 'value' | 'refusal' | 'refetch'>
  children: (data: Data) => ComponentChildren
}) {
  const { value, refusal, refetch } = query
  if (value !== undefined) {
    // The banner at the top already reports the disconnection for the whole page.
    const isReported = refusal?.status === 0 && disconnectedSince.value !== undefined
    return (
      <>
        {refusal !== undefined && !isReported && <QueryError {...{ refusal, refetch }} />}
        {children(value)}
      </>
    )
  }
  return refusal === undefined ? <Loading /> : <QueryError {...{ refusal, refetch }} />
}

export function QueryError({
  refusal,
  refetch,
}: Required<Pick<QueryState<unknown>, 'refetch'>> & {
  refusal: NonNullable<QueryState<unknown>['refusal']>
}) {
  const texts = shellTexts()
  const needed = useContext(NeededPermission)
  const { status } = refusal
  if (status === 401) return <p class="note">{texts.signInFirst}</p>
  if (status === 403) {
    return (
      <p class="note">
        <span>
          <b>{texts.permissionDenied}</b>{' '}
          {needed === undefined
            ? texts.requestPermission(namespaceId.value)
            : texts.requestAccess[needed]}
        </span>
      </p>
    )
  }
  return (
    <div class="note bad" role="alert">
      <span>
        <b>{status === 0 ? texts.unreachable : texts.loadFailed}</b>{' '}
        {status !== 0 && describeServerError(refusal)}
      </span>
      <span class="end">
        <Button variant="small" text={texts.retry} onClick={refetch} />
      </span>
    </div>
  )
}

/** A loading skeleton that appears after a short delay. */
export function Loading() {
  const [isVisible, setVisible] = useState(false)
  useEffect(() => {
    const timer = setTimeout(() => setVisible(true), SKELETON_DELAY_MS)
    return () => clearTimeout(timer)
  }, [])
  if (!isVisible) return null
  return (
    <div class="waiting" role="status">
      <span class="hidden">{shellTexts().loading}</span>
      <i />
      <i />
      <i />
    </div>
  )
}
