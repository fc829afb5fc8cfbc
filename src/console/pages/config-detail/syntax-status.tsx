import { StatusBadge } from '../../components/state.tsx'
import { configTexts } from './texts.ts'
import type { SyntaxResult } from './use-syntax-check.ts'

const NAMES: Readonly<Record<string, string>> = {
  yaml: 'YAML',
  json: 'JSON',
  xml: 'XML',
  toml: 'TOML',
}

/** Shows whether content is valid for its type. Renders nothing if the type has no syntax rules. */
export function SyntaxStatus({
  result,
  type,
  content,
}: {
  result: SyntaxResult | undefined
  type: string
  content: string
}) {
  const texts = configTexts()
  if (content.trim() === '') return null
  if (result !== undefined && result.mistakes.length > 0) {
    return (
      <StatusBadge icon="bad" text={texts.syntaxErrors(result.mistakes.length)} role="status" />
    )
  }
  if (result?.isTooLarge === true)
    return <StatusBadge icon="warn" text={texts.tooLarge} role="status" />
  const name = NAMES[type]
  if (result?.isChecked !== true || name === undefined) return null
  return <StatusBadge icon="well" text={texts.valid(name)} />
}
