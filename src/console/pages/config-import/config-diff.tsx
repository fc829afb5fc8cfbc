import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { callRoute } from '../../api/client.ts'
import { namespaceName } from '../../api/me.ts'
import { currentRoute, linkTo, namespaceId } from '../../foundation/router.ts'
import { userErrorMessage } from '../../components/error-toast.ts'
import { VersionDiff, type TitledText } from '../config-detail/version-diff.tsx'
import { configTexts } from '../config-detail/texts.ts'
import { configRowKey } from '../config-list/sort-and-filter.ts'
import type { ImportSource } from './plan.ts'
import { importTexts } from './texts.ts'

interface Sides {
  readonly before: TitledText
  readonly after: TitledText
  readonly type: string
  /** True if the two sides are encrypted with different keys. */
  readonly hasOtherKey: boolean
}

/**
 * Shows the diff between a config in the current namespace and the same config in the import source
 * (a namespace or ZIP file). Both sides are fetched again whenever `reloadKey` changes.
 */
export function ConfigDiff({
  name,
  source,
  reloadKey,
  children,
}: {
  name: string
  source: ImportSource
  reloadKey: unknown
  children: ComponentChildren
}) {
  const texts = importTexts()
  const [sides, setSides] = useState<Sides | string>()
  useEffect(() => {
    let isCancelled = false
    const load = async (): Promise<void> => {
      const next = await loadSides(name, source).catch(userErrorMessage)
      if (!isCancelled) setSides(next)
    }
    void load()
    return () => {
      isCancelled = true
    }
  }, [name, source, reloadKey])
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
  return {
    before: titled(namespaceName.value, published),
    after: titled(source.name, other ?? null),
    type: (other ?? published)?.type ?? 'text',
    hasOtherKey: Boolean(published && other) && keys[0] !== keys[1],
  }
}

function titled(
  title: string,
  published: { readonly content: string; readonly number: number | null } | null,
): TitledText {
  const texts = configTexts()
  if (published === null) return { title, note: texts.empty, content: '' }
  const { content, number } = published
  return { title, note: number === null ? '' : texts.version(number).toLowerCase(), content }
}
