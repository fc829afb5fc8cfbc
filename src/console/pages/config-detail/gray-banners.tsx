import { useState } from 'preact/hooks'
import { mayWriteConfigs } from '../../api/me.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { linkTo } from '../../foundation/router.ts'
import { toast, toastFailure } from '../../foundation/toast.tsx'
import { Button } from '../../components/button.tsx'
import { Icon } from '../../components/icon.tsx'
import { grayReleasesOf, stopGrayReleases, type GrayRelease } from '../config-list/gray-releases.ts'
import { fetchConfig } from '../config-list/publish.ts'
import { restartGrayReleases } from '../config-list/revert.ts'
import { grayTexts } from './gray-texts.ts'
import { configTexts } from './texts.ts'
import { fetchPromotion, PromoteDialog, type Promotion } from './promote-dialog.tsx'
import type { ConfigEditor } from './use-config-editor.ts'

/** Shows a banner for each gray release, with buttons to stop it or publish it to all clients. */
export function GrayBanners({ editor }: { editor: ConfigEditor }) {
  const releases = grayReleasesOf(editor.config)
  // The dialog outlives its banner, so that it can report that somebody else ended the release.
  const [promotion, setPromotion] = useState<Promotion>()
  return (
    <>
      {releases.length > 0 && (
        <div class="gray-banners">
          {releases.map((release) => (
            <GrayBanner
              key={release.channel}
              {...{ editor, release }}
              onPromote={() =>
                toastOnError(fetchPromotion(editor.configId, release).then(setPromotion))
              }
            />
          ))}
        </div>
      )}
      {promotion && (
        <PromoteDialog editor={editor} loaded={promotion} onClose={() => setPromotion(undefined)} />
      )}
    </>
  )
}

interface BannerProps {
  readonly editor: ConfigEditor
  readonly release: GrayRelease
  readonly onPromote: () => unknown
}

function GrayBanner({ editor, release, onPromote }: BannerProps) {
  const texts = grayTexts()
  const { configId, config, clients } = editor
  const { addresses, tag } = release.target
  const version = configTexts().version(release.number)
  const text =
    tag === undefined ? texts.beta(version, addresses.join(', ')) : texts.tagged(version, tag)
  const listeners = clients.value?.clients.filter((client) => client.release === release.channel)
  const { published } = config
  const isOlder = published !== null && (published.number ?? 0) > (release.number ?? 0)
  const history = ['configs', configId.groupName, configId.dataId, 'history']
  return (
    <div class="note warn">
      <Icon name="clock" />
      <span>
        {text} {listeners && texts.listeners(listeners.length)}{' '}
        {isOlder && texts.publishedSince(configTexts().version(published.number), published.by)}
      </span>
      <span class="end">
        {config.published !== null && release.number !== null && (
          <a class="button small" href={linkTo(history, { from: 'now', to: `${release.number}` })}>
            {texts.compare}
          </a>
        )}
        {mayWriteConfigs.value && (
          <>
            <Button
              variant="small"
              text={texts.stop}
              label={texts.stopVersion(version)}
              ignoresSecondClick
              onClick={() => toastOnError(stop(editor, release))}
            />
            <Button variant="small" text={texts.promote} onClick={onPromote} />
          </>
        )}
      </span>
    </div>
  )
}

async function stop(
  { configId, config, setConfig }: ConfigEditor,
  release: GrayRelease,
): Promise<void> {
  const texts = grayTexts()
  const stopped = await stopGrayReleases(configId, [release])
  const restart = async (): Promise<void> => {
    await restartGrayReleases(configId, config, stopped)
    toast(texts.restarted)
    setConfig(await fetchConfig(configId))
  }
  if (stopped.length === 0) toastFailure(texts.endedBefore)
  else toast(texts.stopped, () => void toastOnError(restart()))
  setConfig(await fetchConfig(configId))
}
