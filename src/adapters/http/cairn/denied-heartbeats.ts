import { DENIAL_REASONS, type DenialReason } from '../../../core/auth/denial-reason.ts'
import type { Explanation } from '../../../core/dns/explain/explainer.ts'
import type { ExplainedInstance } from '../../../api/dns.ts'
import { REASON_TEXT } from '../../../core/routing/reason-text.ts'
import type { InstanceReason } from '../../../core/routing/reasons.ts'
import { splitGroupedName } from '../../../core/registry/ids.ts'
import type { DeniedHeartbeats } from '../../../engine/auth/denied-heartbeats.ts'
import { exactly } from './exact-fields.ts'

/**
 * The reasons in a `/dns/explain` result that can mean that an instance has missed heartbeats. For
 * these instances, the cause may be that the server denies their heartbeats.
 */
const POSSIBLY_DENIED: ReadonlySet<InstanceReason> = new Set([
  'silent',
  'fail_open',
  'protect_threshold',
])

export function mayHaveDeniedHeartbeats({ reason }: ExplainedInstance): boolean {
  return POSSIBLY_DENIED.has(reason)
}

/** Adds the denial reason to each instance row whose heartbeats are being denied. */
export async function withDenialReasons(
  deniedHeartbeats: Pick<DeniedHeartbeats, 'queryCluster'>,
  { name, namespace }: NonNullable<Explanation['service']>,
  rows: readonly ExplainedInstance[],
): Promise<readonly ExplainedInstance[]> {
  const denialOf = await deniedHeartbeats.queryCluster({ namespace, ...splitGroupedName(name) })
  return exactly(
    rows.map((row) => {
      const refused = mayHaveDeniedHeartbeats(row)
        ? denialOf({ ip: row.host, port: row.port })
        : undefined
      return refused === undefined ? row : { ...row, refused, text: explanationText(row, refused) }
    }),
  )
}

function explanationText({ reason }: ExplainedInstance, denial: DenialReason): string {
  const why = `heartbeats are rejected: ${DENIAL_REASONS[denial]}`
  return reason === 'silent' ? why : `${REASON_TEXT[reason]}; ${why}`
}
