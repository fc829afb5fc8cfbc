import type { ZonesResponse } from '../../../api/dns.ts'
import { me } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { StatusBadge } from '../../components/state.tsx'
import { DataTable } from '../../components/table.tsx'
import { zoneTexts } from './texts.tsx'

/** Poll interval for the zone list, so that fixes to a zone file appear promptly. */
const POLL_MS = 5_000

/**
 * Lists the zones that this server is authoritative for: the zone generated from registered
 * services, the stored zones, and each zone loaded from a file, with its errors.
 */
export function ZonesPanel() {
  const texts = zoneTexts()
  const query = useQuery('GET /dns/zones', {}, POLL_MS)
  const { value: all } = useQuery(me.value?.mayReadRecords ? 'GET /zones' : undefined, {}, 'once')
  const stored = all?.zones.filter(({ source, state }) => source === 'stored' && state === 'served')
  const { zone = '', namespaces = [] } = me.value ?? {}
  const services = namespaces.reduce((sum, entry) => sum + entry.services, 0)
  return (
    <Panel title={texts.zones}>
      <QueryResult query={query}>
        {({ zones }) => (
          <DataTable caption={texts.zones}>
            <tr>
              <td class="mono">{zone}.</td>
              <td class="quiet">{texts.services(services)}</td>
              <td>
                <ZoneStatus errors={0} records={services} />
              </td>
            </tr>
            {stored?.map((entry) => (
              <Row key={entry.zone} {...entry} errors={0} mistakes={[]} />
            ))}
            {zones.map((entry) => (
              <Row key={entry.zone} {...entry} />
            ))}
          </DataTable>
        )}
      </QueryResult>
    </Panel>
  )
}

function Row({ zone, records, errors, mistakes }: ZonesResponse['zones'][number]) {
  const texts = zoneTexts()
  const servesPrevious = records > 0
  return (
    <>
      <tr class={errors > 0 ? 'open' : ''}>
        <td class="mono">{zone}</td>
        <td class="quiet">{texts.records(records)}</td>
        <td>
          <ZoneStatus errors={errors} records={records} />
        </td>
      </tr>
      {errors > 0 && (
        <tr class="more">
          <td colSpan={3}>
            <div class={`note ${servesPrevious ? 'warn' : 'bad'}`}>
              <span>
                {servesPrevious ? texts.oldServed(errors) : texts.notServed(errors)}
                {mistakes.map((message) => (
                  <code key={message} class="mistake">
                    {message}
                  </code>
                ))}
              </span>
            </div>
          </td>
        </tr>
      )}
    </>
  )
}

function ZoneStatus({ errors, records }: { errors: number; records: number }) {
  const icon = errors === 0 ? 'well' : records > 0 ? 'warn' : 'bad'
  return <StatusBadge icon={icon} text={zoneTexts()[icon]} />
}
