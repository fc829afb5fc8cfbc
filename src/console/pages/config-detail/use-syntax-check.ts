import { useEffect, useState } from 'preact/hooks'
import type { SyntaxCheckResponse } from '../../../api/configs.ts'
import { apiSend } from '../../api/client.ts'
import { confirmDialog } from '../../shell/confirm-dialog.tsx'
import { language } from '../../i18n.ts'
import { localizeSyntaxErrors } from './syntax-error-texts.ts'
import { configTexts } from './texts.ts'

/** Typing pause before a syntax check, to avoid a request per keystroke. */
const DEBOUNCE_MS = 300

/**
 * Requests a syntax check from the server whenever the user pauses typing, and returns the latest
 * result. Namespaces that reject invalid configs apply the same check.
 */
export function useSyntaxCheck(
  dataId: string,
  type: string,
  content: string,
): SyntaxCheckResponse | undefined {
  const [result, setResult] = useState<SyntaxCheckResponse>()
  useEffect(() => {
    let isCancelled = false
    const run = async (): Promise<void> => {
      const response = await check(dataId, type, content)
      if (!isCancelled) setResult(response)
    }
    const timer = setTimeout(() => void run(), result === undefined ? 0 : DEBOUNCE_MS)
    return () => {
      isCancelled = true
      clearTimeout(timer)
    }
  }, [dataId, type, content, language.value])
  return result
}

/** Asks for confirmation if the content has syntax errors. Returns false if the user cancels. */
export async function confirmSyntax(
  dataId: string,
  type: string,
  content: string,
): Promise<boolean> {
  const { mistakes = [] } = (await check(dataId, type, content)) ?? {}
  const [first] = mistakes
  if (first === undefined) return true
  const texts = configTexts()
  return confirmDialog({
    title: texts.confirmErrors(mistakes.length),
    text: texts.line(first.line, first.message),
    confirmText: texts.publishAnyway,
  })
}

/** Requests a syntax check. Returns undefined if the request fails. */
function check(
  dataId: string,
  type: string,
  content: string,
): Promise<SyntaxCheckResponse | undefined> {
  const params = { dataId, type, content }
  return apiSend<SyntaxCheckResponse>('POST', 'cairn/v1/config/check', params).then(
    localizeSyntaxErrors,
    () => undefined,
  )
}
