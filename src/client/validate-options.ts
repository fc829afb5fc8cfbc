import { closestName } from '../kernel/edit-distance.ts'
import { NacosError } from './errors.ts'

type TypeName = 'string' | 'number' | 'boolean' | 'function' | 'object'

/** Maps each option name to its allowed JavaScript types. */
export type OptionTypes = Readonly<Record<string, readonly TypeName[]>>

/**
 * Validates option names and types, catching mistakes that are otherwise silent in untyped
 * JavaScript. `example` shows correct usage in the error message.
 */
export function checkOptions(
  options: unknown,
  types: OptionTypes,
  hints: ReadonlyMap<string, string>,
  example: string,
): void {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    throw new NacosError('INVALID', `The options must be an object: ${example}`)
  }
  for (const [name, value] of Object.entries<unknown>({ ...options })) {
    const allowed = Object.entries(types).find(([key]) => key === name)?.[1]
    if (allowed === undefined) throw unknownOption(name, Object.keys(types), hints)
    const isValid = value === undefined || allowed.some((kind) => typeof value === kind)
    if (!isValid || value === null) {
      throw new NacosError(
        'INVALID',
        `The option "${name}" must be of type ${allowed.join(' or ')}`,
      )
    }
  }
}

function unknownOption(
  name: string,
  validNames: readonly string[],
  hints: ReadonlyMap<string, string>,
): NacosError {
  const similar = closestName(name.toLowerCase(), validNames, 2)
  const hint = hints.get(name)
  const isApplicable =
    hint !== undefined && (!hint.startsWith('"') || validNames.includes(hint.slice(1, -1)))
  const suggestion = isApplicable ? hint : similar && `"${similar}"`
  const advice =
    suggestion === undefined ? `Valid options are ${validNames.join(', ')}` : `Use ${suggestion}`
  return new NacosError('INVALID', `Unknown option "${name}". ${advice}`)
}
