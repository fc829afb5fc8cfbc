import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { callRoute } from '../../api/client.ts'
import { namespaceName } from '../../api/me.ts'
import { currentRoute, linkTo, namespaceId } from '../../foundation/router.ts'
import { Button } from '../../components/button.tsx'
import { userErrorMessage } from '../../components/error-toast.ts'
import { VersionDiff, type TitledText } from '../config-detail/version-diff.tsx'
import { configTexts } from '../config-detail/texts.ts'
import { configRowKey } from '../config-list/sort-and-filter.ts'
import {
  copiedDetails,
  type ComparedRevisions,
  type ImportSource,
  type SourceConfig,
} from './plan.ts'
import { importTexts } from './texts.ts'

interface Sides {
  readonly before: TitledText
  readonly after: TitledText
  readonly type: string
  /** True if the two sides are encrypted with different keys. */
  readonly hasOtherKey: boolean
  readonly revisions: ComparedRevisions
}

/**
 * Shows the diff between a config in the current namespace and the same config in the import source
 * (a namespace or ZIP file). The diff does not change under the user's eyes, because a copy would
 * then overwrite something that the user has not read. The user can load it again instead.
 */
export function ConfigDiff({
  name,
  source,
  problem,
  onLoad,
  children,
}: {
  name: string
  source: ImportSource
  /** Why the config was not copied, or why it cannot be. */
  problem: string | undefined
  onLoad: (revisions: ComparedRevisions) => void
  children: ComponentChildren
}) {
  const texts = importTexts()
  const [sides, setSides] = useState<Sides | string>()
  const [reloads, setReloads] = useState(0)
  useEffect(() => {
    let isCancelled = false
    const load = async (): Promise<void> => {
      const next = await loadSides(name, source).catch(userErrorMessage)
      if (isCancelled) return
      setSides(next)
      if (typeof next === 'object') onLoad(next.revisions)
    }
    void load()
    return () => {
      isCancelled = true
    }
  }, [name, reloads, source.offers.some((offer) => configRowKey(offer) === name)])
  const { path, query } = currentRoute.value
  const all = linkTo(path, { ...Object.fromEntries(query), config: '' })
  const [groupName = '', dataId = ''] = name.split('/')
  return (
    <>
      <div class="actions above">
        <a class="button small" href={all}>
          {texts.allDifferences}
        </a>
        <a class="button small plain" href={linkTo(['configs', groupName, dataId])}>
          {texts.open(dataId)}
        </a>
        {children}
      </div>
      {sides !== undefined && problem !== undefined && (
        <p class="note warn above" role="alert">
          {problem}
          <span class="end">
            <Button
              variant="small"
              text={texts.compareAgain}
              onClick={() => setReloads(reloads + 1)}
            />
          </span>
        </p>
      )}
      {typeof sides === 'string' && (
        <p class="note bad" role="alert">
          {sides}
        </p>
      )}
      {typeof sides === 'object' && sides.hasOtherKey && (
        <p class="note above">{texts.encryptedNote}</p>
      )}
      {typeof sides === 'object' && <VersionDiff {...sides} />}
    </>
  )
}

async function loadSides(name: string, source: ImportSource): Promise<Sides> {
  const [groupName = '', dataId = ''] = name.split('/')
  const offer = source.offers.find((entry) => configRowKey(entry) === name)
  const [local, remote] = await Promise.all([
    callRoute('GET /config', { namespaceId: namespaceId.value, groupName, dataId }),
    offer && source.read(offer),
  ])
  const { published } = local
  const other = remote?.published
  const keys = [published, other].map((entry) => entry?.encryptedDataKey ?? '')
  const type = (other ?? published)?.type ?? 'text'
  const details = copiedDetails(remote?.about ?? {}, local.about)
  return {
    before: {
      ...titled(namespaceName.value, published),
      attributes: { ...local.about, type: published?.type ?? type },
    },
    after: { ...titled(source.name, other ?? null), attributes: { ...details, type } },
    type,
    hasOtherKey: Boolean(published && other) && keys[0] !== keys[1],
    revisions: { source: remote?.revision ?? '', target: local.revision },
  }
}

function titled(
  title: string,
  published: SourceConfig['published'],
): Omit<TitledText, 'attributes'> {
  const texts = configTexts()
  if (published === null) return { title, note: texts.empty, content: '' }
  const { content, number } = published
  return { title, note: number === null ? '' : texts.version(number).toLowerCase(), content }
}
