import { isDeepStrictEqual } from 'node:util'
import { encodeRules, readRules } from '../../src/core/registry/rules/storage-format.ts'
import { auditEntry, readAuditRecord } from '../../src/core/auth/audit-records.ts'
import * as auth from '../../src/core/auth/storage-format.ts'
import * as config from '../../src/core/config/storage-format.ts'
import { decodeClusterQuery, encodeClusterQuery } from '../../src/core/distro/cluster-query.ts'
import { decodeDistroMessage, encodeDistroMessage } from '../../src/core/distro/messages.ts'
import { readDnsEntry, toNameChange } from '../../src/core/dns/stored/storage-format.ts'
import { parseNameRow } from '../../src/core/dns/callers/caller-format.ts'
import { readZoneKey } from '../../src/core/dns/stored/zone-keys.ts'
import * as history from '../../src/core/history/query.ts'
import * as notify from '../../src/core/notify/storage-format.ts'
import {
  decodeDeliveryMessage,
  decodeDeliveryStatuses,
  encodeDeliveryMessage,
  encodeDeliveryStatuses,
} from '../../src/core/notify/delivery-log.ts'
import {
  decodeStoredWebhook,
  encodeStoredWebhook,
} from '../../src/core/notify/webhook-definition.ts'
import { readHostRule } from '../../src/core/registry/rules/former/host-rules.ts'
import { parseInstanceKey, parseNamespaceId } from '../../src/core/registry/ids.ts'
import { encodeNamespace, readNamespace } from '../../src/core/registry/namespaces.ts'
import * as registry from '../../src/core/registry/storage-format.ts'
import { readPrimaryRecord } from '../../src/core/roles/primary-record.ts'
import * as roles from '../../src/core/roles/role-messages.ts'
import * as status from '../../src/core/routing/status-record.ts'

const SERVICE_KEY = 'service/prod/SHOP/orders'
const INSTANCE_KEY = parseInstanceKey('10.0.0.7#8080#east#e')

/** Decodes and re-encodes one record or peer message, by the kind that `formats.txt` names. */
export const ROUND_TRIPS: Readonly<Record<string, (encoded: string) => string | undefined>> = {
  service: (value) => registry.encodeServiceSettings(registry.readServiceSettings(value)),
  instance: reencodeInstance,
  rules: (value) => encodeRules(readRules(value)),
  'host-rule': (value) => JSON.stringify(readHostRule(value)),
  primary: (value) => JSON.stringify(readPrimaryRecord(value)),
  namespace: (value) => encodeNamespace(readNamespace(parseNamespaceId('prod'), value)),
  config: (value) => {
    const head = config.readConfigHead({ key: 'config/prod/SHOP/app.yaml', value })
    return config.headEntry(head.ref, head.config).value
  },
  'config-version': (value) => {
    const key = 'archive/config-version/prod/SHOP/app.yaml/1798241832710442'
    const version = config.readVersion({ key, value })
    return config.configWrites({ config: undefined, version }).find((entry) => entry.key === key)
      ?.value
  },
  'dns-head': (value) => reencodeDnsEntry('dns/head', value),
  'dns-name': (value) => reencodeDnsEntry('dns/name/nas.corp.example.', value),
  'dns-zone': (value) => reencodeDnsEntry('dns/zone/corp.example.', value),
  'zone-key': (value) => JSON.stringify(readZoneKey({ key: 'dns/key/dhcp', value })[1]),
  'name-row': (value) => JSON.stringify(parseNameRow(JSON.parse(value))),
  account: (value) => auth.accountEntry(auth.readAccount('shop', value)).value,
  role: (value) => auth.roleEntry(auth.readRole('deploy', value)).value,
  administrators: (value) => auth.administratorsEntry(auth.readAdministrators(value)).value,
  'signing-key': (value) => auth.encodeSigningKey(auth.readSigningKey('k', value)),
  audit: (value) => {
    const change = readAuditRecord({ key: 'change/0001', value })
    return change && auditEntry(1, change).value
  },
  webhook: (value) => encodeStoredWebhook(decodeStoredWebhook('team', value), undefined),
  notification: (value) => notify.decodeNotification(value).map(notify.encodeNotification).join(),
  outage: (value) => reencodeOutage(`notify/outage/${SERVICE_KEY}`, value),
  'name-outage': (value) => reencodeOutage(`notify/name-outage/web-v2/${SERVICE_KEY}`, value),
  'name-statuses': (value) =>
    JSON.stringify(status.readStatusesEntry(`status/names/${SERVICE_KEY}`, value)?.[1]),
  vacancy: (value) =>
    JSON.stringify(status.readVacancyEntry(`status/vacancy/${SERVICE_KEY}`, value)?.[1]),
  'vacancy-message': (value) => status.encodeVacancies(status.decodeVacancies(value)),
  'delivery-message': (value) => encodeDeliveryMessage(decodeDeliveryMessage(value, 0)),
  'delivery-states': (value) => encodeDeliveryStatuses(decodeDeliveryStatuses(value)),
  'history-query': (value) => history.encodeHistoryQuery(history.decodeHistoryQuery(value)),
  'history-result': (value) => {
    const result = history.decodeHistoryResult(value)
    return result && history.encodeHistoryResult(result)
  },
  roles: (value) => {
    const { results, ...fields } = roles.decodeRoleMessage(value, 0)
    // Only 0.3.0 needs the owner's views, so members neither read nor send them any more.
    const header = { ...fields, views: (JSON.parse(value) as { views?: unknown }).views }
    return roles.encodeRoleMessage(
      header,
      results.map(({ service, key, isHealthy, unstored, seen }) =>
        roles.encodeSharedResult({ service, key, isHealthy, unstored, seen }),
      ),
    )
  },
  distro: (hex) => {
    const message = decodeDistroMessage(Uint8Array.fromHex(hex))
    return message && encodeDistroMessage(message).toHex()
  },
  'cluster-query': (hex) => encodeClusterQuery(decodeClusterQuery(Uint8Array.fromHex(hex))).toHex(),
}

/**
 * An instance's drains and overrides are written in the latest of their old forms, whichever they
 * had. Such a record counts as unchanged if it still means the same.
 */
function reencodeInstance(value: string): string {
  const read = (record: string) => {
    const instance = registry.readInstanceRecord(INSTANCE_KEY, record)
    const { phase, outAt, clearAt } = instance.drain ?? {}
    return { ...instance, drain: [phase, outAt, clearAt] }
  }
  const encoded = registry.encodeInstanceRecord(registry.readInstanceRecord(INSTANCE_KEY, value))
  const hasSameDecisions = read(value).former && isDeepStrictEqual(read(encoded), read(value))
  return hasSameDecisions ? value : encoded
}

function reencodeDnsEntry(key: string, value: string): string | undefined {
  const read = readDnsEntry({ key, value })
  if (read.kind === 'name') return toNameChange(read.name, read.entry).value
  return read.kind === 'other' ? undefined : JSON.stringify(read.entry)
}

function reencodeOutage(key: string, value: string): string | undefined {
  const outage = notify.readOutage(key, value)
  return outage && notify.writeOutage(outage)
}
