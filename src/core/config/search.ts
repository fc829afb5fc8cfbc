import { matchesGlob, type Glob } from '../../kernel/glob.ts'
import type { VersionId } from './ids.ts'
import { listedReleaseOf, type Config } from './state.ts'

/** Filters for a config search. An undefined or empty field matches everything. */
export interface ConfigCriteria {
  readonly ids?: ReadonlySet<VersionId>
  /** Set to also find configs that have only gray releases, which Nacos' searches omit. */
  readonly includesGrayOnly?: boolean
  readonly dataId: Glob | undefined
  readonly group: Glob | undefined
  readonly app: Glob | undefined
  /**
   * Lowercase glob that the data ID, group, description, application or one of the labels must
   * match, ignoring case.
   */
  readonly keyword?: Glob | undefined
  /** Matches configs that have a label that matches any of these globs. */
  readonly labels: readonly (Glob | undefined)[]
  /** Matches configs that have any of these content types. */
  readonly types: readonly string[]
  /**
   * Glob that the content of the config's default release must match. The caller must apply this
   * filter, because `matchesCriteria` has no access to content.
   */
  readonly content: Glob | undefined
}

export const ALL_CONFIGS: ConfigCriteria = {
  dataId: undefined,
  group: undefined,
  app: undefined,
  labels: [],
  types: [],
  content: undefined,
}

export function matchesCriteria(config: Config, criteria: ConfigCriteria): boolean {
  const { ids, dataId, group, app, keyword, labels, types } = criteria
  const { ref } = config
  const release = criteria.includesGrayOnly === true ? listedReleaseOf(config) : config.formal
  return (
    release !== undefined &&
    (ids === undefined || ids.has(config.id)) &&
    matchesGlob(ref.dataId, dataId) &&
    matchesGlob(ref.group, group) &&
    matchesGlob(config.app, app) &&
    (types.length === 0 || types.includes(release.type)) &&
    (labels.length === 0 ||
      labels.some((glob) => config.labels.some((label) => matchesGlob(label, glob)))) &&
    (keyword === undefined || matchesKeyword(config, keyword))
  )
}

function matchesKeyword({ ref, description, app, labels }: Config, keyword: Glob): boolean {
  const fields = [ref.dataId, ref.group, description, app, ...labels]
  return fields.some((field) => matchesGlob(field.toLowerCase(), keyword))
}

/** A line of a config's content. */
export interface ContentLine {
  /** Line number, starting at 1. */
  readonly line: number
  readonly text: string
}

/** Maximum length of a matching line, in UTF-16 code units. */
const EXCERPT_LENGTH = 160
/** The number of code units kept before the match when a line is shortened. */
const EXCERPT_LEAD = 40

/**
 * Returns the line of `content` in which `text` first occurs. A long line is shortened around the
 * match. Returns undefined if `text` does not occur.
 */
export function findMatchingLine(content: string, text: string): ContentLine | undefined {
  const at = content.indexOf(text)
  if (at === -1) return undefined
  let line = 1
  let start = 0
  let end = content.indexOf('\n')
  for (; end !== -1 && end < at; end = content.indexOf('\n', start)) {
    line++
    start = end + 1
  }
  if (end === -1) end = content.length
  const from = end - start > EXCERPT_LENGTH ? Math.max(start, at - EXCERPT_LEAD) : start
  const to = Math.min(end, from + EXCERPT_LENGTH)
  // Copy the characters, because a slice would keep the whole content in memory.
  const excerpt = content.slice(from, to).split('').join('').toWellFormed().trim()
  return { line, text: `${from > start ? '…' : ''}${excerpt}${to < end ? '…' : ''}` }
}

/** Selects one page of a list. */
export interface PageQuery {
  /** Page number, starting at 1. */
  readonly pageNo: number
  readonly pageSize: number
}

export interface ResultPage<T> {
  /** Number of items across all pages. */
  readonly total: number
  readonly items: readonly T[]
}

export function slicePage<T>(all: readonly T[], { pageNo, pageSize }: PageQuery): ResultPage<T> {
  const from = (pageNo - 1) * pageSize
  return { total: all.length, items: all.slice(from, from + pageSize) }
}
