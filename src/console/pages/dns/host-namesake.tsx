import { me } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { linkTo } from '../../foundation/router.ts'
import { withoutDot } from './explanation-steps.tsx'
import { dnsTexts } from './texts.tsx'

interface Props {
  /** What the user has typed. */
  readonly typed: string
  /** The full name that the server has explained. */
  readonly explained: string
}

/**
 * This page takes one label for a service, whereas records and `dig` take it for a host. If a label
 * has both meanings, this note leads to the host.
 */
export function HostNamesake({ typed, explained }: Props) {
  const mayBeHost = /^[\w-]+$/.test(typed) && me.value?.mayReadRecords === true
  // The server completes the label, as it does for a change of records.
  const { value } = useQuery(mayBeHost ? 'GET /records' : undefined, { name: typed }, 'once')
  const host = value?.records[0]?.name
  if (host === undefined || withoutDot(host) === withoutDot(explained).toLowerCase()) return null
  return (
    <p class="note above offers">
      {dnsTexts().alsoHost(typed)}
      <a class="link" href={linkTo(['dns'], { name: host })}>
        {withoutDot(host)}
      </a>
    </p>
  )
}
