import { resolve } from 'node:path'
import { TransferThread } from '../../../adapters/dns/transfer/transfer-thread.ts'
import { findTsigKey } from '../../../core/dns/transfer/tsig.ts'
import type { Telemetry } from '../../../engine/ports.ts'
import { keyNameOf, transferAccess } from './transfer-acl.ts'
import type { Settings } from '../../settings/settings.ts'

/** Creates the zone transfer thread. */
export function createTransfers(
  settings: Settings,
  telemetry: Pick<Telemetry, 'event'>,
): TransferThread {
  const { dns } = settings
  const { keys } = transferAccess(settings)
  const secondaries = dns.secondaries.map(({ address, port, key }) => {
    return { address, port, key: key === undefined ? undefined : findTsigKey(keys, keyNameOf(key)) }
  })
  const serialsFile = resolve(settings.server.dataDir, 'zone-serials.json')
  const data = { keys, secondaries, transfersMax: dns.transfersMax, serialsFile }
  return new TransferThread({ data, telemetry })
}

/** Counts the secondaries. The settings may list one server several times, with different keys. */
export function countSecondaries({ dns }: Settings): number {
  return new Set(dns.secondaries.map(({ address, port }) => `${address} ${port}`)).size
}
