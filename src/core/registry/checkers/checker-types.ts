import { CairnError } from '../../../kernel/errors.ts'
import type { JsonObject } from '../../../kernel/json.ts'
import { HTTP_CHECKER } from './http.ts'
import type { CheckerKind, CheckerFields } from './checker-type.ts'
import { MYSQL_CHECKER } from './mysql.ts'
import type { Checker, CheckerType } from './checker.ts'

interface Plain<Type> {
  readonly type: Type
}

/** Defines a checker type that has no settings. */
function plain<Type extends string>(type: Type): CheckerKind<Plain<Type>> {
  const checker = { type }
  const same = (): Plain<Type> => checker
  const traits = { timeoutMs: 500, port: 'cluster' } as const
  return { template: {}, parse: same, toJson: same, load: same, ...traits }
}

type NacosType = 'TCP' | 'HTTP' | 'MYSQL' | 'NONE'

const KINDS: { readonly [Type in NacosType]: CheckerKind<Checker<Type>> } = {
  TCP: plain('TCP'),
  HTTP: HTTP_CHECKER,
  MYSQL: MYSQL_CHECKER,
  NONE: plain('NONE'),
}

/** The fields that Nacos clients may send for each checker type. */
export const CHECKER_TEMPLATES: ReadonlyMap<string, object> = new Map(
  Object.entries(KINDS).map(([type, { template }]) => [type, template]),
)

/** Parses a checker. Returns undefined if the type is unknown or a field is invalid. */
export function parseChecker(input: CheckerFields): Checker | undefined {
  const type = input.text('type')
  return isType(type) ? KINDS[type].parse(input) : undefined
}

/** Returns a checker in Nacos' JSON format, without secrets. */
export function checkerToJson(checker: Checker): object {
  return kindOf(checker.type).toJson(checker)
}

function kindOf(type: CheckerType): CheckerKind<Checker> {
  return KINDS[isType(type) ? type : 'TCP']
}

/** Decodes a stored checker, preserving fields written by a newer version. */
export function loadChecker(stored: JsonObject): Checker {
  const { type = 'TCP' } = stored
  if (isType(type)) return { ...stored, ...KINDS[type].load(stored) }
  throw new CairnError('invalid_argument', 'unsupported health check type')
}

/** Merges an update into a checker. Omitted fields are kept if the type is unchanged. */
export function mergeChecker(input: Checker, existing: Checker | undefined): Checker {
  if (input.type !== existing?.type) return input
  const kind = kindOf(input.type)
  return loadChecker({ ...existing, ...input, ...kind.keep?.(input, kind.load({ ...existing })) })
}

/** Returns a checker's size in characters, for the metadata quota. */
export function lengthOfChecker(checker: Checker): number {
  const values: readonly unknown[] = Object.values({ ...checker, type: '' })
  return values.flat(2).reduce<number>((sum, value) => {
    return typeof value === 'string' ? sum + value.length : sum
  }, 0)
}

/**
 * Returns the timeout of this type of health check, and whether it uses the cluster's or the
 * instance's port.
 */
export function checkerTraits({ type }: Checker): Pick<CheckerKind<never>, 'timeoutMs' | 'port'> {
  return kindOf(type)
}

function isType(type: unknown): type is NacosType {
  return typeof type === 'string' && Object.hasOwn(KINDS, type)
}
