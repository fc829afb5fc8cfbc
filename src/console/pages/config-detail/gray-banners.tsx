import { apiSend } from '../../api/client.ts'
import { mayWriteConfigs } from '../../api/me.ts'
import { confirmDialog } from '../../shell/confirm-dialog.tsx'
import { toastOnError } from '../../shell/error-toast.ts'
import { linkTo } from '../../shell/router.ts'
import { toast } from '../../shell/toast.tsx'
import { Button } from '../../components/button.tsx'
import { Icon } from '../../components/icon.tsx'
import {
  grayReleasesOf,
  saveGrayRelease,
  stopGrayReleases,
  type GrayRelease,
} from '../config-list/gray-releases.ts'
import { CONFIG_API, fetchConfig } from '../config-list/publish.ts'
import { restartGrayReleases } from '../config-list/revert.ts'
import { grayTexts } from './gray-texts.ts'
import { configTexts } from './texts.ts'
import { announcePublish, type ConfigEditor } from './use-config-editor.ts'

/** The value of the `casMd5` header that expects no formal release. */
const NO_MD5 = '0'

/** Shows a banner for each gray release, with buttons to stop it or publish it to all clients. */
export function GrayBanners({ editor }: { editor: ConfigEditor }) {
  const releases = grayReleasesOf(editor.config)
  if (releases.length === 0) return null
  return (
    <div class="gray-banners">
      {releases.map((release) => (
        <GrayBanner key={release.channel} editor={editor} release={release} />
      ))}
    </div>
  )
}

function GrayBanner({ editor, release }: { editor: ConfigEditor; release: GrayRelease }) {
  const texts = grayTexts()
  const { configId, config, clients } = editor
  const { addresses, tag } = release.target
  const version = configTexts().version(release.number)
  const text =
    tag === undefined ? texts.beta(version, addresses.join(', ')) : texts.tagged(version, tag)
  const listeners = clients.value?.clients.filter((client) => client.release === release.channel)
  const history = ['configs', configId.groupName, configId.dataId, 'history']
  return (
    <div class="note warn">
      <Icon name="clock" />
      <span>
        {text} {listeners && texts.listeners(listeners.length)}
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
              onClick={() => toastOnError(stop(editor, release))}
            />
            <Button
              variant="small"
              text={texts.promote}
              onClick={() => toastOnError(confirmAndPromote(editor, release))}
            />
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
  toast(texts.stopped, stopped.length === 0 ? undefined : () => void toastOnError(restart()))
  setConfig(await fetchConfig(configId))
}

/** Makes a gray release the formal release. Rejects if either differs from what the page shows. */
async function confirmAndPromote(editor: ConfigEditor, release: GrayRelease): Promise<void> {
  const texts = grayTexts()
  const { configId, config, now } = editor
  const hasOthers = grayReleasesOf(config).length > 1
  const isConfirmed = await confirmDialog({
    title: texts.promoteTitle(configTexts().version(release.number)),
    text: hasOthers ? `${texts.promoteText} ${texts.othersContinue}` : texts.promoteText,
    confirmText: texts.promote,
  })
  if (!isConfirmed) return
  const { md5, message: changeMessage, target } = release
  const saved = await saveGrayRelease(configId, release)
  const selector = target.tag === undefined ? { beta: true } : { tag: target.tag }
  await apiSend(
    'POST',
    `${CONFIG_API}/promote`,
    { ...configId, ...selector, md5, changeMessage },
    { casmd5: now.md5 || NO_MD5 },
  )
  await announcePublish(editor, saved?.content, saved === undefined ? [] : [saved])
}
