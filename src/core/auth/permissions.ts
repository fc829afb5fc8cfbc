import { invalid } from '../../kernel/errors.ts'
import { PUBLIC_NAMESPACE } from '../registry/ids.ts'
import { matchesGlob, parseGlob } from '../../kernel/glob.ts'

type ResourceType = 'naming' | 'config'
type Verb = 'read' | 'write'

/**
 * Grants read or write access to resources. Namespace, group and name are each a literal or a glob
 * with `*`.
 */
export interface Permission {
  readonly namespace: string
  readonly group: string
  readonly subject: ResourceType | '*'
  readonly name: string
  readonly read: boolean
  readonly write: boolean
  /** Namespace IDs that this permission excludes. Used only for the `anonymous` account. */
  readonly except?: readonly string[] | undefined
}

/**
 * The access that a request requires. An omitted name means all names, and an omitted group means
 * all groups.
 */
export interface RequiredPermission {
  readonly verb: Verb
  readonly subject: ResourceType
  readonly namespace: string
  readonly group?: string | undefined
  readonly name?: string | undefined
}

/** Maximum length of a permission's resource string, in characters. */
const RESOURCE_LENGTH_MAX = 1_024

const ACTIONS: ReadonlyMap<string, Pick<Permission, Verb>> = new Map([
  ['r', { read: true, write: false }],
  ['w', { read: false, write: true }],
  ['rw', { read: true, write: true }],
])

export function permissionCovers(permission: Permission, required: RequiredPermission): boolean {
  return (
    permission[required.verb] &&
    (permission.subject === '*' || permission.subject === required.subject) &&
    appliesToNamespace(permission, required.namespace) &&
    coversPart(permission.group, required.group) &&
    coversPart(permission.name, required.name)
  )
}

/** Returns true if the permission grants access to anything in the namespace. */
export function appliesToNamespace({ namespace, except }: Permission, requested: string): boolean {
  return matchesGlob(requested, parseGlob(namespace)) && except?.includes(requested) !== true
}

function coversPart(pattern: string, requested: string | undefined): boolean {
  return requested === undefined ? pattern === '*' : matchesGlob(requested, parseGlob(pattern))
}

/**
 * Parses a Nacos permission. The resource is `NAMESPACE:GROUP:naming/NAME` and the action is `r`,
 * `w` or `rw`.
 */
export function parseRight(resource: string, action: string): Permission {
  const verbs = ACTIONS.get(action)
  if (verbs === undefined) throw invalid(`action '${action}' must be r, w or rw`)
  if (resource.length > RESOURCE_LENGTH_MAX) {
    throw invalid(`a resource must not exceed ${RESOURCE_LENGTH_MAX} characters`)
  }
  return { ...parseResource(resource), ...verbs }
}

function parseResource(resource: string): Omit<Permission, Verb> {
  if (resource === '*') return { namespace: '*', group: '*', subject: '*', name: '*' }
  const [, id = '', rest = ''] = /^([\w*-]*):(.+)$/.exec(resource) ?? []
  const namespace = id === '' ? PUBLIC_NAMESPACE : id
  if (rest === '*') return { namespace, group: '*', subject: '*', name: '*' }
  // Groups may contain a colon and names also a slash, so split at the first resource type.
  const [, group, subject, name] = /^(.+?):(?:(naming|config|\*)\/(.+)|\*)$/.exec(rest) ?? []
  if (group === undefined) {
    const forms = 'NAMESPACE:GROUP:naming/SERVICE or NAMESPACE:GROUP:config/DATAID'
    throw invalid(`the resource '${resource}' must have the form ${forms}; * is a wildcard`)
  }
  return { namespace, group, subject: subjectOf(subject), name: name ?? '*' }
}

function subjectOf(text: string | undefined): Permission['subject'] {
  return text === 'naming' || text === 'config' ? text : '*'
}

/**
 * Formats a permission's resource as `NAMESPACE:GROUP:TYPE/NAME`. The public namespace is written
 * out by its ID, as in Nacos 3.
 */
export function resourceOf({ namespace, group, subject, name }: Omit<Permission, Verb>): string {
  const target = subject === '*' && name === '*' ? '*' : `${subject}/${name}`
  return `${namespace}:${group}:${target}`
}

export function actionOf({ read, write }: Permission): string {
  return `${read ? 'r' : ''}${write ? 'w' : ''}`
}

export function isSamePermission(a: Permission, b: Permission): boolean {
  return resourceOf(a) === resourceOf(b) && actionOf(a) === actionOf(b)
}
