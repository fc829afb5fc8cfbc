import type { BridgeJson } from '../../../api/bridges.ts'
import type { WebhooksResponse } from '../../../api/webhooks.ts'
import { me } from '../../api/me.ts'
import { useQuery, type QueryState } from '../../api/use-query.ts'

const POLL_MS = 10_000

/** Polls the status of all bridges. Sends no request unless the user is an administrator. */
export function useBridges(): QueryState<readonly BridgeJson[]> {
  const route = me.value?.isAdmin === true ? 'GET /bridges' : undefined
  const query = useQuery(route, { queryHolders: true }, POLL_MS)
  return query
}

/** Polls the status of all webhooks. Sends no request unless the user is an administrator. */
export function useWebhooks(): QueryState<WebhooksResponse> {
  const route = me.value?.isAdmin === true ? 'GET /webhooks' : undefined
  const query = useQuery(route, {}, POLL_MS)
  return query
}
