import { splitInstanceKey } from '../../../core/registry/ids.ts'
import { HOST_RULE_PREFIX, readHostRule } from '../../../core/registry/rules/former/host-rules.ts'
import { isDrain, isHostRule } from '../../../core/registry/rules/rule.ts'
import {
  readRules,
  readRulesKey,
  rulesKey,
  RULES_PREFIX,
} from '../../../core/registry/rules/storage-format.ts'
import { addressSubject, type Subject } from '../../../core/registry/rules/subject.ts'
import {
  INSTANCE_PREFIX,
  readInstanceKey,
  readInstanceRecord,
} from '../../../core/registry/storage-format.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import { sanitizeForTerminal } from '../format-output.ts'

/** The drained hosts and addresses of a store, by the key of each entry that drains some. */
type Drained = ReadonlyMap<string, readonly Subject[]>

/** Returns the hosts and addresses that a stored entry drains. */
export function findDrained(key: string, value: string): readonly Subject[] {
  try {
    if (key.startsWith(RULES_PREFIX))
      return readRules(value).some(isDrain) ? [readRulesKey(key)] : []
    // A backup of 0.12.0 has its drains in the two forms below.
    if (key.startsWith(HOST_RULE_PREFIX)) {
      const { host, until } = readHostRule(value)
      return until > Date.now() ? [{ host }] : []
    }
    // The search for the word saves decoding nearly all instances.
    if (!key.startsWith(INSTANCE_PREFIX) || !value.includes('drain')) return []
    const { ref, key: instanceKey } = readInstanceKey(key)
    const subject = addressSubject(ref, splitInstanceKey(instanceKey))
    const drains = readInstanceRecord(instanceKey, value).former?.filter(isDrain) ?? []
    return drains.map((rule) => (isHostRule(rule) ? { host: subject.host } : subject))
  } catch {
    // A damaged record is restored as it is, and the server skips and reports it.
    return []
  }
}

/** Returns a warning for each host or address whose drain a restore brings back or ends. */
export function describeRestoredDrains(backup: Drained, replaced: Drained): readonly string[] {
  const after = indexSubjects(backup)
  const before = indexSubjects(replaced)
  return [...new Map([...after, ...before])].flatMap(([id, subject]) => {
    if (after.has(id) && before.has(id)) return []
    const { host, address } = subject
    const name = address ? `${address.ref.name} ${formatAddress(host, address.port)}` : host
    const list = formatCommand('host rules', [host])
    const text = after.has(id)
      ? `brought back the drain of ${name}. To see how to end it: ${list}`
      : `removed the stored drain of ${name}. See: ${formatCommand('host show', [host])}`
    return sanitizeForTerminal(`warning: the restore has ${text}`)
  })
}

function indexSubjects(drained: Drained): ReadonlyMap<string, Subject> {
  return new Map([...drained.values()].flat().map((subject) => [rulesKey(subject), subject]))
}
