import { resolve } from 'node:path'
import { TransferThread } from '../../../adapters/dns/transfer/transfer-thread.ts'
import { findTsigKey } from '../../../core/dns/transfer/tsig.ts'
import type { Telemetry } from '../../../engine/ports.ts'
import { keyNameOf, transferAccess } from './transfer-acl.ts'
import type { Settings } from '../../settings/settings.ts'

/**
 * Creates the zone transfer thread. Returns undefined if no client may transfer zones, so that no
 * data is kept for transfers.
 */
export function createTransfers(
  settings: Settings,
  telemetry: Pick<Telemetry, 'event'>,
): TransferThread | undefined {
  const { dns } = settings
  const { rules, keys } = transferAccess(settings)
  if (rules.length === 0) return undefined
  const secondaries = dns.secondaries.map(({ address, port, key }) => {
    return { address, port, key: key === undefined ? undefined : findTsigKey(keys, keyNameOf(key)) }
  })
  const serialsFile = resolve(settings.server.dataDir, 'zone-serials.json')
  const data = { keys, secondaries, transfersMax: dns.transfersMax, serialsFile }
  return new TransferThread({ data, telemetry })
}
