import { authorizedUrl } from '../../api/client.ts'
import { useQuery } from '../../api/use-query.ts'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { DataTable } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { backupTexts } from './backup-texts.ts'
import { formatByteSize } from './format-bytes.ts'

const LISTED_MAX = 5

/** Offers downloads of a fresh backup of all durable data and of the recent daily backups. */
export function BackupPanel() {
  const texts = backupTexts()
  const query = useQuery('GET /backups', { limit: LISTED_MAX })
  const { value } = query
  return (
    <Panel title={texts.title} end={value?.dailyAt && texts.everyDay(value.dailyAt)}>
      <DataTable caption={texts.title}>
        <tr>
          <td>{texts.now}</td>
          <td />
          <td class="num">
            <Download label={texts.now} name={undefined} />
          </td>
        </tr>
        {value?.backups.map(({ name, at, bytes }) => (
          <tr key={name}>
            <td>
              <Time at={at} withClock />
            </td>
            <td class="num">{formatByteSize(bytes)}</td>
            <td class="num">
              <Download label={name} name={name} />
            </td>
          </tr>
        ))}
      </DataTable>
      <QueryResult query={query}>
        {({ count, folder, dailyAt }) => (
          <p class="foot">
            {texts.contents} {count > 0 && texts.location(count, folder)}{' '}
            {dailyAt === null && texts.none}
          </p>
        )}
      </QueryResult>
    </Panel>
  )
}

/** A download link for the stored backup `name`, or for a fresh backup if `name` is undefined. */
function Download({ label, name }: { label: string; name: string | undefined }) {
  const texts = backupTexts()
  return (
    <a
      class="button small"
      href={authorizedUrl('GET /backup', { name })}
      download={name ?? 'cairn.backup'}
    >
      {texts.download}
      <span class="hidden">: {label}</span>
    </a>
  )
}
