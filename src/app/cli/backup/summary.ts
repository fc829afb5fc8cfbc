import type { BackupIdentity } from '../../../adapters/backup/encryption.ts'
import { readVerifiedLines } from '../../../adapters/backup/read-backup.ts'
import { AUDIT_PREFIX } from '../../../core/auth/audit-records.ts'
import { REVOCATION_PREFIX } from '../../../core/auth/revocations.ts'
import {
  ADMINISTRATORS_KEY,
  ANONYMOUS_KEY,
  AUTH_PREFIX,
} from '../../../core/auth/storage-format.ts'
import { HEAD_KEY, LOCK_KEY, ZONE_PREFIX } from '../../../core/dns/stored/storage-format.ts'
import { KEY_PREFIX } from '../../../core/dns/stored/zone-keys.ts'
import { parseNamespaceId } from '../../../core/registry/ids.ts'
import type { NamedNamespace } from '../../../core/registry/namespace-keys.ts'
import { NAMESPACE_PREFIX, readNamespace } from '../../../core/registry/namespaces.ts'
import { SERVICE_PREFIX } from '../../../core/registry/storage-format.ts'
import { PRIMARY_PREFIX } from '../../../core/roles/primary-record.ts'
import { isFileLine } from '../../../core/store/backup-files.ts'
import { parseBackupLine } from '../../../core/store/backup-lines.ts'
import type { EntryChange } from '../../../core/store/write.ts'
import { tryParse } from '../../../kernel/try-parse.ts'
import type { Subject } from '../../../core/registry/rules/subject.ts'
import { findDrained } from './restored-drains.ts'

/** The parts of a backup from which a restore is planned, collected in one pass. */
export class BackupSummary {
  /** The number of entries, without those that even a new server stores. */
  count = 0
  hasFiles = false
  hasRecordLock = false
  readonly zones: Map<string, string> = new Map()
  readonly zoneKeys: Map<string, string> = new Map()
  readonly access: Map<string, string> = new Map()
  readonly audit: Map<string, string> = new Map()
  readonly revocations: Map<string, string> = new Map()
  readonly primaries: Map<string, string> = new Map()
  readonly drains: Map<string, readonly Subject[]> = new Map()
  /** The readable records of namespaces, by ID. */
  readonly namespaces: Map<string, NamedNamespace> = new Map()
  /** The keys of the services. */
  readonly services: Set<string> = new Set()

  /** Reads and verifies a whole backup. */
  static async read(path: string, identity: BackupIdentity | undefined): Promise<BackupSummary> {
    const summary = new BackupSummary()
    for await (const line of readVerifiedLines(path, identity)) {
      if (isFileLine(line)) summary.hasFiles = true
      else summary.add(parseBackupLine(line))
    }
    return summary
  }

  add({ key, value }: EntryChange): void {
    if (key === LOCK_KEY) this.hasRecordLock = value !== undefined
    // Every server writes these two entries at its first start.
    else if (key !== ADMINISTRATORS_KEY && key !== ANONYMOUS_KEY) this.count++
    const drains = value === undefined ? [] : findDrained(key, value)
    if (drains.length === 0) this.drains.delete(key)
    else this.drains.set(key, drains)
    if (key.startsWith(NAMESPACE_PREFIX)) this.#addNamespace({ key, value })
    else if (value === undefined) {
      const parts = [this.access, this.audit, this.revocations, this.primaries, this.services]
      for (const part of [...parts, this.zones, this.zoneKeys]) part.delete(key)
    } else if (key.startsWith(ZONE_PREFIX) || key === HEAD_KEY) this.zones.set(key, value)
    else if (key.startsWith(KEY_PREFIX)) this.zoneKeys.set(key, value)
    else if (key.startsWith(AUTH_PREFIX)) this.access.set(key, value)
    else if (key.startsWith(AUDIT_PREFIX)) this.audit.set(key, value)
    else if (key.startsWith(REVOCATION_PREFIX)) this.revocations.set(key, value)
    else if (key.startsWith(PRIMARY_PREFIX)) this.primaries.set(key, value)
    else if (key.startsWith(SERVICE_PREFIX)) this.services.add(key)
  }

  #addNamespace({ key, value }: EntryChange): void {
    const id = key.slice(NAMESPACE_PREFIX.length)
    const info =
      value === undefined ? undefined : tryParse(() => readNamespace(parseNamespaceId(id), value))
    if (info === undefined) this.namespaces.delete(id)
    else this.namespaces.set(id, info)
  }
}
