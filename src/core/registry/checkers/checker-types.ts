import { CairnError } from '../../../kernel/errors.ts'
import type { JsonObject } from '../../../kernel/json.ts'
import { HTTP_CHECKER, type HttpChecker } from './http.ts'
import type { CheckerKind, CheckerFields } from './checker-type.ts'
import { MYSQL_CHECKER, type MysqlChecker } from './mysql.ts'

/** The settings of each Nacos health check type. */
interface Checkers {
  readonly TCP: Plain<'TCP'>
  readonly HTTP: HttpChecker
  readonly MYSQL: MysqlChecker
  readonly NONE: Plain<'NONE'>
}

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

const KINDS: { readonly [Type in CheckerType]: CheckerKind<Checkers[Type]> } = {
  TCP: plain('TCP'),
  HTTP: HTTP_CHECKER,
  MYSQL: MYSQL_CHECKER,
  NONE: plain('NONE'),
}

export type CheckerType = keyof Checkers

/** The health check settings for a cluster's instances. */
export type Checker<Type extends CheckerType = CheckerType> = {
  readonly [Name in Type]: { readonly type: Name } & Checkers[Name]
}[Type]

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
export function checkerToJson<Type extends CheckerType>(checker: Checker<Type>): object {
  return KINDS[checker.type].toJson(checker)
}

/** Decodes a stored checker, preserving fields written by a newer version. */
export function loadChecker(stored: JsonObject): Checker {
  const { type = 'TCP' } = stored
  if (isType(type)) return { ...stored, ...KINDS[type].load(stored) }
  throw new CairnError('invalid_argument', 'unsupported health check type')
}

/** Merges an update into a checker. Omitted fields are kept if the type is unchanged. */
export function mergeChecker<Type extends CheckerType>(
  input: Checker<Type>,
  existing: Checker | undefined,
): Checker {
  if (input.type !== existing?.type) return input
  const kind = KINDS[input.type]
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
  return KINDS[type]
}

function isType(type: unknown): type is CheckerType {
  return typeof type === 'string' && Object.hasOwn(KINDS, type)
}
