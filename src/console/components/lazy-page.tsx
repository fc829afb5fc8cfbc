import type { ComponentType } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { probeFile, ApiRequestError } from '../api/client.ts'
import { onLiveEvent } from '../api/live.ts'
import { Loading, QueryError } from './query-result.tsx'
import { UpdateBanner } from './update-banner.tsx'

/** Wraps a page with large dependencies so that it is loaded only when first opened. */
export function lazyPage<Props extends object>(
  load: () => Promise<ComponentType<Props>>,
): ComponentType<Props> {
  let loaded: ComponentType<Props> | undefined
  return function LazyPage(props: Props) {
    const [Page, setPage] = useState(() => loaded)
    const [refusal, setRefusal] = useState<ApiRequestError>()
    const begin = (): void => {
      setRefusal(undefined)
      loadOrDiagnose(load).then(
        (page) => {
          loaded = page
          setPage(() => page)
        },
        (error: unknown) => {
          setRefusal(
            error instanceof ApiRequestError ? error : new ApiRequestError(-1, String(error)),
          )
        },
      )
    }
    useEffect(() => {
      if (loaded !== undefined) return undefined
      begin()
      return onLiveEvent((event) => {
        if (event === 'back' && loaded === undefined) begin()
      })
    }, [])
    if (Page !== undefined) return <Page {...props} />
    if (refusal === undefined) return <Loading />
    if (refusal.status === 404) return <UpdateBanner />
    // Some browsers never retry a failed script import, so reload the page instead.
    return <QueryError refusal={refusal} refetch={refusal.status === 0 ? begin : reload} />
  }
}

/**
 * Loads a page's JavaScript module. If that fails, a test request to the server finds the cause.
 * Status 404 means that a server upgrade replaced the scripts, and status 0 that the server is
 * unreachable; both reject with an `ApiRequestError`. If the test request succeeds, the load is
 * retried once.
 */
async function loadOrDiagnose<Page>(load: () => Promise<Page>): Promise<Page> {
  try {
    return await load()
  } catch {
    // This script's file name changes with an upgrade.
    await probeFile(import.meta.url)
    return await load()
  }
}

function reload(): void {
  location.reload()
}
