import { asString } from '../../../kernel/json.ts'
import { isCipherId } from '../../remote/encrypted-configs.ts'
import { warn } from '../changes.ts'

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
