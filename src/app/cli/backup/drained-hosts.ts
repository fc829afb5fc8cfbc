import { isHostRule } from '../../../core/registry/rules/rule.ts'
import { HOST_RULE_PREFIX, readHostRule } from '../../../core/registry/rules/former/host-rules.ts'
import {
  readRules,
  readRulesKey,
  RULES_PREFIX,
} from '../../../core/registry/rules/storage-format.ts'
import { canonicalHostOf } from '../../../core/registry/instances.ts'
import {
  INSTANCE_PREFIX,
  readInstanceKey,
  readInstanceRecord,
} from '../../../core/registry/storage-format.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import { sanitizeForTerminal } from '../format-output.ts'

/** The drained hosts of a store, by the key of each entry that drains a host. */
type DrainedHosts = ReadonlyMap<string, string>

/** Returns the host that a stored rule or instance drains, if any. */
export function findDrainedHost(key: string, value: string): string | undefined {
  try {
    if (key.startsWith(RULES_PREFIX))
      return readRules(value).some(isHostRule) ? readRulesKey(key).host : undefined
    // A backup of 0.12.0 has its drains in the two forms below.
    if (key.startsWith(HOST_RULE_PREFIX)) {
      const { host, until } = readHostRule(value)
      return until > Date.now() ? host : undefined
    }
    // The search for the word saves decoding nearly all instances.
    if (!key.startsWith(INSTANCE_PREFIX) || !value.includes('drain')) return undefined
    const instance = readInstanceRecord(readInstanceKey(key).key, value)
    return instance.former?.some(isHostRule) ? canonicalHostOf(instance) : undefined
  } catch {
    // A damaged record is restored as it is, and the server skips and reports it.
    return undefined
  }
}

/** Returns a warning for each host whose drain a restore brings back or ends. */
export function describeRestoredDrains(
  backup: DrainedHosts,
  replaced: DrainedHosts,
): readonly string[] {
  const after = new Set(backup.values())
  const before = new Set(replaced.values())
  return Array.from(after.symmetricDifference(before), (host) => {
    const text = after.has(host)
      ? `brought back the drain of ${host}. To end it: ${formatCommand('host undrain', [host])}`
      : `removed the stored drain of ${host}. See: ${formatCommand('host show', [host])}`
    return sanitizeForTerminal(`warning: the restore has ${text}`)
  })
}
