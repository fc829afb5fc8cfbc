import { useMemo } from 'preact/hooks'
import { diffAttributes, type SomeAttributes } from '../config-list/attributes.ts'
import { AttributeDiff } from './attribute-diff.tsx'
import { DiffView, LayoutToggle, useDiffLayout, type DiffTitle } from './diff-view.tsx'
import { diffTexts } from './diff.ts'
import { configTexts } from './texts.ts'

/** A text with the title shown above it in a diff. */
export interface TitledText extends DiffTitle {
  readonly content: string
  /** The format and the details that go with the text. */
  readonly attributes: SomeAttributes
}

/** Shows the diff of two current or past config releases. */
export function VersionDiff({
  before,
  after,
  type,
}: {
  before: TitledText
  after: TitledText
  type: string
}) {
  const texts = configTexts()
  const [layout, onSelect] = useDiffLayout()
  const comparison = useMemo(
    () => diffTexts(before.content, after.content),
    [before.content, after.content],
  )
  const { added, removed, changed } = comparison
  const attributes = diffAttributes(before.attributes, after.attributes)
  return (
    <section class="panel">
      <header>
        <h2 class={layout === 'one' ? '' : 'hidden'}>
          {before.title} → {after.title}
        </h2>
        <span class="faint">{texts.counts(added, removed, changed)}</span>
        <LayoutToggle layout={layout} onSelect={onSelect} />
      </header>
      <AttributeDiff changes={attributes} />
      {comparison.changes === 0 ? (
        <p class="empty-page">{attributes.length > 0 ? texts.sameText : texts.identical}</p>
      ) : (
        <DiffView
          before={before.content}
          after={after.content}
          type={type}
          comparison={comparison}
          layout={layout}
          titles={[before, after]}
        />
      )}
    </section>
  )
}
