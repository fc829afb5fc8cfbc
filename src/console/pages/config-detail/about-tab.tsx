import { Fragment } from 'preact'
import { useState } from 'preact/hooks'
import { relativeUrl } from '../../api/client.ts'
import { mayWriteConfigs } from '../../api/me.ts'
import { deferredGoTo } from '../../foundation/router.ts'
import { Button } from '../../components/button.tsx'
import { Copyable } from '../../components/copyable.tsx'
import { PUBLIC_NAMESPACE_ID } from '../../foundation/namespace-id.ts'
import { confirmAndDeleteConfig } from '../config-list/delete-config.ts'
import { grayReleasesOf } from '../config-list/gray-releases.ts'
import { configsTexts } from '../config-list/texts.ts'
import { DetailsDialog } from './details-dialog.tsx'
import { configTexts } from './texts.ts'
import type { ConfigEditor } from './use-config-editor.ts'

/** Shows a config's metadata. */
export function AboutTab({ editor }: { editor: ConfigEditor }) {
  const texts = configTexts()
  const { configId, config } = editor
  const { published } = config
  const about = config.about ?? editor.details
  const [isEditing, setEditing] = useState(false)
  const { namespaceId, groupName, dataId } = configId
  const query = new URLSearchParams({ namespaceId, groupName, dataId })
  if (namespaceId === PUBLIC_NAMESPACE_ID) query.delete('namespaceId')
  const path = relativeUrl(`nacos/v3/client/cs/config?${query}`)
  const url = new URL(path, location.href.replace(/#.*/, ''))
  const remove = async (): Promise<void> => {
    const navigate = deferredGoTo()
    const numbers = grayReleasesOf(config).map(({ number }) => number ?? 0)
    const newestGray = numbers.length === 0 ? undefined : Math.max(...numbers)
    if (await confirmAndDeleteConfig(configId, { revision: config.revision, newestGray }))
      navigate(['configs'])
  }
  const details = [
    [texts.description, about.description || texts.notSet],
    [texts.app, about.app || texts.notSet],
    [texts.labels, about.labels.join(', ') || texts.notSet],
    [texts.use, about.use],
    [texts.effect, about.effect],
    [texts.type, published?.type],
    [texts.size, published && configsTexts().bytes(published.bytes)],
  ] as const
  return (
    <section class="panel">
      <dl class="about">
        {details
          .filter(([, value]) => value)
          .map(([name, value]) => (
            <Fragment key={name}>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </Fragment>
          ))}
        {published !== null && (
          <>
            <dt>{texts.md5}</dt>
            <dd>
              <Copyable text={published.md5} />
            </dd>
          </>
        )}
        <dt>{texts.read}</dt>
        <dd>
          <Copyable text={`curl '${url.href}'`} isShown />
        </dd>
      </dl>
      {mayWriteConfigs.value && (
        <div class="foot">
          <Button variant="small" text={texts.editDetails} onClick={() => setEditing(true)} />
          {config.about === null ? (
            texts.detailsInDraft
          ) : (
            <Button variant="small" text={texts.remove} onClick={remove} />
          )}
        </div>
      )}
      {isEditing && (
        <DetailsDialog editor={editor} about={about} onClose={() => setEditing(false)} />
      )}
    </section>
  )
}
