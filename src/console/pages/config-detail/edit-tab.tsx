import { mayWriteConfigs } from '../../api/me.ts'
import { goTo } from '../../foundation/router.ts'
import { Select } from '../../components/select.tsx'
import { EDITOR_TYPES } from './syntax-highlight.ts'
import { Editor } from './editor.tsx'
import { SyntaxStatus } from './syntax-status.tsx'
import { configTexts } from './texts.ts'
import { useSyntaxCheck } from './use-syntax-check.ts'
import type { ConfigEditor } from './use-config-editor.ts'

const NONE = [] as const

/** The tab with the full-height config editor. */
export function EditTab({ editor }: { editor: ConfigEditor }) {
  const texts = configTexts()
  const { configId, now, draft, write, isSaved } = editor
  const { content, type } = draft ?? now
  const check = useSyntaxCheck(configId.dataId, draft ?? now)
  // Show no errors for empty content.
  const errors = (content.trim() !== '' && check?.mistakes) || NONE
  return (
    <section class="panel writing">
      <header>
        <Select
          label={texts.type}
          variant="small"
          all={[...EDITOR_TYPES, type]}
          value={type}
          disabled={!mayWriteConfigs.value}
          onSelect={(next) => write({ type: next })}
        />
        <SyntaxStatus result={check} type={type} content={content} />
        <span class="end narrow">
          {draft === undefined ? texts.leave : isSaved && texts.draftSaved}
        </span>
      </header>
      {!isSaved && <p class="note warn">{texts.draftNotSaved}</p>}
      <Editor
        content={content}
        type={type}
        label={texts.content}
        isReadOnly={!mayWriteConfigs.value}
        hasDraft={draft !== undefined}
        errors={errors}
        onEdit={(text) => write({ content: text })}
        onDone={() => goTo(['configs', configId.groupName, configId.dataId, 'review'])}
      />
      {errors.length > 0 && (
        <ul class="mistakes">
          {errors.map(({ line, message }) => (
            <li key={line}>{texts.line(line, message)}</li>
          ))}
        </ul>
      )}
    </section>
  )
}
