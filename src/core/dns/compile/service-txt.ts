import type { Metadata } from '../../registry/instance.ts'
import type { RegistryService } from '../../registry/state.ts'
import { SERVICE } from '../table/layout.ts'
import type { BlockBuilder } from './block-builder.ts'
import type { Candidates } from '../../routing/candidates.ts'
import {
  beginTextRecord,
  endTextRecord,
  POINTER_TO_QNAME,
  pushPair,
  pushServiceName,
} from './node-block.ts'

/**
 * Maximum number of metadata entries in a service's TXT record, so that it fits in a datagram with
 * space to spare.
 */
const METADATA_MAX = 11

/**
 * Prefix of the metadata keys that appear in TXT records. Publishing is opt-in because DNS has no
 * authentication.
 */
const PUBLIC_PREFIX = 'dns.txt.'

/**
 * Writes a service's TXT record: its identity, health counts and public metadata. Strings are
 * truncated to 255 octets.
 */
export function buildServiceTxt(
  builder: BlockBuilder,
  { ref, settings }: RegistryService,
  { healthy, total }: Pick<Candidates, 'healthy' | 'total'>,
  hashLabel: string,
  ttl: number,
): void {
  const at = builder.length
  builder.pushU16(POINTER_TO_QNAME)
  const start = beginTextRecord(builder, ttl)
  pushServiceName(builder, ref)
  pushPair(builder, 'healthy=', `${healthy}/${total}`)
  pushPair(builder, 'threshold=', String(settings.protectThreshold))
  pushPair(builder, 'hash=', hashLabel)
  if (settings.metadata.size > 0) pushMetadata(builder, settings.metadata)
  endTextRecord(builder, start)
  builder.setInt32(SERVICE.TXT_OFFSET, at)
  builder.setInt32(SERVICE.TXT_BYTES, builder.length - at)
}

function pushMetadata(builder: BlockBuilder, metadata: Metadata): void {
  let written = 0
  for (const [key, value] of metadata) {
    if (!key.startsWith(PUBLIC_PREFIX)) continue
    if (++written > METADATA_MAX) return
    pushPair(builder, `${key.slice(PUBLIC_PREFIX.length)}=`, value)
  }
}
