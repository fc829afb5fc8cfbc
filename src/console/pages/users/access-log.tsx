import type { AccessRecordJson } from '../../../api/administration.ts'
import { denialTexts } from '../../components/denial-texts.ts'
import { accessTexts } from './texts.ts'

const LISTED_MAX = 8
/** A client seen within this time counts as active. */
const ACTIVE_MS = 600_000

/**
 * Returns the access records of clients seen in the last 10 minutes. `now` is the server's current
 * time.
 */
export function recentAccesses<T extends AccessRecordJson>(
  records: readonly T[],
  now: string,
): readonly T[] {
  return records.filter(({ last }) => Date.parse(now) - Date.parse(last) < ACTIVE_MS)
}

/** Lists access records: the client, its action, the namespace and any denial reason. */
export function AccessRecordList({ uses }: { uses: readonly AccessRecordJson[] }) {
  const texts = accessTexts()
  const reasons: Readonly<Record<string, string>> = denialTexts().reasons
  return (
    <ul>
      {uses
        .slice(0, LISTED_MAX)
        .map(({ address, program, account, namespace, does, why, resource }) => (
          <li key={`${address} ${program} ${account} ${namespace} ${does}`}>
            <span class="mono">{address}</span> {program} · {texts.actions[does]}{' '}
            {resource ?? namespace}
            {why !== undefined && ` · ${reasons[why]}`}
          </li>
        ))}
      {uses.length > LISTED_MAX && <li>…</li>}
    </ul>
  )
}
