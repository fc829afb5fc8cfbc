import type { ForwardingResponse } from '../../../api/dns.ts'
import { useQuery } from '../../api/use-query.ts'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { StatusBadge } from '../../components/state.tsx'
import { DataTable } from '../../components/table.tsx'
import { number } from '../../i18n.ts'
import { FlushCache } from './flush-cache.tsx'
import { forwardingTexts } from './texts.tsx'

/** Poll interval for the state of the upstream servers. */
const POLL_MS = 5_000

const ICONS = { well: 'well', unused: 'off', silent: 'bad', looping: 'bad' } as const

/** Lists the upstream DNS servers and their health. */
export function ForwardingPanel() {
  const texts = forwardingTexts()
  const query = useQuery('GET /dns/forwarding', {}, POLL_MS)
  const { hits = 0, misses = 0 } = query.value?.cache ?? {}
  const isDown = (query.value?.routes ?? []).some(
    ({ servers, down }) => down.length > 0 && down.length === servers.length,
  )
  return (
    <Panel title={texts.title} end={hits + misses > 0 && texts.cached(hits / (hits + misses))}>
      <QueryResult query={query}>
        {({ servers, routes }) =>
          servers.length === 0 ? (
            <p class="inset quiet">{texts.disabled}</p>
          ) : (
            <DataTable variant="upstreams" caption={texts.title}>
              {servers.map((upstream) => (
                <Server
                  key={upstream.server}
                  {...upstream}
                  suffixes={suffixesOf(upstream.server, routes)}
                />
              ))}
            </DataTable>
          )
        }
      </QueryResult>
      {(query.value?.servers.length ?? 0) > 0 && <FlushCache isDown={isDown} />}
    </Panel>
  )
}

type ServerProps = ForwardingResponse['servers'][number] & { readonly suffixes: readonly string[] }

function Server(props: ServerProps) {
  const { server, state, failure, tookMs, answers, errors, silences, suffixes } = props
  const texts = forwardingTexts()
  const failed = errors + silences
  return (
    <tr>
      <td>
        <span class="mono">{server}</span>
        {tookMs !== null && <small class="quiet under">{number(tookMs, 1)} ms</small>}
        {suffixes.length > 0 && <small class="quiet under">{texts.only(suffixes)}</small>}
      </td>
      <td>
        <StatusBadge
          icon={ICONS[state]}
          variant={state === 'unused' ? '' : undefined}
          text={texts.states[failure ?? state]}
        />
        {failed > 0 && (
          <small class="quiet under">
            {texts.failed(failed, Math.max(failed, answers + silences))}
          </small>
        )}
      </td>
    </tr>
  )
}

/**
 * Returns the domain suffixes whose queries are forwarded to the upstream `server`. Returns an
 * empty list if it is a default upstream, which handles the root suffix `.`.
 */
function suffixesOf(server: string, routes: ForwardingResponse['routes']): readonly string[] {
  const suffixes = routes.filter(({ servers }) => servers.includes(server))
  const names = suffixes.map(({ suffix }) => suffix)
  return names.includes('.') ? [] : names
}
