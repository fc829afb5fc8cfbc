import { invalid } from '../../kernel/errors.ts'
import { asString, objectsIn, readPairs, type JsonObject } from '../../kernel/json.ts'
import type { Instance } from './instance.ts'

/** The instance metadata key that holds the label given to `cairn apply --owner`. */
export const OWNER_KEY = 'cairn.owner'

/** The instance metadata key of a new instance that a release of 0.11.0 has added with weight 0. */
export const STAGED_KEY = 'cairn.staged'

/** Returns true if such a release has not switched to the instance. Any other weight ends that. */
export function isStaged({ weight, metadata }: Pick<Instance, 'weight' | 'metadata'>): boolean {
  return weight === 0 && metadata.has(STAGED_KEY)
}

/** An owner that lists a service in its files. It is stored with the service's settings. */
export interface ServiceOwner {
  /** The owner's label. The entry with an empty name holds the policy of owners that have left. */
  readonly name: string
  /** The policy keys that the owner declares, each with a digest of the declared value. */
  readonly claims: readonly (readonly [key: string, digest: string])[]
  /** The digest of the owner's split, if an operator has since ended that canary. */
  readonly overruledSplit?: string | undefined
}

/** Validates an owner label. */
export function parseOwner(text: string): string {
  if (/^[\w.:/@-]{1,128}$/.test(text)) return text
  throw invalid('an owner must have 1 to 128 letters, digits and characters from _ . : / @ -')
}

/** Decodes the stored owners of a service. Returns undefined if there are none. */
export function readOwners(value: unknown): readonly ServiceOwner[] | undefined {
  const owners = objectsIn(value).map(readOwner)
  return owners.length === 0 ? undefined : owners
}

/** Decodes one owner, keeping the fields of newer versions. */
function readOwner(owner: JsonObject): ServiceOwner {
  return { ...owner, name: asString(owner['name']), claims: readPairs(owner['claims']) }
}

/** Returns the stored size of a service's owners in characters. */
export function lengthOfOwners(owners: readonly ServiceOwner[] | undefined): number {
  if (owners === undefined) return 0
  let length = LENGTHS.get(owners)
  if (length === undefined) LENGTHS.set(owners, (length = JSON.stringify(owners).length))
  return length
}

/** Every change to an instance recomputes the size of its service. */
const LENGTHS = new WeakMap<readonly ServiceOwner[], number>()
