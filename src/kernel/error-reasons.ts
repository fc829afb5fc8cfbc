/** The response header that has an error's reason, because Nacos' formats have no such field. */
export const REASON_HEADER = 'cairn-reason'

/** The failures that clients tell apart, each with the phrase that 0.5.0 sends instead. */
const REASONS = [
  ['late', 'nothing was changed, send it again'],
  ['write_refused', 'the cluster cannot accept changes now'],
  ['stale_write', 'since you read it'],
  ['needs_force', 'to replace it, use --force'],
  ['no_service', 'no such service'],
  ['explain_limit', 'too many DNS explain'],
] as const

export type ErrorReason = (typeof REASONS)[number][0]

/** Returns the reason of an error response. The message counts only without the header. */
export function readErrorReason(header: string | null, message: string): ErrorReason | undefined {
  return REASONS.find(([reason, phrase]) =>
    header === null ? message.includes(phrase) : header === reason,
  )?.[0]
}
