import { useQuery } from '../../api/use-query.ts'
import { PageHeader } from '../../components/page-header.tsx'
import { linkTo } from '../../foundation/router.ts'
import { shellTexts } from '../../foundation/texts.ts'
import { CALLERS_POLL_MS, CALLERS_SHOWN, CallersPanel } from '../callers/caller-panels.tsx'

/** Lists who has asked for the name of a record. */
export function RecordCallersPage({ name }: { name: string }) {
  const query = useQuery('GET /record/callers', { name, limit: CALLERS_SHOWN }, CALLERS_POLL_MS)
  const trail = <a href={linkTo(['records'])}>{shellTexts().records}</a>
  return (
    <>
      <PageHeader title={name.replace(/\.$/, '')} trail={trail} />
      <CallersPanel query={query} />
    </>
  )
}
