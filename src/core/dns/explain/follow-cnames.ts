import { HOPS_MAX } from '../answer/resolver.ts'
import { TYPE } from '../protocol.ts'
import { typeName } from '../rdata/type-names.ts'
import type { Explanation } from './explainer.ts'
import { copyRow } from './instance-rows.ts'

/**
 * Completes an explanation that ends at a service's CNAME with the records of its target. The
 * result still describes that service and its instances. If the chain yields no address, `hint`
 * has the reason.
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
    const owners = answers.map((record) => record.name.toLowerCase())
    if (owners.includes(name)) return { ...result, hint: `the CNAME chain loops at ${name}` }
    if (answers.length > HOPS_MAX) return { ...result, hint: TOO_LONG_HINT }
    const target: Explanation | undefined = await explainTarget(name)
    if (target === undefined) {
      return { ...result, hint: `you do not have permission to read the service behind ${name}` }
    }
    answers.push(...target.answers)
    if (target.cnameTarget === undefined) return { ...result, ...outcomeOf(target) }
    name = target.cnameTarget
  }
  return result
}

const TOO_LONG_HINT = `the CNAME chain is longer than ${HOPS_MAX} names`

function outcomeOf(target: Explanation): Pick<Explanation, 'rcode' | 'hint' | 'forwarded'> {
  const { rcode, forwarded, hint, answers, type, location } = target
  const last = answers.at(-1)
  if (last !== undefined && last.type !== TYPE.CNAME) return { rcode, forwarded, hint: undefined }
  const subject = `the CNAME target ${last?.data ?? target.name}`
  const isRejected = rcode === 'REFUSED' || rcode === 'SERVFAIL'
  const hasNoRoute = isRejected && forwarded?.suffix === undefined
  // A DNS worker ends such a chain without an error.
  if (
    location.kind === 'elsewhere' &&
    (forwarded === undefined || hasNoRoute || rcode === 'REFUSED')
  ) {
    const reason = hint ?? NOT_FORWARDED_HINT
    return { rcode: 'NOERROR', forwarded, hint: `${subject} is not resolved: ${reason}` }
  }
  if (rcode === 'NXDOMAIN') {
    // Only a built-in rule answers a name without a forwarding route.
    const isBuiltIn = forwarded !== undefined && forwarded.suffix === undefined
    const cause = isBuiltIn && hint !== undefined ? `: ${hint}` : ''
    return { rcode, forwarded, hint: `${subject} does not exist${cause}` }
  }
  const problem = rcode === 'NOERROR' ? `has no ${typeName(type)} record` : `returns ${rcode}`
  return { rcode, forwarded, hint: `${subject} ${problem}${hint === undefined ? '' : `: ${hint}`}` }
}

const NOT_FORWARDED_HINT =
  'Cairn returns only the CNAME, so clients need a recursive resolver or dns.forward'
