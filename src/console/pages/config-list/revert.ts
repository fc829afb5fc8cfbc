import type { ConfigAbout, ConfigResponse } from '../../../api/configs.ts'
import { diffAttributes, NO_DETAILS } from './attributes.ts'
import type { SavedGrayRelease } from './gray-releases.ts'
import {
  changedSinceError,
  fetchConfig,
  postConfig,
  sendConfigDelete,
  type ConfigIdParams,
} from './publish.ts'

/** What a publication has written. */
export interface WrittenConfig {
  readonly content: string
  readonly type: string
  readonly about: ConfigAbout
}

/**
 * Undoes a change to a config: publishes it again as it was `before`, or deletes it if it did not
 * exist. `after` is undefined if the change was a deletion.
 *
 * The undo ends only what the change began. It throws if somebody has changed the content or the
 * format since. A later edit of the details stays, unless the undo would have to overwrite details.
 * It then throws as well.
 */
export async function revertConfig(
  configId: ConfigIdParams,
  before: Pick<ConfigResponse, 'published' | 'about'>,
  after: WrittenConfig | undefined,
  message: string,
): Promise<void> {
  const { published, about: currentAbout, revision } = await fetchConfig(configId)
  if (published?.content !== after?.content || published?.type !== after?.type)
    throw changedSinceError()
  const restoresDetails =
    after !== undefined && (before.published === null || differ(before.about, after.about))
  if (restoresDetails && differ(after.about, currentAbout)) throw changedSinceError()
  if (before.published === null) {
    if (published !== null) await sendConfigDelete(configId, revision)
    return
  }
  const about = (restoresDetails ? before.about : (currentAbout ?? before.about)) ?? undefined
  const condition = { expected: { revision }, expectedMd5: published?.md5 ?? '' }
  // If the undo restores plain text, that text is already in the history.
  await postConfig(configId, {
    ...before.published,
    about,
    message,
    ...condition,
    allowsPlainText: true,
  })
}

function differ(a: ConfigAbout | null, b: ConfigAbout | null): boolean {
  return diffAttributes(a ?? {}, b ?? {}).length > 0
}

/** Starts stopped gray releases again. Throws if another release has taken the place of one. */
export async function restartGrayReleases(
  configId: ConfigIdParams,
  before: Pick<ConfigResponse, 'about'>,
  stopped: readonly SavedGrayRelease[],
): Promise<void> {
  for (const release of stopped) {
    const { about, revision } = await fetchConfig(configId)
    await postConfig(configId, {
      ...release,
      allowsPlainText: true,
      about: { ...(about ?? before.about ?? NO_DETAILS), ...release.pendingAbout },
      expected: { revision },
      expectedMd5: '',
    })
  }
}
