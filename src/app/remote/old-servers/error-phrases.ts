import { REASON_HEADER, type ErrorReason } from '../../../kernel/error-reasons.ts'
import type { RemoteResponse } from '../http-client.ts'

/** The failures that commands tell apart, each with the phrase that older servers send instead. */
const REASONS = [
  ['late', 'nothing was changed, send it again'],
  ['write_refused', 'the cluster cannot accept changes now'],
  ['stale_write', 'since you read it'],
  ['needs_force', 'to replace it, use --force'],
  ['no_service', 'no such service'],
  ['explain_limit', 'too many DNS explain'],
  ['records_locked', 'DNS records are locked'],
  ['keys_locked', 'this server makes no zone key'],
  ['tls_required', 'this server requires TLS'],
] as const

/** Returns the stable reason of an error response. The message counts only without the header. */
export function readErrorReason(
  { headers }: Pick<RemoteResponse, 'headers'>,
  message: string,
): ErrorReason | undefined {
  const header = headers[REASON_HEADER]
  return REASONS.find(([reason, phrase]) =>
    header === undefined ? message.includes(phrase) : header === reason,
  )?.[0]
}
