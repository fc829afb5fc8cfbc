import {
  findNonexistentDomain,
  isPrivateReverseName,
  isSingleLabel,
} from '../forward/special-use-names.ts'
import { formatName, parseName } from '../name.ts'
import { EDE, TYPE } from '../protocol.ts'
import { SERVFAIL_HINTS } from './servfail-hints.ts'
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

const LOOP_HINT = 'the upstream servers forward queries back to this server'
const HINTS_BY_EDE = new Map([
  ...SERVFAIL_HINTS,
  [EDE.PROHIBITED, 'forwarding is not allowed for this client (dns.recursion_allow)'],
])

/**
 * Adds the upstream server's response to the explanation of a query whose final name was forwarded.
 */
export function withForwardedAnswer(
  explanation: Explanation,
  { message, ede, isLooping, ...forwarded }: ForwardedAnswer,
): Explanation {
  const answers = readAnswerRecords(message)
  // A name in a zone of `dns.forward_zones` is not a misspelled service name.
  const suggestion = (forwarded.suffix ?? '.') === '.' ? explanation.suggestion : undefined
  const isFound = answers.length > 0
  const last = answers.at(-1)
  const target = last?.type === TYPE.CNAME ? last.data : undefined
  const cause = isLooping
    ? LOOP_HINT
    : (describeUpstreamError(ede) ??
      HINTS_BY_EDE.get(ede) ??
      specialUseHint(explanation.name, forwarded))
  return {
    ...explanation,
    rcode: rcodeName(readRcode(message)),
    answers,
    forwarded,
    suggestion: isFound ? undefined : suggestion,
    hint: isFound
      ? target && specialUseHint(target, forwarded)
      : joinHints(cause, { ...explanation, suggestion }),
  }
}

/** Returns why a name has no answer, followed by the suggested service, if any. */
export function joinHints(
  cause: string | undefined,
  { suggestion, hint }: Pick<Explanation, 'suggestion' | 'hint'>,
): string | undefined {
  return [cause, suggestion && hint].filter(Boolean).join('; ') || undefined
}

function specialUseHint(name: string, { suffix }: ForwardingDetails): string | undefined {
  if (suffix !== undefined) return undefined
  const wire = parseName(name.toLowerCase())
  const domain = findNonexistentDomain(wire)
  if (domain === undefined) return privateQuestionHint(wire)
  const rule = 'are forwarded only if dns.forward_zones lists their domain'
  return `names below ${formatName(domain)} ${rule}`
}

function privateQuestionHint(name: Uint8Array): string | undefined {
  if (isPrivateReverseName(name))
    return 'dns.forward_private_reverse keeps this lookup from the upstream servers'
  const isPrivate = isSingleLabel(name) && formatName(name) !== 'localhost.'
  return isPrivate
    ? 'dns.forward_single_labels keeps this name from the upstream servers'
    : undefined
}
