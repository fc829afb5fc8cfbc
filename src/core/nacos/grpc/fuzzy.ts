import { CairnError } from '../../../kernel/errors.ts'
import type { ConfigRef } from '../../config/state.ts'
import type { ServiceRef } from '../../registry/state.ts'
import { jsonString } from '../json.ts'
import type { JsonBody } from '../body.ts'

/** A fuzzy watch pattern, `namespace>>group>>name`. Group and name may begin or end with `*`. */
export interface FuzzyPattern {
  readonly text: string
  readonly namespace: string
  matches(group: string, name: string): boolean
}

/** Maximum length of a fuzzy watch pattern or key. */
const LENGTH_MAX = 1_024
/** Maximum number of matching services or configs that one fuzzy watch reports, as in Nacos. */
export const FUZZY_NAMES_MAX = 500

/**
 * Parses a fuzzy watch pattern. One with fewer than three parts matches nothing. Throws if it is
 * too long.
 */
export function parseFuzzyPattern(text: string): FuzzyPattern {
  if (text.length > LENGTH_MAX) {
    throw new CairnError('invalid_argument', `a pattern must not exceed ${LENGTH_MAX} characters`)
  }
  const [namespace = '', group = '', name = ''] = text.split('>>', 3)
  const isGroup = matcher(group)
  const isName = matcher(name)
  return { text, namespace, matches: (group, name) => isName(name) && isGroup(group) }
}

function matcher(part: string): (text: string) => boolean {
  const bare = part.replace(/^\*/, '').replace(/\*$/, '')
  const hasLeadingStar = part.startsWith('*')
  const hasTrailingStar = part.endsWith('*')
  if (hasLeadingStar && hasTrailingStar) return (text) => text.includes(bare)
  if (hasLeadingStar) return (text) => text.endsWith(bare)
  return hasTrailingStar ? (text) => text.startsWith(bare) : (text) => text === part && part !== ''
}

export interface FuzzyRequest {
  readonly pattern: FuzzyPattern
  readonly isWatch: boolean
  /** Keys that the client has already received. */
  readonly received: ReadonlySet<string>
  /** True if the client is waiting for the initial sync to finish. */
  readonly isInitializing: boolean
}

export function parseFuzzy(body: JsonBody): FuzzyRequest {
  const keys = body.strings('receivedGroupKeys').filter(({ length }) => length <= LENGTH_MAX)
  return {
    pattern: parseFuzzyPattern(body.text('groupKeyPattern')),
    isWatch: body.text('watchType') !== 'CANCEL_WATCH',
    received: new Set(keys.slice(0, FUZZY_NAMES_MAX)),
    isInitializing: body.flag('initializing', false),
  }
}

export function serviceKey({ namespace, group, name }: ServiceRef): string {
  return `${namespace}@@${group}@@${name}`
}

/**
 * Returns a config's fuzzy watch key. No escaping is needed, since names cannot contain `+` or `%`.
 */
export function configKey({ namespace, group, dataId }: ConfigRef): string {
  return `${dataId}+${group}+${namespace}`
}

/**
 * The identifiers that Nacos' fuzzy watch messages use for one kind of resource, either services or
 * configs.
 */
export interface FuzzyProtocol {
  readonly kind: 'Naming' | 'Config'
  readonly module: 'naming' | 'config'
  readonly key: 'serviceKey' | 'groupKey'
  readonly resource: 'SERVICE' | 'CONFIG'
}

export const NAMING_FUZZY: FuzzyProtocol = {
  kind: 'Naming',
  module: 'naming',
  key: 'serviceKey',
  resource: 'SERVICE',
}

export const CONFIG_FUZZY: FuzzyProtocol = {
  kind: 'Config',
  module: 'config',
  key: 'groupKey',
  resource: 'CONFIG',
}

/** Maps each changed key to true if it was added, or false if it was removed. */
export type FuzzyChanges = ReadonlyMap<string, boolean>

/**
 * Encodes a fuzzy watch push that lists the services or configs added and removed relative to those
 * that the client knows. `update.isLast` marks the end of the initial sync.
 */
export function fuzzySyncPush(
  { module, key, resource }: FuzzyProtocol,
  id: string,
  pattern: string,
  update: { readonly changes: FuzzyChanges; readonly isFirst: boolean; readonly isLast: boolean },
): string {
  const contexts = [...update.changes].map(([name, exists]) => {
    return `{"${key}":${jsonString(name)},"changedType":"${exists ? 'ADD' : 'DELETE'}_${resource}"}`
  })
  const first = update.isFirst ? 'FUZZY_WATCH_INIT_NOTIFY' : 'FUZZY_WATCH_DIFF_SYNC_NOTIFY'
  const batch = update.isLast ? 0 : 1
  return (
    `{"headers":{},"requestId":"${id}","module":"${module}",` +
    `"syncType":"${update.isLast ? 'FINISH_FUZZY_WATCH_INIT_NOTIFY' : first}",` +
    `"groupKeyPattern":${jsonString(pattern)},"contexts":[${contexts.join(',')}],` +
    `"totalBatch":${batch},"currentBatch":${batch}}`
  )
}

/** Encodes a push for one service or config that was added or removed. */
export function fuzzyChangePush(
  { module, key, resource }: FuzzyProtocol,
  id: string,
  name: string,
  exists: boolean,
): string {
  const head = `{"headers":{},"requestId":"${id}","module":"${module}","${key}":${jsonString(name)}`
  if (resource === 'CONFIG') {
    return `${head},"changeType":"${exists ? 'CONFIG_CHANGED' : 'DELETE_CONFIG'}"}`
  }
  const type = exists ? 'ADD_SERVICE' : 'DELETE_SERVICE'
  return `${head},"syncType":"FUZZY_WATCH_RESOURCE_CHANGED","changedType":"${type}"}`
}
