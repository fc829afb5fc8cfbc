import { createPrivateKey, X509Certificate } from 'node:crypto'
import { asObject, parseJson } from '../../../../kernel/json.ts'
import { invalid, errorMessage } from '../../../../kernel/errors.ts'
import { formatJson } from '../../format-output.ts'
import { missingFieldError, parseClusterPlan, clusterPlanToJson } from './saved-plan.ts'
import type { MemberFile } from '../plan.ts'

const VERSION = 1

export function formatMemberFile(file: MemberFile): string {
  const { name, state, ca, caKey, cert, key } = file
  const plan = clusterPlanToJson(file)
  return formatJson({ cairn_member: VERSION, name, state, ...plan, ca, caKey, cert, key })
}

/**
 * Parses and validates a member file. Throws `invalid_argument` if it is malformed or its
 * certificate is invalid.
 */
export function readMemberFile(path: string, text: string, now: Date): MemberFile {
  try {
    const file = parse(text)
    const problem = validate(file, now)
    if (problem !== undefined) throw invalid(problem)
    return file
  } catch (error) {
    const reason = errorMessage(error)
    throw invalid(`${path} cannot be used: ${reason}`)
  }
}

function parse(text: string): MemberFile {
  const parsed = asObject(parseJson(text))
  if (parsed['cairn_member'] !== VERSION) {
    throw invalid('not a member file; create one with `cairn cluster init`')
  }
  const read = (name: string): string => {
    const value = parsed[name]
    if (typeof value !== 'string') throw missingFieldError(name)
    return value
  }
  const name = read('name')
  const ca = read('ca')
  const cert = read('cert')
  const key = read('key')
  const state = read('state') === 'existing' ? 'existing' : 'new'
  const caKey = parsed['caKey'] === undefined ? undefined : read('caKey')
  return { name, state, ...parseClusterPlan(parsed), ca, caKey, cert, key }
}

function validate({ name, ca, cert, key, voters }: MemberFile, now: Date): string | undefined {
  if (!voters.some((voter) => voter.name === name))
    return `${name} is not in the file's member list`
  const own = new X509Certificate(cert)
  const authority = new X509Certificate(ca)
  if (!own.checkPrivateKey(createPrivateKey(key)))
    return "the member's key does not match its certificate"
  if (!own.verify(authority.publicKey))
    return "the member's certificate was signed by a different CA"
  if (own.subject !== `CN=${name}`) return `the member's certificate is for ${own.subject}`
  return own.validToDate < now ? `the member's certificate expired on ${own.validTo}` : undefined
}
