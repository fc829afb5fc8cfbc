import type { SettingsResponse } from '../../../api/administration.ts'
import { me } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { currentRoute } from '../../foundation/router.ts'
import { Filter } from '../../components/filter.tsx'
import { PageHeader } from '../../components/page-header.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { DataTable } from '../../components/table.tsx'
import { settingsTexts } from './texts.ts'

/**
 * The value of a setting's `from` field when the setting was not configured and has its default
 * value.
 */
const DEFAULT = 'default'

/** Lists every setting of this server with its value and source. */
export function SettingsPage() {
  const texts = settingsTexts()
  const isAdmin = me.value?.isAdmin === true
  return (
    <>
      <PageHeader title={texts.title} note={isAdmin && texts.howToChange} />
      {isAdmin ? <SettingsPanel /> : <p class="note panel">{texts.onlyAdmins}</p>}
    </>
  )
}

function SettingsPanel() {
  const texts = settingsTexts()
  const query = useQuery('GET /settings')
  const pending = query.value?.settings.filter(({ needsRestart }) => needsRestart) ?? []
  return (
    <section class="panel">
      {pending.length > 0 && (
        <p class="note warn within">{texts.restartPending(pending.map(({ name }) => name))}</p>
      )}
      <div class="filters">
        <Filter label={texts.filter} hint={texts.hint} />
      </div>
      <QueryResult query={query}>{(response) => <List {...response} />}</QueryResult>
    </section>
  )
}

function List({ settings }: SettingsResponse) {
  const texts = settingsTexts()
  const search = (currentRoute.value.query.get('search') ?? '').trim().toLowerCase()
  const matching = settings.filter(({ name, value }) =>
    `${name} ${value}`.toLowerCase().includes(search),
  )
  // List explicitly configured settings first.
  const rows = matching.toSorted((a, b) => Number(a.from === DEFAULT) - Number(b.from === DEFAULT))
  if (rows.length === 0) return <p class="empty-page">{texts.noMatches}</p>
  return (
    <>
      <div class="scroll">
        <DataTable
          caption={texts.title}
          heads={[texts.name, texts.value, [texts.source, 'narrow']]}
        >
          {rows.map(({ name, value, from, isUnset, needsRestart }) => (
            <tr key={name}>
              <td class="setting mono">
                {name.split(/(?<=[._])/).map((part) => (
                  <>
                    {part}
                    <wbr />
                  </>
                ))}
              </td>
              <td class="setting mono">
                {value ?? <span class="faint">{isUnset ? texts.unset : texts.secret}</span>}
                {needsRestart && <span class="tag warn long after">{texts.untilRestart}</span>}
              </td>
              <td class={`setting narrow ${from === DEFAULT ? 'faint' : ''}`}>
                {from === DEFAULT ? texts.byDefault : from}
              </td>
            </tr>
          ))}
        </DataTable>
      </div>
      <p class="foot">{texts.shown(rows.length, settings.length)}</p>
    </>
  )
}
