import type { ChangeJson } from '../../api/history.ts'
import { linkTo } from '../foundation/router.ts'
import { describeCheckError } from './check-error-texts.ts'
import { describeEdits } from './edit-texts.ts'
import { failureTexts } from './failure-texts.ts'
import { feedTexts, instanceTexts, subjectTexts } from './feed-texts.ts'
import { isNear, pairChanges, type ChangeRow } from './pair-changes.ts'
import { Time } from './time.tsx'

const NAMED_FAILURES_MAX = 3

/**
 * Lists changes, newest first. With `isNamed`, each row also names the affected service, config or
 * member.
 */
export function ChangeFeed({
  changes,
  isNamed = false,
  max = Infinity,
  isCut = false,
}: {
  changes: readonly ChangeJson[]
  isNamed?: boolean
  max?: number
  /** Set if older changes are missing, so that the last row may stand for more than it counts. */
  isCut?: boolean
}) {
  if (changes.length === 0) return <p class="inset quiet">{feedTexts().empty}</p>
  const rows = mergePublishes(mergeInstanceChanges(changes))
  return (
    <ul class="feed">
      {rows.slice(0, max).map((change) => (
        <li key={`${change.at}${change.name}${change.what}${change.instance}`}>
          <Time at={change.at} seconds />
          <div>
            <ChangeSentence change={change} isNamed={isNamed} />
            {isCut && change === rows.at(-1) && change.count > 1 && feedTexts().orMore}
            <ChangeCauses change={change} />
            {change.by !== null && <small>{feedTexts().by(change.by)}</small>}
          </div>
        </li>
      ))}
    </ul>
  )
}

/** Shows the check error behind a change. A row of several failures names the first instances. */
export function ChangeCauses({ change }: { change: ChangeRow }) {
  const { count, error, what, parts = [] } = change
  if (count === 1)
    return error === undefined ? null : <small class="failure">{describeCheckError(error)}</small>
  if (what !== 'unhealthy') return null
  return (
    <>
      {parts.map(({ instance, error: code }) => (
        <small key={instance} class="failure">
          {code === undefined
            ? instance
            : failureTexts().withCause(instance ?? '', describeCheckError(code))}
        </small>
      ))}
      {parts.length > 0 && parts.length < count && (
        <small class="failure">{failureTexts().more(count - parts.length)}</small>
      )}
    </>
  )
}

/** Describes one change. `isNamed` adds the subject's name and a link to its page. */
export function ChangeSentence({ change, isNamed }: { change: ChangeRow; isNamed: boolean }) {
  const { subject, namespace, group, name } = change
  if (name === '') return describeBulkChange(change)
  const text = releaseOf(change) === undefined ? describeChange(change) : <Release {...change} />
  if (!isNamed) return text
  if (subject === 'member') {
    return (
      <>
        <b>{name}</b> {text}
      </>
    )
  }
  const page = subject === 'config' ? 'configs' : 'services'
  return (
    <>
      <a href={linkTo([page, group, name], { namespace })}>{name}</a>{' '}
      {group !== 'DEFAULT_GROUP' && <span class="tag long">{group}</span>} {text}
    </>
  )
}

/** Returns the edit that holds the version numbers of a config's new formal release. */
function releaseOf({ subject, edits }: ChangeJson) {
  return subject === 'config' ? edits?.find(({ field }) => field === 'version') : undefined
}

/** Describes a publish with its version, which links to the diff, and its change message. */
function Release(change: ChangeJson) {
  const { namespace, group, name, edits } = change
  const { from = '', to = '' } = releaseOf(change) ?? {}
  const note = edits?.find(({ field }) => field === 'note')?.to
  const others = edits?.filter(({ field }) => field !== 'version' && field !== 'note') ?? []
  const version = feedTexts().version(to)
  const diff = linkTo(['configs', group, name, 'history'], { namespace, from, to })
  return (
    <>
      {subjectTexts().published}{' '}
      {from === '' ? (
        version
      ) : (
        <a class="link" href={diff}>
          {version}
        </a>
      )}{' '}
      {note !== undefined && <q>{note}</q>}
      {others.length > 0 && ` (${describeEdits(others, true)})`}
    </>
  )
}

function describeChange({ subject, what, instance, count, edits, also }: ChangeRow): string {
  if (also !== undefined) return instanceTexts()[what](count, instance) + feedTexts().also[also]
  // The edits tell the start of a gray release from its end, which have the same type.
  if (subject === 'config' && edits !== undefined) return describeEdits(edits)
  const text =
    subject === 'instance' ? instanceTexts()[what](count, instance) : subjectTexts()[what]
  return edits === undefined ? text : feedTexts().withEdits(text, describeEdits(edits))
}

function describeBulkChange({ subject, what, count }: ChangeJson): string {
  const texts = feedTexts()
  const isPublished = subject === 'config' && what === 'published'
  return isPublished ? texts.published(count) : texts.many(count)
}

/** Merges consecutive config publishes by one user, such as an import, into one row. */
function mergePublishes(changes: readonly ChangeRow[]): readonly ChangeRow[] {
  const rows: ChangeRow[] = []
  const names = new Set<string>()
  for (const [i, change] of changes.entries()) {
    const before = changes[i - 1]
    const last = rows.at(-1)
    const isContinuation =
      before !== undefined && isNear(before, change) && isSameBatch(before, change)
    if (!isContinuation) names.clear()
    names.add(`${change.group}/${change.name}`)
    if (!isContinuation || last === undefined) rows.push(change)
    else if (names.size > 1) rows[rows.length - 1] = { ...last, name: '', count: names.size }
  }
  return rows
}

function isGray(change: ChangeJson): boolean {
  return change.edits !== undefined && releaseOf(change) === undefined
}

function isSameBatch(a: ChangeJson, b: ChangeJson): boolean {
  const isPublished = a.subject === 'config' && a.what === 'published' && a.name !== ''
  if (isGray(a) || isGray(b)) return false
  const fields = ['subject', 'what', 'namespace', 'by'] as const
  return isPublished && b.name !== '' && fields.every((field) => a[field] === b[field])
}

/**
 * Merges consecutive instance changes of the same kind and service into one row, such as "4
 * instances joined".
 */
export function mergeInstanceChanges(changes: readonly ChangeJson[]): readonly ChangeRow[] {
  const rows: ChangeRow[] = []
  for (const change of pairChanges(changes)) {
    const last = rows.at(-1)
    if (last !== undefined && isSame(last, change)) {
      const parts = [...(last.parts ?? [last]), change].slice(0, NAMED_FAILURES_MAX)
      rows[rows.length - 1] = { ...last, count: last.count + change.count, parts }
    } else rows.push(change)
  }
  return rows
}

function isSame(a: ChangeRow, b: ChangeRow): boolean {
  const fields = ['subject', 'what', 'namespace', 'group', 'name', 'by', 'also'] as const
  // Two updates of one instance are not an update of two instances.
  if (a.what === 'changed' && a.instance === b.instance) return false
  if (JSON.stringify(a.edits) !== JSON.stringify(b.edits)) return false
  return isNear(a, b) && a.subject === 'instance' && fields.every((field) => a[field] === b[field])
}
