/**
 * Describes a change of a config for the list of changes. The cases are tested in this order:
 *
 * 1. The formal release is gone: the config was `deleted`, even if gray releases remain.
 * 2. There is a new formal release: it was `published`. The edits begin with its `version`,
 *    and end with the gray release that a promotion has ended.
 * 3. A gray release has started, been replaced or stopped. That counts as `published`, or as
 *    `deleted` if it was the config's last release.
 * 4. Only the details differ: the config was `changed`.
 * 5. Nothing differs, because the store sends unchanged configs again when it resynchronizes.
 */
import { changedDetails, detailText } from '../../core/config/details.ts'
import type { Config, Release } from '../../core/config/state.ts'
import type { FieldEdit } from '../../core/history/change-types.ts'
import { limitEdits } from '../../core/history/field-edits.ts'

export interface ConfigChange {
  readonly what: 'published' | 'deleted' | 'changed'
  readonly edits: readonly FieldEdit[] | undefined
  /** The author that a new release records. Other changes store no author in the config. */
  readonly by: string | undefined
}

/** Returns undefined if nothing has changed. */
export function describeConfigChange(
  before: Config | undefined,
  after: Config | undefined,
): ConfigChange | undefined {
  if (before?.formal !== undefined && after?.formal === undefined)
    return { what: 'deleted', edits: undefined, by: undefined }
  if (after?.formal !== undefined && after.formal.version !== before?.formal?.version)
    return describePublication(before, after, after.formal)
  return describeGrayChange(before, after) ?? describeDetailsChange(before, after)
}

function describePublication(
  before: Config | undefined,
  after: Config,
  { number, message, type, by }: Release,
): ConfigChange {
  const { number: replaced = 0, type: typeBefore = type } = before?.formal ?? {}
  const edits = [
    { field: 'version', from: `${replaced || ''}`, to: `${number}` },
    ...(message === '' ? [] : [{ field: 'note', from: '', to: message }]),
    ...(typeBefore === type ? [] : [{ field: 'format', from: typeBefore, to: type }]),
    ...detailEdits(before, after),
    ...(describeGrayChange(before, after)?.edits ?? []),
  ]
  return { what: 'published', edits: limitEdits(edits), by: by || undefined }
}

/** Each edit names a gray release's clients in its field, and has version numbers as its values. */
function describeGrayChange(
  before: Config | undefined,
  after: Config | undefined,
): ConfigChange | undefined {
  const releasesBefore = grayReleasesByField(before)
  const releasesAfter = grayReleasesByField(after)
  const fields = [...new Set([...releasesBefore.keys(), ...releasesAfter.keys()])].filter(
    (field) => releasesBefore.get(field)?.version !== releasesAfter.get(field)?.version,
  )
  if (fields.length === 0) return undefined
  const edits = fields.map((field) => ({
    field,
    from: `${releasesBefore.get(field)?.number ?? ''}`,
    to: `${releasesAfter.get(field)?.number ?? ''}`,
  }))
  const [started] = fields.flatMap((field) => releasesAfter.get(field) ?? [])
  const what = after === undefined ? 'deleted' : 'published'
  return { what, edits: limitEdits(edits), by: started?.by || undefined }
}

/** Returns the gray releases under keys such as `gray.ip.10.0.0.7,10.0.0.8` and `gray.tag.blue`. */
function grayReleasesByField(config: Config | undefined): ReadonlyMap<string, Release> {
  const releases = new Map<string, Release>()
  const { beta, tagged = [] } = config ?? {}
  if (beta !== undefined) releases.set(`gray.ip.${beta.addresses.join(',')}`, beta)
  for (const [tag, release] of tagged) releases.set(`gray.tag.${tag}`, release)
  return releases
}

function describeDetailsChange(
  before: Config | undefined,
  after: Config | undefined,
): ConfigChange | undefined {
  const edits = limitEdits(detailEdits(before, after))
  return edits && { what: 'changed', edits, by: undefined }
}

function detailEdits(before: Config | undefined, after: Config | undefined): readonly FieldEdit[] {
  if (before === undefined || after === undefined) return []
  return changedDetails(before, after).map((field) =>
    // A schema is too long to quote.
    field === 'schema'
      ? { field, from: '', to: '' }
      : { field, from: detailText(before, field), to: detailText(after, field) },
  )
}
