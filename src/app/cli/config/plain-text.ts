/**
 * Keeps a command from replacing an encrypted config with plain text. Only a Nacos client with the
 * encryption plugin can encrypt, so a command stores a secret as it is given, and the history and
 * the backups then keep it. A `cipher-` config that is new, or already plain, only gets a warning.
 *
 * The server refuses such a write too. The command asks first, because a server of 0.12.0 does not.
 */
import { asString } from '../../../kernel/json.ts'
import type { Form } from '../../remote/api-client.ts'
import { isCipherId } from '../../remote/encrypted-configs.ts'
import { warn } from '../changes.ts'
import { RiskError } from '../exit-codes.ts'
import type { ConfigArgs } from './usage.ts'

/**
 * Throws unless the user has given `--force`. Call it before publishing content without a data key
 * in the place of content that has one.
 */
export function refusePlainText({ isForced }: Pick<ConfigArgs, 'isForced'>, dataId: string): void {
  if (isForced) return
  throw new RiskError(
    `${dataId} is encrypted, and the new content would be stored as plain text\n` +
      'Nothing was published. To keep the config encrypted, publish it from a Nacos client with ' +
      'the encryption plugin. To store plain text anyway, add --force.',
  )
}

/** Returns the parameter with which the server accepts what `refusePlainText` has let pass. */
export function forceParam({ isForced }: Pick<ConfigArgs, 'isForced'>): Form {
  return isForced ? { force: 'true' } : {}
}

/** Warns if a config that was published without a data key had one before, or should have one. */
export function warnOfPlainText(
  context: Parameters<typeof warn>[0],
  dataId: string,
  formerKey: unknown,
): void {
  if (!isCipherId(dataId) && asString(formerKey) === '') return
  const advice = 'to encrypt it, publish it from a Nacos client with the encryption plugin'
  warn(context, `${dataId} was stored as given, without encryption or a data key; ${advice}`)
}
