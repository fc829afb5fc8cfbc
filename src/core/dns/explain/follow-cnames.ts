import { HOPS_MAX } from '../answer/resolver.ts'
import { TYPE } from '../protocol.ts'
import { because, reasonOfAlias, type Reason } from './causes.ts'
import type { Explanation } from './explainer.ts'
import { copyRow } from './instance-rows.ts'

/**
 * Completes an explanation that ends at a service's CNAME with the records of its target. The
 * result still describes that service and its instances. If the chain yields no address, `cause`
 * says why.
 *
 * `explainTarget` explains one name, and returns undefined if the caller may not see the result.
 * Each service is explained separately, so that the caller's permissions apply to each.
 */
export async function followCnames(
  first: Explanation,
  explainTarget: (name: string) => Explanation | undefined | Promise<Explanation>,
): Promise<Explanation> {
  // The rows refer to the last response and to table memory, and both are about to change.
  const instances = Array.from(first.instances, (row) => ({
    ...row,
    instance: copyRow(row.instance),
  }))
  const answers = [...first.answers]
  const result = { ...first, instances, answers, cnameTarget: undefined }
  for (let name = first.cnameTarget; name !== undefined;) {
    const defect = findChainDefect(answers)
    if (defect !== undefined) return { ...result, ...defect }
    const target: Explanation | undefined = await explainTarget(name)
    if (target === undefined) return { ...result, ...because('service_unreadable', name) }
    answers.push(...target.answers)
    if (target.cnameTarget === undefined) return { ...result, ...outcomeOf(target) }
    name = target.cnameTarget
  }
  return result
}

/** Returns why a chain that ends with a CNAME cannot be followed any further. */
export function findChainDefect(answers: Explanation['answers']): Reason | undefined {
  const target = answers.at(-1)?.data.toLowerCase() ?? ''
  if (answers.some(({ name }) => name.toLowerCase() === target))
    return because('alias_loop', target)
  return answers.length > HOPS_MAX ? because('chain_too_long', String(HOPS_MAX)) : undefined
}

/** Returns why an alias has no answer, given the explanation of a query for its target. */
export function explainTargetOf(target: Explanation): Reason | undefined {
  const last = target.answers.at(-1)
  if (last !== undefined && last.type !== TYPE.CNAME) return undefined
  const { cause, hint } = target
  const reason = cause === undefined ? findPlainReason(target) : { cause, hint: hint ?? cause.text }
  return reasonOfAlias(last?.data ?? target.name, reason)
}

/** Returns the reason for an empty answer that nothing more specific explains. */
export function findPlainReason({ location, service }: Explanation): Reason {
  if (service !== undefined) return because('no_instance')
  return location.kind === 'elsewhere'
    ? because('no_forwarders')
    : because('no_record', location.zone)
}

function outcomeOf(
  target: Explanation,
): Pick<Explanation, 'rcode' | 'forwarded'> & Partial<Reason> {
  const { rcode, forwarded, location } = target
  const hasNoRoute = rcode === 'SERVFAIL' && forwarded?.suffix === undefined
  // A DNS worker ends such a chain without an error.
  const isUnresolved =
    location.kind === 'elsewhere' && (forwarded === undefined || hasNoRoute || rcode === 'REFUSED')
  return { rcode: isUnresolved ? 'NOERROR' : rcode, forwarded, ...explainTargetOf(target) }
}
