import { useEffect, useState } from 'preact/hooks'
import type { ConfigClientsResponse } from '../../../api/configs.ts'
import type { ChangeJson } from '../../../api/history.ts'
import { useQuery, type QueryState } from '../../api/use-query.ts'
import { usePolling } from '../../api/use-polling.ts'
import type { ConfigIdParams } from '../config-list/publish.ts'

/** Poll interval while clients are switching versions. */
const FAST_POLL_MS = 2_000
const SLOW_POLL_MS = 10_000
/**
 * How long a client stays listed after the server stops reporting it. Long-polling clients
 * disappear briefly while they fetch new content.
 */
const GRACE_MS = 15_000

type Client = ConfigClientsResponse['clients'][number]

interface ClientsState {
  readonly response: ConfigClientsResponse
  /**
   * The time at which each client first disappeared from the server's response, by client address.
   */
  readonly missingSince: ReadonlyMap<string, number>
}

/** Tracks which config version each client has, polling faster after a publish. */
export function useConfigClients(
  configId: ConfigIdParams,
  isRelevant: (change: ChangeJson) => boolean,
): QueryState<ConfigClientsResponse> {
  const query = useQuery('GET /config/clients', { ...configId }, isRelevant)
  const [state, setState] = useState<ClientsState>()
  const { value, refetch } = query
  useEffect(() => {
    if (value !== undefined) setState((before) => withRecentClients(before, value, Date.now()))
  }, [value])
  const hasOutdated = state?.response.clients.some(({ isCurrent }) => !isCurrent) === true
  const isSettling = hasOutdated || (state?.missingSince.size ?? 0) > 0
  // Poll, because no event reports that a client starts or stops listening.
  usePolling(refetch, isSettling ? FAST_POLL_MS : SLOW_POLL_MS)
  return { ...query, value: state?.response }
}

/** Adds recently seen clients that are missing from the response, with their last version. */
function withRecentClients(
  before: ClientsState | undefined,
  response: ConfigClientsResponse,
  now: number,
): ClientsState {
  const present = new Set(response.clients.map(({ address }) => address))
  const missingSince = new Map<string, number>()
  const missing: Client[] = []
  for (const { address, md5, ...client } of before?.response.clients ?? []) {
    const since = before?.missingSince.get(address) ?? now
    if (present.has(address) || now - since > GRACE_MS) continue
    missingSince.set(address, since)
    missing.push({ ...client, address, md5, isCurrent: md5 === response.md5 })
  }
  return { response: { ...response, clients: [...response.clients, ...missing] }, missingSince }
}
