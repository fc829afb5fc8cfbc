import { because, reasonOfError, type Reason } from './causes.ts'
import {
  findNonexistentDomain,
  isPrivateReverseName,
  isSingleLabel,
  isSiteName,
} from '../forward/special-use-names.ts'
import { formatName, parseName } from '../name.ts'
import type { Explanation } from './explainer.ts'
import type { ForwardingDetails } from './forwarded.ts'
import { readAnswerRecords, readRcode } from './read-answer.ts'
import { rcodeName } from './rcode-name.ts'
import { describeUpstreamError } from '../forward/upstream-error.ts'

export interface ForwardedAnswer extends ForwardingDetails {
  /** The DNS response as a client would receive it. */
  readonly message: Uint8Array
  /** The response's `EDE` code. */
  readonly ede: number
  /** True if all servers of the route forward back to this server. */
  readonly isLooping: boolean
}

/**
 * Adds the upstream server's response to the explanation of a query whose final name was forwarded.
 */
export function withForwardedAnswer(
  explanation: Explanation,
  answer: ForwardedAnswer,
): Explanation {
  const { message, ede: _ede, isLooping: _isLooping, ...forwarded } = answer
  const answers = readAnswerRecords(message)
  const rcode = rcodeName(readRcode(message))
  const merged = { ...explanation, rcode, answers, forwarded }
  if (answers.length > 0)
    return { ...merged, suggestion: undefined, cause: undefined, hint: undefined }
  // A name in a zone of `dns.forward_zones` is not a misspelled service name.
  const suggestion = (forwarded.suffix ?? '.') === '.' ? explanation.suggestion : undefined
  return withReason({ ...merged, suggestion }, findReason(merged, answer))
}

/** Replaces the cause, and keeps the suggestion of a service, if there is one. */
export function withReason(explanation: Explanation, reason: Reason): Explanation {
  const suggested = explanation.suggestion === undefined ? undefined : explanation.hint
  const hint = [reason.hint, suggested].filter(Boolean).join('; ')
  return { ...explanation, cause: reason.cause, hint }
}

function findReason({ name, rcode }: Explanation, answer: ForwardedAnswer): Reason {
  const { ede, isLooping, suffix } = answer
  if (isLooping) return because('upstream_loop')
  const response = describeUpstreamError(ede)
  if (response !== undefined) return because('upstream_error', response)
  const reason = reasonOfError(ede) ?? (suffix === undefined ? findBuiltInRule(name) : undefined)
  if (reason !== undefined) return reason
  if (rcode === 'NXDOMAIN') return because('upstream_nxdomain')
  return rcode === 'NOERROR' ? because('upstream_nodata') : because('upstream_error', rcode)
}

/** Returns the rule that has answered a name without a forwarding route. */
function findBuiltInRule(name: string): Reason {
  const wire = parseName(name.toLowerCase())
  const domain = findNonexistentDomain(wire)
  if (domain !== undefined) return because('special_use', formatName(domain))
  if (isSiteName(wire)) return because('site_domain')
  if (isPrivateReverseName(wire)) return because('private_reverse')
  const isPrivate = isSingleLabel(wire) && formatName(wire) !== 'localhost.'
  return isPrivate ? because('single_label') : because('built_in')
}
