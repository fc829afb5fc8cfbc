/**
 * Permissions for stored DNS records. They are kept apart from a role's other rights, so that no
 * wildcard of those includes them.
 */
import { invalid } from '../../kernel/errors.ts'
import { matchesGlob, parseGlob } from '../../kernel/glob.ts'

/** Begins the resource. No resource of another kind lacks a colon, except `*`. */
const PREFIX = 'record/'
const PATTERN = /^[\w*/-]+(?:\.[\w*/-]+)*$/
const PATTERN_LENGTH_MAX = 255

export interface RecordRight {
  /** A lower-case name without its final dot, in which `*` matches any text. */
  readonly names: string
  /** `w` includes reading, because every change reports the previous value. */
  readonly action: 'r' | 'w' | 'rw'
}

/** Parses `record/PATTERN`. Returns undefined for a resource of another kind. */
export function parseRecordRight(resource: string, action: string): RecordRight | undefined {
  if (!resource.startsWith(PREFIX)) return undefined
  const rule = `a resource for DNS records must have a form such as ${PREFIX}*.corp.example`
  const names = parseNamePattern(resource.slice(PREFIX.length), rule)
  if (action === 'r' || action === 'w' || action === 'rw') return { names, action }
  throw invalid(`action '${action}' must be r, w or rw`)
}

/** Returns a pattern in the form of `RecordRight.names`, or throws with the message `rule`. */
export function parseNamePattern(
  text: string,
  rule: string = 'a pattern of names must have a form such as *.corp.example',
): string {
  const names = text.toLowerCase().replace(/\.$/, '')
  if (names.length > PATTERN_LENGTH_MAX || !PATTERN.test(names)) throw invalid(rule)
  return names
}

export function recordResourceOf({ names }: RecordRight): string {
  return PREFIX + names
}

/**
 * Returns true if the right covers a name in presentation format with a final dot, or with
 * `isBelow`, every name below that name.
 */
export function coversRecord(
  right: RecordRight,
  verb: 'read' | 'write',
  name: string,
  isBelow: boolean,
): boolean {
  if (verb === 'write' && right.action === 'r') return false
  // An escaped dot is part of a label, and must not match a dot of the pattern.
  const text = name.replaceAll(/\\./g, '\0').slice(0, -1)
  const glob = parseGlob(right.names)
  return isBelow
    ? right.names.startsWith('*') && matchesGlob(`.${text}`, glob)
    : matchesGlob(text, glob)
}
