import { asObject, asObjects, asString, type Unvalidated } from '../../kernel/json.ts'
import { callCairnApi } from '../remote/api-client.ts'
import { resolveNamespace } from './namespace-lookup.ts'
import type { FlagValues } from './flags.ts'
import type { ScopeFlag } from './define-command.ts'
import type { ApiResponses } from '../../api/routes.ts'
import { ignore } from '../../kernel/errors.ts'

/** The shell is blocked meanwhile. */
const TIMEOUT_MS = 3_000
/** Any client can register a name, so one that the shell would interpret is not offered. */
const PLAIN_WORD = /^[\p{L}\p{N}_][\p{L}\p{N}_.:@/+-]*$/u

type Source = readonly [route: string, list: string, field: string]
type FieldOf<List> = List extends readonly (infer Item)[] ? keyof Item : never
type ListOf<Body> = Body extends readonly unknown[]
  ? ['', FieldOf<Body>]
  : { [List in keyof Body]-?: [List, FieldOf<Body[List]>] }[keyof Body]
type SourceAt<Route extends string> = [
  Route,
  ...ListOf<ApiResponses[`GET /${Route}` & keyof ApiResponses]>,
]

type GroupedItem =
  | Unvalidated<ApiResponses['GET /services']['services'][number]>
  | Unvalidated<ApiResponses['GET /configs']['configs'][number]>

/** The route, the list in its response and the field of an item, by placeholder. */
const SOURCES = new Map<string, Source>([
  ['SERVICE', ['services', 'services', 'name'] satisfies SourceAt<'services'>],
  ['DATAID', ['configs', 'configs', 'name'] satisfies SourceAt<'configs'>],
  ['NAMESPACE', ['me', 'namespaces', 'id'] satisfies SourceAt<'me'>],
  ['HOST', ['hosts', 'hosts', 'ip'] satisfies SourceAt<'hosts'>],
  ['RECORD', ['records', 'records', 'name'] satisfies SourceAt<'records'>],
  ['ZONE', ['zones', 'zones', 'zone'] satisfies SourceAt<'zones'>],
  ['ZONEKEY', ['zone/keys', 'keys', 'name'] satisfies SourceAt<'zone/keys'>],
  ['USER', ['users', '', 'name'] satisfies SourceAt<'users'>],
  ['ROLE', ['roles', '', 'role'] satisfies SourceAt<'roles'>],
])

/** Returns the names on the server that complete `prefix` for a placeholder such as `SERVICE`. */
export async function fetchCompletions(
  url: string,
  [kind = '', prefix = '']: readonly string[],
  flags: FlagValues<ScopeFlag>,
): Promise<readonly string[]> {
  const source = SOURCES.get(kind)
  if (source === undefined) return []
  const [route, list, field] = source
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const namespaceId = await resolveNamespace(
    { url, writeStderr: ignore },
    flags.get('namespace') ?? '',
    signal,
  )
  const query = { namespaceId, search: prefix, limit: '10000' }
  const response = await callCairnApi(url, 'GET', route, query, signal)
  const names = asObjects(list === '' ? response : asObject(response)[list])
    .filter(
      ({ group }: GroupedItem) => group === undefined || group === (flags.get('group') ?? group),
    )
    .map((item) => asString(item[field]))
  return [...new Set(names)]
    .filter((name) => name.startsWith(prefix) && PLAIN_WORD.test(name))
    .toSorted()
}
