import type { SyntaxCheckResponse } from '../../../api/configs.ts'
import { StatusBadge } from '../../components/state.tsx'
import { configTexts } from './texts.ts'

const NAMES: Readonly<Record<string, string>> = {
  yaml: 'YAML',
  json: 'JSON',
  xml: 'XML',
  toml: 'TOML',
}

/** Shows whether content is valid for its type. Renders nothing if the content was not checked. */
export function SyntaxStatus({
  result,
  type,
  content,
}: {
  result: SyntaxCheckResponse | undefined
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
  const name = NAMES[type]
  if (result?.isChecked !== true || name === undefined) return null
  return <StatusBadge icon="well" text={texts.valid(name)} />
}
