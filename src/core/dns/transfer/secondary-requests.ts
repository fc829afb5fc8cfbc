import { RepeatedFailures } from '../../../kernel/repeated-failures.ts'
import type { DnsClient } from '../message/client.ts'
import { formatName, latin1 } from '../name.ts'
import { findSecondary, mayTransfer, type TransferAccess } from './access.ts'
import type { TsigGuard } from './tsig-guard.ts'
import { TSIG_ERROR } from './tsig.ts'

/** A secondary repeats a request only after the SOA's retry time, commonly up to two hours. */
const QUIET_MS = 3 * 3_600_000

/** A listed secondary's request for a zone or its serial. */
export interface SecondaryRequest {
  readonly secondary: string
  readonly zone: string
  /** Why the request cannot lead to a transfer. Undefined if it can. */
  readonly rejection: string | undefined
}

type Signature = Pick<TsigGuard, 'error' | 'key'>

/** Judges a request for the lower-case name `apex`. Returns undefined for an unlisted client. */
export function judgeSecondary(
  access: TransferAccess,
  apex: Uint8Array,
  client: DnsClient,
  signature: Signature,
): SecondaryRequest | undefined {
  const secondary = findSecondary(access, client)
  if (secondary === undefined) return undefined
  const key = latin1(apex)
  const isAccepted =
    signature.error === TSIG_ERROR.NONE && mayTransfer(access, key, client, signature.key)
  const cause = access.withheld.has(key)
    ? 'only zone files can be transferred'
    : describeFault(signature)
  return { secondary, zone: formatName(apex), rejection: isAccepted ? undefined : cause }
}

function describeFault({ error, key }: Signature): string {
  if (error === TSIG_ERROR.BADKEY) return 'unknown TSIG key or algorithm'
  if (error === TSIG_ERROR.BADTIME) return 'the clocks differ'
  if (error !== TSIG_ERROR.NONE) return 'wrong TSIG secret'
  return key === undefined ? 'no TSIG key' : 'another TSIG key than in dns.secondaries'
}

/** Tells which secondaries keep being rejected. Times are in ms on the caller's clock. */
export class RejectedSecondaries {
  readonly #failures = new RepeatedFailures<SecondaryRequest>(QUIET_MS)

  record(request: SecondaryRequest, now: number): void {
    const key = `${request.secondary} ${request.zone}`
    if (request.rejection === undefined) this.#failures.delete(key)
    else this.#failures.record(key, request, now)
  }

  /** Returns the latest of each secondary's lasting rejections. */
  list(now: number): readonly SecondaryRequest[] {
    return [...new Map(this.#failures.list(now).map((each) => [each.secondary, each])).values()]
  }
}
