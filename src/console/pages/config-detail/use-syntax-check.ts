import { useEffect, useState } from 'preact/hooks'
import type { SyntaxCheckResponse } from '../../../api/configs.ts'
import { callRoute } from '../../api/client.ts'
import { namespace } from '../../api/me.ts'
import { listSome } from '../../components/bulk-failures.ts'
import { confirmDialog } from '../../components/confirm-dialog.tsx'
import { language } from '../../i18n.ts'
import { dataKeyOf, type ConfigDraft, type DraftBase } from './draft.ts'
import { findNewDuplicateKeys } from './duplicate-keys.ts'
import { localizeSyntaxErrors } from './syntax-error-texts.ts'
import { typeFromFileName } from './syntax-highlight.ts'
import { configTexts } from './texts.ts'

/** Typing pause before a syntax check, to avoid a request per keystroke. */
const DEBOUNCE_MS = 300
/** The config types whose syntax the server can check. */
const CHECKED_TYPES: ReadonlySet<string> = new Set(['json', 'yaml', 'toml', 'xml', 'properties'])

export interface SyntaxResult extends SyntaxCheckResponse {
  /** True if the type has syntax rules, but the content is too large or complex to check. */
  readonly isTooLarge: boolean
  /** True if the namespace would reject the content. */
  readonly isRejected: boolean
}

/**
 * Requests a syntax check from the server whenever the user pauses typing, and returns the latest
 * result. Namespaces that reject invalid configs apply the same check.
 */
export function useSyntaxCheck(
  dataId: string,
  text: ConfigDraft | DraftBase,
): SyntaxResult | undefined {
  const [result, setResult] = useState<SyntaxResult>()
  useEffect(() => {
    let isCancelled = false
    const run = async (): Promise<void> => {
      const response = await check(dataId, text).catch(() => undefined)
      if (!isCancelled) setResult(response)
    }
    const timer = setTimeout(() => void run(), result === undefined ? 0 : DEBOUNCE_MS)
    return () => {
      isCancelled = true
      clearTimeout(timer)
    }
  }, [dataId, text.type, text.content, namespace.value?.isStrict, language.value])
  return result
}

/**
 * Requests confirmation if the content has syntax errors, cannot be checked, should be encrypted,
 * or repeats a key that the `published` text does not. Returns false if the user cancels. Rejects
 * if the namespace would not accept the content, or if the request fails.
 */
export async function confirmContent(
  dataId: string,
  draft: ConfigDraft | DraftBase,
  published: string = 'base' in draft ? draft.base.content : draft.content,
): Promise<boolean> {
  const texts = configTexts()
  if ('base' in draft && lacksEncryption(dataId, draft)) {
    const { confirmPlainText: title, plainTextReason: text, publishAnyway: confirmText } = texts
    if (!(await confirmDialog({ title, text, confirmText }))) return false
  }
  const isProperties = checkedTypeOf(dataId, draft.type) === 'properties'
  const keys = isProperties ? findNewDuplicateKeys(published, draft.content) : []
  if (keys.length > 0) {
    const { confirmDuplicates: title, publishAnyway: confirmText } = texts
    const text = texts.duplicates(listSome(keys))
    if (!(await confirmDialog({ title, text, confirmText }))) return false
  }
  const { mistakes, isTooLarge, isRejected } = await check(dataId, draft)
  const [first] = mistakes
  if (first === undefined && !isTooLarge) return true
  const text = first === undefined ? texts.tooLargeReason : texts.line(first.line, first.message)
  if (isRejected) throw new Error(texts.rejected(text))
  const title = isTooLarge ? texts.confirmUnchecked : texts.confirmErrors(mistakes.length)
  return confirmDialog({ title, text, confirmText: texts.publishAnyway })
}

/** Returns true if `confirmContent` asks whether to publish a draft as plain text. */
export function lacksEncryption(dataId: string, draft: ConfigDraft): boolean {
  const isSecret = dataId.startsWith('cipher-') || Boolean(draft.base.encryptedDataKey)
  return isSecret && dataKeyOf(draft) === ''
}

/** Returns why the selected namespace would reject a text, or undefined if it would accept it. */
export async function findRejection(
  dataId: string,
  text: Pick<DraftBase, 'content' | 'type' | 'encryptedDataKey'>,
): Promise<string | undefined> {
  const { mistakes, isRejected } = await check(dataId, text)
  if (!isRejected) return undefined
  const [first] = mistakes
  const texts = configTexts()
  return first === undefined ? texts.tooLargeReason : texts.line(first.line, first.message)
}

function checkedTypeOf(dataId: string, type: string): string {
  return CHECKED_TYPES.has(type) ? type : typeFromFileName(dataId)
}

/** Checks content by the rules that the server applies on publish. */
async function check(
  dataId: string,
  text: ConfigDraft | Pick<DraftBase, 'content' | 'type' | 'encryptedDataKey'>,
): Promise<SyntaxResult> {
  const isStrict = namespace.value?.isStrict === true
  const type = checkedTypeOf(dataId, text.type)
  const dataKey = 'base' in text ? dataKeyOf(text) : text.encryptedDataKey
  if (!CHECKED_TYPES.has(type) || dataKey)
    return { isChecked: false, mistakes: [], isTooLarge: false, isRejected: false }
  const params = { dataId, type, content: text.content }
  const response = await callRoute('POST /config/check', params)
  const isTooLarge = !response.isChecked
  const isRejected = isStrict && (isTooLarge || response.mistakes.length > 0)
  return { ...localizeSyntaxErrors(response), isTooLarge, isRejected }
}
