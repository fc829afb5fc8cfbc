import { CairnError } from '../../../kernel/errors.ts'

const ADVICE =
  'To import the others, add --skip-invalid. ' +
  'To replace valid content despite a syntax error, add --force, which also overwrites edits.'

/**
 * Returns the error of a command that has imported nothing, because some of its entries are
 * invalid. `refusal` names them.
 */
export function invalidEntriesError(refusal: string): CairnError {
  return new CairnError('invalid_argument', `${refusal}\n${ADVICE}`)
}
