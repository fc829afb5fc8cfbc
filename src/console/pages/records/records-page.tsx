import { useState } from 'preact/hooks'
import type { RecordListResponse, RecordSetJson } from '../../../api/records.ts'
import { me } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { Button } from '../../components/button.tsx'
import { readOnlyReason } from '../../components/error-toast.ts'
import { Filter } from '../../components/filter.tsx'
import { Menu } from '../../components/menu.tsx'
import { PageHeader } from '../../components/page-header.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { DataTable } from '../../components/table.tsx'
import { currentRoute, linkTo } from '../../foundation/router.ts'
import { deleteRecord, displayName, labelOf } from './actions.ts'
import { ImportRecordsDialog } from './import-dialog.tsx'
import { readableText } from './readable-text.ts'
import { AddRecordDialog, EditRecordDialog } from './record-dialogs.tsx'
import { Tags } from './tags.tsx'
import { recordTexts } from './texts.ts'
import { ZonePanels } from './zone-panels.tsx'
import { callerTexts } from '../callers/texts.ts'

/** No event announces a change of records. */
const POLL_MS = 5_000
const NAMES_MAX = 200
const VALUES_SHOWN = 10

type OpenDialog = 'add' | 'import' | RecordSetJson | undefined

/** Lists the stored records and those of zone files, and changes the stored ones. */
export function RecordsPage() {
  const texts = recordTexts()
  const search = currentRoute.value.query.get('search') ?? ''
  const mayRead = me.value?.mayReadRecords !== false
  const params = { search, limit: NAMES_MAX }
  const query = useQuery(mayRead ? 'GET /records' : undefined, params, POLL_MS)
  const [open, setOpen] = useState<OpenDialog>()
  const dialog = { onClose: () => setOpen(undefined), refetch: query.refetch }
  const disabledReason = readOnlyReason(me.value?.mayWriteRecords === true)
  if (!mayRead) return <PageHeader title={texts.title} note={texts.notPermitted} />
  return (
    <>
      <PageHeader title={texts.title} note={query.value && texts.summary(query.value.count)}>
        <div class="actions">
          <Button text={texts.import} {...{ disabledReason }} onClick={() => setOpen('import')} />
          <Button
            variant="main"
            text={texts.add}
            {...{ disabledReason }}
            onClick={() => setOpen('add')}
          />
        </div>
      </PageHeader>
      <section class="panel">
        <div class="filters">
          <Filter label={texts.filter} hint={texts.hint} />
        </div>
        <QueryResult query={query}>
          {(list) =>
            list.count > 0 ? (
              <RecordTable {...list} onEdit={setOpen} refetch={query.refetch} />
            ) : (
              <p class="empty-page">{search === '' ? texts.none : texts.noMatches}</p>
            )
          }
        </QueryResult>
      </section>
      <ZonePanels refetchRecords={query.refetch} />
      {open === 'add' && <AddRecordDialog {...dialog} />}
      {open === 'import' && <ImportRecordsDialog {...dialog} />}
      {typeof open === 'object' && <EditRecordDialog set={open} {...dialog} />}
    </>
  )
}

interface RowActions {
  readonly onEdit: (set: RecordSetJson) => void
  readonly refetch: () => void
}

function RecordTable({ count, records, onEdit, refetch }: RecordListResponse & RowActions) {
  const texts = recordTexts()
  return (
    <>
      <DataTable
        variant="records"
        caption={texts.title}
        heads={[
          texts.name,
          texts.type,
          texts.value,
          [texts.ttl, 'num narrow'],
          [texts.actions, 'hidden'],
        ]}
      >
        {records.map((set) => (
          <Row key={`${labelOf(set)} ${set.source} ${set.zone}`} {...{ set, onEdit, refetch }} />
        ))}
      </DataTable>
      {count > records.length && <p class="foot">{texts.onlyFirst(records.length)}</p>}
    </>
  )
}

function Row({ set, onEdit, refetch }: RowActions & { set: RecordSetJson }) {
  const texts = recordTexts()
  const { name, type, ttl, values, reverse, owner, source, isServed, mayChange } = set
  const tags = [
    reverse.length > 0 && texts.hasReverse,
    set.short && texts.hasShort,
    owner !== null && texts.owner(owner),
    source !== 'stored' && texts[source],
    !isServed && texts.notServed,
    set.isBesideAlias === true && texts.besideAlias,
  ]
  return (
    <tr>
      <td>
        <a
          class="name"
          href={linkTo(['dns'], { name, type: /^(?:ALIAS|UNREADABLE)$/.test(type) ? 'A' : type })}
        >
          {breakAtDots(displayName(name))}
        </a>
      </td>
      <td>{type}</td>
      <td class="long tall">
        <div class="record-value">
          <div>
            {values.slice(0, VALUES_SHOWN).map((value) => (
              <div key={value} class="mono">
                {formatValue(type, value)}
              </div>
            ))}
            {values.length > VALUES_SHOWN && <div>…</div>}
          </div>
          {set.note !== null && <div class="quiet">{set.note}</div>}
          <Tags tags={tags} />
          {set.target && <Target {...set.target} />}
        </div>
      </td>
      <td class="num narrow">{type === 'ALIAS' ? texts.ttlOfService : ttl}</td>
      <td class="num record-actions">
        <a class="quiet nowrap" href={linkTo(['records', name])}>
          {callerTexts().callers}
        </a>{' '}
        {mayChange && (
          <Menu label={texts.actionsOf(labelOf(set))}>
            <Button variant="small plain" text={texts.edit} onClick={() => onEdit(set)} />
            <Button
              variant="small plain"
              text={texts.remove}
              onClick={() => deleteRecord(set).then(refetch)}
            />
          </Menu>
        )}
      </td>
    </tr>
  )
}

function formatValue(type: string, value: string) {
  if (type === 'TXT') return readableText(value)
  return type === 'A' ? value : breakAtDots(value)
}

/** Lets a narrow column wrap a name between its labels. */
function breakAtDots(text: string) {
  return text.split(/(?<=\.)/).flatMap((label, i) => [label, <wbr key={i} />])
}

function Target({ state, service }: NonNullable<RecordSetJson['target']>) {
  if (state === 'ok' && service === undefined) return null
  const text = recordTexts().targets[state]
  const href =
    service && linkTo(['services', service.group, service.name], { namespace: service.namespace })
  return (
    <div class={state === 'ok' ? 'quiet' : 'broken-target'}>
      {href ? <a href={href}>{text}</a> : text}
    </div>
  )
}
