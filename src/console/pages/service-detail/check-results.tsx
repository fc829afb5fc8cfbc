import type { CheckResultJson } from '../../../api/services.ts'
import { describeCheckError } from '../../components/check-error-texts.ts'
import { StatusBadge } from '../../components/state.tsx'
import { Day, Time } from '../../components/time.tsx'
import { roleTexts } from './admin-texts.ts'
import { tabTexts } from './texts.tsx'

/** Describes the result of one health check. */
export function CheckResult({ result, error, ms, role, certificateExpiresAt }: CheckResultJson) {
  const texts = tabTexts()
  const cause = describeCheckError(error)
  const failure = result === 'untried' ? texts.untried(cause) : cause
  const icon = result === 'passed' ? 'well' : result === 'untried' ? 'warn' : 'bad'
  return (
    <span class="check-result">
      <StatusBadge icon={icon} text={result === 'passed' ? texts.passed : failure} />
      {role !== undefined && <span class="tag">{roleTexts()[role]}</span>}
      <span class="faint nowrap">{texts.inMs(ms)}</span>
      {certificateExpiresAt !== undefined && (
        <span class="faint">{texts.certificateUntil(<Day at={certificateExpiresAt} />)}</span>
      )}
    </span>
  )
}

/** Lists an instance's latest results, newest first. Phones show only the newest. */
export function CheckResults({ results }: { results: readonly CheckResultJson[] }) {
  if (results.length === 0) return <span class="faint">{tabTexts().noResults}</span>
  return (
    <ul>
      {results.map((result, i) => (
        <li key={result.at} class={i > 0 ? 'narrow' : undefined}>
          <Time at={result.at} seconds /> <CheckResult {...result} />
        </li>
      ))}
    </ul>
  )
}
