import { CairnError } from '../../kernel/errors.ts'
import { versionId, type VersionId } from '../config/ids.ts'
import { type ConfigCriteria, type PageQuery } from '../config/search.ts'
import { parseGlob, type Glob } from '../../kernel/glob.ts'
import type { NamespaceId } from '../registry/ids.ts'
import type { ParamName } from './param-names.ts'
import { optionalParam, parseInteger, type RequestParams } from './params.ts'
import { parseLabels, parseTenant, type ConfigParamNames } from './parse-config.ts'

const IDS_MAX = 1_000

/** A search for configs. */
export interface ConfigSearchQuery {
  readonly namespace: NamespaceId
  readonly criteria: ConfigCriteria
  readonly page: PageQuery
}

/**
 * Parses a config search. With `search=accurate` names match literally. Otherwise `*` is a
 * wildcard.
 */
export function parseConfigSearch(
  params: RequestParams,
  names: ConfigParamNames,
): ConfigSearchQuery {
  const parse = optionalParam(params, 'search') === 'accurate' ? parseExact : parseGlob
  return {
    namespace: parseTenant(optionalParam(params, names.namespace)),
    criteria: {
      dataId: parse(optionalParam(params, 'dataId')),
      group: parse(optionalParam(params, names.group)),
      app: parse(optionalParam(params, 'appName')),
      labels: parseLabels(optionalParam(params, names.labels)).map(parse),
      types: optionalParam(params, 'types').split(',').filter(Boolean),
      content: parse(optionalParam(params, names.content)),
    },
    page: parsePageParams(params, 10),
  }
}

export function parsePageParams(params: RequestParams, defaultSize: number): PageQuery {
  const pageNo = parseInteger(optionalParam(params, 'pageNo') || '1')
  const pageSize = parseInteger(optionalParam(params, 'pageSize') || String(defaultSize))
  return {
    pageNo: Math.max(pageNo, 1),
    pageSize: Math.max(pageSize, 1),
  }
}

/** Parses the ID of a config or of a history entry. */
export function parseVersionId(
  params: RequestParams,
  name: 'nid' | 'id',
  names: ConfigParamNames,
): VersionId {
  const text = optionalParam(params, name)
  if (text === '') throw names.missing(name)
  return parseIdParam(name, text)
}

export function parseConfigIds(
  params: RequestParams,
  names: ConfigParamNames,
): ReadonlySet<VersionId> {
  const ids = optionalParam(params, 'ids').split(',').filter(Boolean)
  if (ids.length === 0) throw names.missing('ids')
  if (ids.length > IDS_MAX) throw new CairnError('invalid_argument', `more than ${IDS_MAX} ids`)
  return new Set(ids.map((id) => parseIdParam('ids', id.trim())))
}

export function parseIdParam(name: ParamName, text: string): VersionId {
  if (/^\d{1,16}$/.test(text)) return versionId(Number(text))
  throw new CairnError('invalid_argument', `Param '${name}' is illegal, it should be a number.`)
}

function parseExact(text: string): Glob | undefined {
  return text === '' ? undefined : [text]
}
