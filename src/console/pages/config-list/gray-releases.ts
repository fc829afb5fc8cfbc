import type { ConfigResponse, ConfigRow, ConfigText, ReleaseInfo } from '../../../api/configs.ts'
import { callRoute } from '../../api/client.ts'
import { fetchConfig, sendGrayStop, type ConfigIdParams, type GrayTarget } from './publish.ts'

/** A beta or tagged release, which only some clients receive. */
export interface GrayRelease extends ReleaseInfo {
  /** The name of the release in the API: `trial` or `tag:NAME`. */
  readonly channel: string
  readonly target: GrayTarget
}

/** A gray release with the content that is needed to start it again. */
export type SavedGrayRelease = GrayRelease & ConfigText

export function hasGrayReleases({ hasTrial, tags }: ConfigRow): boolean {
  return hasTrial || tags.length > 0
}

/** Returns a config's gray releases, with the beta release first. */
export function grayReleasesOf({ trial, tagged }: ConfigResponse): readonly GrayRelease[] {
  const byTag = tagged.map(({ tag, ...info }) => ({
    ...info,
    channel: `tag:${tag}`,
    target: { tag },
  }))
  if (trial === null) return byTag
  return [{ ...trial, channel: 'trial', target: { addresses: trial.addresses } }, ...byTag]
}

/** Fetches the current content of a gray release. Returns undefined if it has been stopped. */
export async function saveGrayRelease(
  configId: ConfigIdParams,
  { channel }: GrayRelease,
): Promise<SavedGrayRelease | undefined> {
  const config = await fetchConfig(configId)
  const release = grayReleasesOf(config).find((entry) => entry.channel === channel)
  if (release === undefined) return undefined
  const { tag } = release.target
  const text =
    tag === undefined ? config.trial : await callRoute('GET /config/tagged', { ...configId, tag })
  return text === null ? undefined : { ...release, ...text }
}

/**
 * Stops gray releases and returns them with their contents, for an undo. Throws if somebody has
 * replaced one of them.
 */
export async function stopGrayReleases(
  configId: ConfigIdParams,
  releases: readonly GrayRelease[],
): Promise<readonly SavedGrayRelease[]> {
  const stopped: SavedGrayRelease[] = []
  for (const release of releases) {
    const saved = await saveGrayRelease(configId, release)
    if (saved === undefined) continue
    await sendGrayStop(configId, release.target, { number: release.number })
    stopped.push(saved)
  }
  return stopped
}
