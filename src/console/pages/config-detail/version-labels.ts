import type { ConfigVersion, ReleaseInfo } from '../../../api/configs.ts'
import { clockTime, dateText } from '../../i18n.ts'
import { grayTexts } from './gray-texts.ts'
import { configTexts } from './texts.ts'

/** Formats a publish time as `today at 13:48` or `on 18 Dec`. */
export function formatPublishTime(at: string): string {
  const texts = configTexts()
  const time = clockTime(at)
  if (new Date(at).toDateString() === new Date().toDateString()) return texts.today(time)
  return texts.onDay(dateText(at, { day: 'numeric', month: 'short' }))
}

/** Returns the label of a gray release from its name in the API, `trial` or `tag:NAME`. */
export function channelLabel(channel: string): string {
  const texts = grayTexts()
  return channel === 'trial' ? texts.betaChannel : texts.tagChannel(channel.replace('tag:', ''))
}

/** Returns the version number of the formal (non-beta) release with this MD5, or undefined. */
export function formalVersionOf(
  versions: readonly ConfigVersion[],
  md5: string,
): number | undefined {
  return versions.find((version) => version.of === 'all' && version.md5 === md5)?.number
}

/**
 * Returns the version number of the config content with the given MD5, or null if it is unknown.
 * Uses the number of `release` if available, and otherwise searches the history `versions`.
 */
export function versionNumberOf(
  md5: string,
  versions: readonly ConfigVersion[],
  release: ReleaseInfo | null = null,
): number | null {
  return release?.number ?? versions.find((version) => version.md5 === md5)?.number ?? null
}
