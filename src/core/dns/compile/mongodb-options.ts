import type { RegistryService } from '../../registry/state.ts'
import { BLOCK, BLOCK_FLAG } from '../table/layout.ts'
import type { BlockBuilder } from './block-builder.ts'
import { protocolToken } from './record-targets.ts'

/** The `protocol` of instances whose service follows the rules of `mongodb+srv://`. */
const PROTOCOL = 'mongodb'

/** The only options that MongoDB drivers accept in a TXT record. */
const OPTIONS = ['authSource', 'replicaSet', 'loadBalanced'] as const
const TEXT_MAX = 255
const UTF8 = new TextEncoder()

/**
 * Appends the character-string of a MongoDB service's TXT record, such as
 * `authSource=admin&replicaSet=rs0`, from its `dns.txt.*` metadata. The string is empty if no
 * option is set. An option that does not fit is omitted, never truncated. Does nothing for other
 * services. Must be called directly before `buildServiceTxt`.
 */
export function buildMongoOptions(
  builder: BlockBuilder,
  { instances, settings }: RegistryService,
): void {
  if (!instances.list.some(({ metadata }) => protocolToken(metadata) === PROTOCOL)) return
  builder.addFlag(BLOCK.FLAGS, BLOCK_FLAG.MONGODB)
  let text = ''
  for (const option of OPTIONS) {
    const value = settings.metadata.get(`dns.txt.${option}`)
    if (value === undefined || value === '') continue
    const longer = `${text}${text === '' ? '' : '&'}${option}=${value}`
    if (UTF8.encode(longer).length <= TEXT_MAX) text = longer
  }
  const at = builder.pushText(text)
  builder.pushU16(builder.length - at)
}
