import { language } from '../i18n.ts'
import { inChinese, type ServerError } from './server-error-texts.ts'

/** Returns the message of a failed request in the console's language. */
export function describeServerError(error: ServerError): string {
  return language.value === 'zh' ? inChinese(error) : error.message
}
