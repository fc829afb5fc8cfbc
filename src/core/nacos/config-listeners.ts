import { CairnError } from '../../kernel/errors.ts'
import { parseConfigGroup, parseDataId } from '../config/ids.ts'
import { configPath } from '../config/keys.ts'
import type { ConfigRef } from '../config/state.ts'
import { PUBLIC_NAMESPACE } from '../registry/ids.ts'
import { FIELD_SEPARATOR, RECORD_SEPARATOR } from './listen-separators.ts'
import { parseTenant } from './parse-config.ts'
import { decodeFormText } from './percent-decode.ts'
import { detach } from '../../kernel/intern.ts'

// Nacos' config listening format. A request is a sequence of `dataId 02 group 02 md5 [02 tenant]
// 01` records. The response lists changed configs as `dataId 02 group [02 tenant] 01`.

const RECORDS_MAX = 10_000

/** A config that a client listens to, with the version that the client has. */
export interface ListenedConfig {
  readonly ref: ConfigRef
  /** MD5 of the client's copy, or '' if it has none. */
  readonly md5: string
  /** The namespace as the client spelled it. The response must echo it. */
  readonly tenant: string
}

/**
 * Parses the configs in a listen request. The last record for a config wins. Throws if there are no
 * records or too many.
 */
export function parseListenedConfigs(text: string): readonly ListenedConfig[] {
  // Some clients encode it twice.
  const records = (text.includes('%') ? decodeFormText(text) : text).split(
    RECORD_SEPARATOR,
    RECORDS_MAX + 2,
  )
  // Text after the last separator is not a record.
  const complete = records.slice(0, -1)
  if (complete.length === 0 || complete.length > RECORDS_MAX) {
    throw new CairnError('invalid_argument', 'invalid probeModify')
  }
  const configs = new Map<string, ListenedConfig>()
  for (const record of complete) {
    const listened = parseRecord(record)
    if (listened !== undefined) configs.set(configPath(listened.ref), listened)
  }
  return [...configs.values()]
}

/** Returns Nacos' display key for a config: `dataId+group[+namespace]`. */
export function configGroupKey({ namespace, group, dataId }: ConfigRef): string {
  return `${dataId}+${group}${namespace === PUBLIC_NAMESPACE ? '' : `+${namespace}`}`
}

/** Encodes the response body of a listen request. Returns '' if nothing changed. */
export function encodeChangedConfigs(
  changed: readonly Pick<ListenedConfig, 'ref' | 'tenant'>[],
): string {
  return changed.length === 0 ? '' : `${encodeURIComponent(changed.map(recordOf).join(''))}\n`
}

/**
 * Parses one listen record. Returns undefined for an invalid name, so the client's other configs
 * still work.
 */
function parseRecord(record: string): ListenedConfig | undefined {
  // Copy the fields, which may be retained for minutes and must not pin the whole body.
  const [dataId = '', group = '', md5, tenant = ''] = record.split(FIELD_SEPARATOR, 4).map(detach)
  if (md5 === undefined) throw new CairnError('invalid_argument', 'invalid probeModify')
  try {
    const ref = {
      namespace: parseTenant(tenant),
      group: parseConfigGroup(group),
      dataId: parseDataId(dataId),
    }
    return { ref, md5, tenant }
  } catch (error) {
    if (error instanceof CairnError) return undefined
    throw error
  }
}

function recordOf({
  ref: { dataId, group },
  tenant,
}: Pick<ListenedConfig, 'ref' | 'tenant'>): string {
  return (
    `${dataId}${FIELD_SEPARATOR}${group}` +
    `${tenant === '' ? '' : FIELD_SEPARATOR + tenant}${RECORD_SEPARATOR}`
  )
}
