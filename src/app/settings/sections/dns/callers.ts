import type { DefineSetting } from '../../define-setting.ts'
import { choice, integer } from '../../value-types.ts'

/** Declares the settings of the table behind `cairn callers`. */
export function describeDnsCallers(define: DefineSetting) {
  return {
    callers: define('dns.callers', choice(['memory', 'disk', 'none']), 'memory', {
      doc: 'Where to keep the addresses of DNS clients for 35 days: memory, disk or none.',
    }),
    callersMax: define('dns.callers_max', integer(1, 10_000_000), 200_000, {
      doc: 'Maximum callers to remember. A client counts once per name. Each takes 40 bytes.',
    }),
    askedNamesMax: define('dns.asked_names_max', integer(1, 10_000_000), 500_000, {
      doc: 'Maximum names for which Cairn remembers the last lookup. Each takes 32 bytes.',
    }),
  }
}
