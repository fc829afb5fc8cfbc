import { useState } from 'preact/hooks'
import type { MergeSection } from './merge.ts'
import { contentOf, hasSameKey, rebase } from './draft.ts'
import { configTexts } from './texts.ts'
import type { ConfigEditor } from './use-config-editor.ts'

export type Choice = 'mine' | 'theirs' | 'both'
export const CHOICES = ['mine', 'theirs', 'both'] as const

/** Shows conflicting lines of a merge side by side and lets the user resolve each conflict. */
export function ConflictResolver({
  editor,
  parts,
}: {
  editor: ConfigEditor
  parts: readonly MergeSection[]
}) {
  const texts = configTexts()
  const { draft, now, setDraft } = editor
  const [choiceMap, setChoiceMap] = useState<ReadonlyMap<number, Choice>>(new Map())
  const authors = listPublishers(editor)
  const author = authors.join(', ')
  const version = texts.version(now.number).toLowerCase()
  const names = { mine: texts.yours, theirs: texts.theirs(author), both: texts.both }
  const isSameKey = draft === undefined || hasSameKey(draft, now)
  const choices = isSameKey ? CHOICES : CHOICES.filter((choice) => choice !== 'both')
  const apply = (): void => {
    if (draft === undefined) return
    const useTheirs = !isSameKey && choiceMap.get(0) === 'theirs'
    const merged = {
      ...rebase(draft, now),
      content: resolvedText(parts, choiceMap) ?? draft.content,
    }
    setDraft(useTheirs ? { ...merged, ...contentOf(now) } : merged)
  }
  return (
    <section class="panel conflict" aria-labelledby="conflict">
      <header>
        <div>
          <h2 id="conflict">
            {authors.length > 1
              ? texts.conflictOfSeveral(authors)
              : texts.conflict(author, version)}
          </h2>
          <p>{texts.resolveConflicts}</p>
        </div>
      </header>
      <ConflictChoices {...{ parts, choices, names, choiceMap, setChoiceMap }} />
      <div class="foot">
        <button
          type="button"
          class="button main"
          disabled={resolvedText(parts, choiceMap) === undefined}
          onClick={apply}
        >
          {texts.resolve}
        </button>
      </div>
    </section>
  )
}

/** Returns everybody who has published since the draft's base. Any of them may own a line. */
function listPublishers({ config, draft, versions }: ConfigEditor): readonly string[] {
  const since = versions.filter(
    ({ of, what, number }) =>
      of === 'all' && what === 'published' && number > (draft?.base.number ?? Infinity),
  )
  // The history may lag behind the config.
  const publishers = [...since.toReversed(), config.published].map((version) => version?.by)
  return [...new Set(publishers.map((by) => by ?? configTexts().anotherUser))]
}

interface ChoicesProps {
  readonly parts: readonly MergeSection[]
  readonly choices: readonly Choice[]
  readonly names: Readonly<Record<Choice, string>>
  /** The choices made so far, by index in `parts`. */
  readonly choiceMap: ReadonlyMap<number, Choice>
  readonly setChoiceMap: (next: ReadonlyMap<number, Choice>) => void
}

/** Shows one group of radio buttons for each conflict of a merge. */
export function ConflictChoices({ parts, choices, names, choiceMap, setChoiceMap }: ChoicesProps) {
  const texts = configTexts()
  const conflicts = parts.flatMap((part, i) => ('same' in part ? [] : [i]))
  return (
    <>
      {conflicts.map((i, at) => {
        const part = parts[i]
        if (part === undefined || 'same' in part) return null
        return (
          <fieldset key={i}>
            <legend>{texts.conflictNumber(at + 1, conflicts.length)}</legend>
            {choices.map((choice) => (
              <label key={choice} class={choiceMap.get(i) === choice ? 'chosen' : ''}>
                <span>
                  <input
                    type="radio"
                    name={`place-${i}`}
                    checked={choiceMap.get(i) === choice}
                    onChange={() => setChoiceMap(new Map(choiceMap).set(i, choice))}
                  />{' '}
                  {names[choice]}
                </span>
                {choice !== 'both' && <Lines lines={part[choice]} />}
              </label>
            ))}
          </fieldset>
        )
      })}
    </>
  )
}

/** Returns the text of a merge, or undefined while a conflict has no choice. */
export function resolvedText(
  parts: readonly MergeSection[],
  choiceMap: ReadonlyMap<number, Choice>,
): string | undefined {
  if (parts.some((part, i) => !('same' in part) && !choiceMap.has(i))) return undefined
  return parts.flatMap((part, i) => linesFor(part, choiceMap.get(i) ?? 'mine')).join('\n')
}

function Lines({ lines }: { lines: readonly string[] }) {
  if (lines.length === 0) return <span class="faint">{configTexts().empty}</span>
  return <pre class="mono">{lines.join('\n')}</pre>
}

function linesFor(part: MergeSection, choice: Choice): readonly string[] {
  if ('same' in part) return part.same
  if (choice === 'both') return [...part.mine, ...part.theirs]
  return part[choice]
}
