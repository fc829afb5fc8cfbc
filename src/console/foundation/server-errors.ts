import type { ErrorReason } from '../../kernel/error-reasons.ts'
import { language } from '../i18n.ts'
import { inConsoleTerms } from './console-terms.ts'
import { inChinese, type ServerError } from './server-error-texts.ts'

/** The reasons whose messages speak of Nacos' parameters or of flags, in the terms of a form. */
const IN_ENGLISH: Readonly<Record<string, string>> = {
  bad_service_name:
    'A service name has up to 512 characters. It cannot contain spaces, Chinese characters or ' +
    '@@, or begin with @.',
  bad_group_name: 'A group has up to 128 letters, digits and the characters - _ : .',
  bad_cluster_name: 'A cluster has up to 64 letters, digits, hyphens and underscores.',
  bad_host: 'Enter an IP address or a host name, such as 10.0.0.7 or db1.example.com.',
} satisfies Partial<Record<ErrorReason, string>>

/** Returns the message of a failed request in the console's language. */
export function describeServerError(error: ServerError): string {
  const text =
    language.value === 'zh' ? inChinese(error) : (IN_ENGLISH[error.reason ?? ''] ?? error.message)
  return inConsoleTerms(text)
}
