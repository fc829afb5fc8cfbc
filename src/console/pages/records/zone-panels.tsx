import { useState } from 'preact/hooks'
import type { ZoneJson, ZoneKeyJson } from '../../../api/records.ts'
import { me } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { Button } from '../../components/button.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { DataTable } from '../../components/table.tsx'
import { number } from '../../i18n.ts'
import { deleteKey, deleteZone, displayName } from './actions.ts'
import { AddKeyDialog } from './key-dialog.tsx'
import { Tags } from './tags.tsx'
import { recordTexts } from './texts.ts'
import { zoneKeyTexts } from './zone-texts.ts'

/** Listing the zones counts all their records. */
const POLL_MS = 15_000

/** Lists the zones, and for an administrator, the keys of the stored ones. */
export function ZonePanels({ refetchRecords }: { refetchRecords: () => void }) {
  const texts = zoneKeyTexts()
  const { value, refetch } = useQuery('GET /zones', {}, POLL_MS)
  const remove = (zone: ZoneJson): Promise<void> =>
    deleteZone(zone).then(refetch).then(refetchRecords)
  const zones = value?.zones ?? []
  const stored = zones.filter(({ source, state }) => source === 'stored' && state !== 'importing')
  if (zones.length === 0) return null
  return (
    <div class="stack lower">
      <Panel title={texts.zones}>
        <DataTable
          caption={texts.zones}
          heads={[
            texts.zone,
            [texts.records, 'num'],
            [texts.serial, 'num narrow'],
            [recordTexts().actions, 'hidden'],
          ]}
        >
          {zones.map((zone) => (
            <ZoneRow key={`${zone.zone} ${zone.source}`} {...zone} onDelete={() => remove(zone)} />
          ))}
        </DataTable>
      </Panel>
      {me.value?.isAdmin === true && stored.length > 0 && (
        <KeysPanel zones={stored.map(({ zone }) => zone)} />
      )}
    </div>
  )
}

function ZoneRow(props: ZoneJson & { onDelete: () => Promise<void> }) {
  const { zone, source, state, records, serial, onDelete } = props
  const tags = [
    source === 'file' && recordTexts().file,
    state !== 'served' && zoneKeyTexts().states[state],
  ]
  return (
    <tr>
      <td class="long">
        {displayName(zone) || zone} <Tags tags={tags} />
      </td>
      <td class="num">{number(records)}</td>
      <td class="num narrow">{serial}</td>
      <td class="num">
        {source === 'stored' && me.value?.isAdmin === true && (
          <Button
            variant="small plain"
            text={recordTexts().remove}
            label={zoneKeyTexts().removeZoneLabel(displayName(zone))}
            onClick={onDelete}
          />
        )}
      </td>
    </tr>
  )
}

function KeysPanel({ zones }: { zones: readonly string[] }) {
  const texts = zoneKeyTexts()
  const query = useQuery('GET /zone/keys', {}, POLL_MS)
  const { refetch } = query
  const [isAdding, setAdding] = useState(false)
  const add = <Button variant="small" text={texts.add} onClick={() => setAdding(true)} />
  return (
    <Panel title={texts.keys} end={add}>
      <QueryResult query={query}>
        {({ keys }) =>
          keys.length === 0 ? (
            <p class="empty-page">{texts.none}</p>
          ) : (
            <DataTable
              caption={texts.keys}
              heads={[texts.key, texts.mayChange, [recordTexts().actions, 'hidden']]}
            >
              {keys.map((key) => (
                <KeyRow key={key.name} {...key} refetch={refetch} />
              ))}
            </DataTable>
          )
        }
      </QueryResult>
      {isAdding && <AddKeyDialog {...{ zones, refetch }} onClose={() => setAdding(false)} />}
    </Panel>
  )
}

function KeyRow({ refetch, ...key }: ZoneKeyJson & { refetch: () => void }) {
  const texts = zoneKeyTexts()
  return (
    <tr>
      <td class="long tall">
        {key.name} <Tags tags={[key.isHidden && texts.isHidden]} />
      </td>
      <td class="long tall">
        {key.zones.map(displayName).join(', ')}: {key.names.join(', ') || texts.allNames}{' '}
        <Tags tags={[...key.types, key.mayTransfer && texts.transfers]} />
      </td>
      <td class="num">
        <Button
          variant="small plain"
          text={recordTexts().remove}
          label={texts.removeLabel(key.name)}
          onClick={() => deleteKey(key.name).then(refetch)}
        />
      </td>
    </tr>
  )
}
