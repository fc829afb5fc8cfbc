import { useMemo } from 'preact/hooks'
import { linkTo } from '../../foundation/router.ts'
import { diffAttributes } from '../config-list/attributes.ts'
import { AttributeDiff } from './attribute-diff.tsx'
import { DiffView, LayoutToggle, useDiffLayout } from './diff-view.tsx'
import { diffTexts } from './diff.ts'
import { SyntaxStatus } from './syntax-status.tsx'
import { ReviewSidebar } from './sidebar.tsx'
import { configTexts } from './texts.ts'
import { useSyntaxCheck } from './use-syntax-check.ts'
import { versionNumberOf } from './version-labels.ts'
import type { ConfigEditor } from './use-config-editor.ts'

/**
 * Shows the diff between the draft and the current release, which serves as the confirmation before
 * publishing.
 */
export function ReviewTab({ editor }: { editor: ConfigEditor }) {
  const texts = configTexts()
  const { configId, now, draft, versions, config, details } = editor
  const { content, type } = draft ?? now
  const check = useSyntaxCheck(configId.dataId, draft ?? now)
  const [layout, onSelect] = useDiffLayout()
  const comparison = useMemo(() => diffTexts(now.content, content), [now.content, content])
  const { added, removed, changed } = comparison
  const isUnchanged = draft === undefined || comparison.changes === 0
  // A config that does not exist has no format to compare with.
  const before = { ...now.about, type: now.md5 === '' ? type : now.type }
  const attributes = draft === undefined ? [] : diffAttributes(before, { ...details, type })
  const unchangedText = attributes.length > 0 ? texts.sameText : texts.noChanges
  const version = texts.version(versionNumberOf(now.md5, versions, config.published)).toLowerCase()
  return (
    <div class="columns with-side">
      <section class="panel">
        <header>
          <SyntaxStatus result={check} type={type} content={content} />
          <span class="faint narrow">{texts.counts(added, removed, changed)}</span>
          <LayoutToggle layout={layout} onSelect={onSelect} />
        </header>
        {draft?.restored && <p class="note within">{texts.restoresAttributes}</p>}
        <AttributeDiff changes={attributes} />
        {check?.isRejected === true && <p class="note bad within">{texts.strictNote}</p>}
        {check?.mistakes.map(({ line, message }) => (
          <p key={line} class="note bad within">
            {texts.line(line, message)}
          </p>
        ))}
        {isUnchanged ? (
          <p class="empty-page">
            {draft === undefined ? texts.noDraft : unchangedText}
            <a class="button small" href={linkTo(['configs', configId.groupName, configId.dataId])}>
              {texts.toEdit}
            </a>
          </p>
        ) : (
          <DiffView
            before={now.content}
            after={content}
            type={type}
            comparison={comparison}
            layout={layout}
            titles={[
              { title: texts.publishedNow, note: now.md5 === '' ? texts.empty : version },
              { title: texts.yourDraft, note: texts.savedHere },
            ]}
          />
        )}
      </section>
      <ReviewSidebar editor={editor} />
    </div>
  )
}
