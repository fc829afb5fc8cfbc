// Unlike other restores, a rescue cannot compare its data with the cluster's last state. It
// therefore warns of everything that a lost change may have ended.
import { BACKUP_RESTORED } from '../../../../core/auth/audit-records.ts'
import { OPERATOR_ACCOUNT } from '../../../../core/auth/ids.ts'
import { planRestoredAudit } from '../../../../core/auth/restore-audit.ts'
import { listRevivedAccess } from '../../../../core/auth/revived-access.ts'
import {
  CONFIG_CONTENT_PREFIX,
  CONFIG_PREFIX,
  configPath,
  contentKey,
} from '../../../../core/config/keys.ts'
import { readConfigHead } from '../../../../core/config/storage-format.ts'
import { listRevivedKeys } from '../../../../core/dns/stored/zone-keys.ts'
import { listNames } from '../../../../core/problems/list-names.ts'
import type { EntryChange } from '../../../../core/store/write.ts'
import { millis } from '../../../../kernel/brand.ts'
import { tryParse } from '../../../../kernel/try-parse.ts'
import { BackupSummary } from '../../backup/summary.ts'
import { planRestoredDns } from '../../backup/restored-zones.ts'
import type { StoreCopy } from '../../backup/surviving-data.ts'

interface RescuePlan {
  /** Entries to write after those of the copy. */
  readonly changes: readonly EntryChange[]
  readonly warnings: readonly string[]
}

export function planRescue(copy: StoreCopy): RescuePlan {
  const summary = new BackupSummary()
  const contents = new Set<string>()
  for (const entry of copy.entries()) {
    summary.add(entry)
    if (entry.key.startsWith(CONFIG_CONTENT_PREFIX)) contents.add(entry.key)
  }
  // Only the lost members may have had the current serials.
  const dns = planRestoredDns(summary, new BackupSummary())
  const audit = planRestoredAudit(summary.audit, summary.audit, {
    at: millis(Date.now()),
    account: OPERATOR_ACCOUNT,
    address: '',
    what: BACKUP_RESTORED,
    subject: 'cluster rescue',
  })
  return {
    changes: [...dns.changes, ...audit],
    warnings: [...describeLostContents(copy, contents), ...dns.warnings, ...describeRisks(summary)],
  }
}

function* describeLostContents(copy: StoreCopy, contents: ReadonlySet<string>): Iterable<string> {
  for (const entry of copy.entries(CONFIG_PREFIX)) {
    const config = tryParse(() => readConfigHead(entry))?.config
    if (config === undefined) continue
    const path = configPath(config.ref)
    const isLost = [config.formal, config.beta, ...config.tagged.values()].some(
      (release) => release !== undefined && !contents.has(contentKey(path, release.version)),
    )
    if (isLost) yield `warning: this host lacks the content of the config ${path}; publish it again`
  }
}

function* describeRisks(summary: BackupSummary): Iterable<string> {
  const { primaries, drains, access, zoneKeys } = summary
  if (primaries.size > 0) {
    yield (
      `warning: the recorded primaries of ${primaries.size} database service(s) may be out ` +
      'of date. Check each service with: cairn primary SERVICE'
    )
  }
  if (drains.size > 0) {
    const hosts = listNames([...new Set([...drains.values()].flat().map(({ host }) => host))])
    yield `warning: this data has a drain on ${hosts}. To see how to end one: cairn host rules`
  }
  const valid = [...listRevivedAccess(new Map(), access), ...listRevivedKeys(new Map(), zoneKeys)]
  if (valid.length > 0)
    yield 'This access is valid after the rescue, even if a lost change ended it:'
  for (const line of valid) yield `  ${line}`
}
