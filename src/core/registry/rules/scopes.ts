import { matchesGlob, parseGlob } from '../../../kernel/glob.ts'
import { asString, asStrings, type JsonObject } from '../../../kernel/json.ts'

/** A set of services. As in a permission, each part is a literal or a glob with `*`. */
export interface ServiceScope {
  readonly namespace: string
  readonly group: string
  readonly name: string
  /** The IDs of excluded namespaces. */
  readonly except?: readonly string[] | undefined
}

/**
 * Returns true if one of `scopes` contains a service, or all services of another scope. A glob that
 * matches the text of another glob contains it, because only a wildcard matches a `*`.
 */
export function containsScope(scopes: readonly ServiceScope[], inner: ServiceScope): boolean {
  const isInInner = (id: string): boolean =>
    matches(id, inner.namespace) && inner.except?.includes(id) !== true
  return scopes.some(
    ({ namespace, group, name, except }) =>
      matches(inner.namespace, namespace) &&
      matches(inner.group, group) &&
      matches(inner.name, name) &&
      except?.some(isInInner) !== true,
  )
}

/** Returns the scopes that lie within one of `others`, or contain one. */
export function overlappingScopes(
  scopes: readonly ServiceScope[],
  others: readonly ServiceScope[],
): readonly ServiceScope[] {
  return scopes.filter(
    (scope) => containsScope(others, scope) || others.some((one) => containsScope([scope], one)),
  )
}

function matches(text: string, pattern: string): boolean {
  return pattern === '*' || matchesGlob(text, parseGlob(pattern))
}

/** Decodes a stored scope, keeping the fields of newer versions. */
export function readScope(scope: JsonObject): ServiceScope {
  const { namespace, group, name, except } = scope
  return {
    ...scope,
    namespace: asString(namespace),
    group: asString(group),
    name: asString(name),
    except: except === undefined ? undefined : asStrings(except),
  }
}
