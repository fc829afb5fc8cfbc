/** The problems of stored DNS records, their updates, and deleted names. */
import type { DashboardEntry, ProblemTable } from './problem-kind.ts'

export type RecordProblemCode =
  | 'records_unserved'
  | 'records_hidden'
  | 'alias_broken'
  | 'deleted_in_use'
  | 'delegation_unforwarded'
  | 'zone_unfinished'
  | 'update_key_rejected'

export const RECORD_PROBLEMS: ProblemTable<Record<RecordProblemCode, unknown>, DashboardEntry> = {
  records_unserved: {
    label: 'DNS records are not served',
    severity: 'error',
    meaning: 'Stored DNS records do not fit in the DNS table.',
    effect: 'Those names are missing, or keep their previous values.',
    alert: { for: '1m', summary: 'Stored DNS records are not served on {instance}.' },
    describe: ({ on, detail }) => ({
      message: `Stored DNS records are not served on ${on}: ${detail}`,
      advice: 'Raise dns.table_bytes, or delete records. To list them',
      command: 'cairn record list',
    }),
  },
  records_hidden: {
    label: 'A zone hides stored DNS records',
    severity: 'warning',
    meaning: 'A zone file or the service zone has names for which DNS records are stored.',
    effect: 'DNS answers from that zone, and ignores the stored records.',
    alert: { for: '15m', summary: 'The zone {subject} hides stored DNS records on {instance}.' },
    describe: ({ on, subject, detail }) => ({
      message: `The zone ${subject} on ${on} hides the stored records of ${detail} name(s).`,
      advice:
        'If dns.zone has that domain, give the services a subdomain. If a zone file has it, ' +
        'delete either the file or those records. To list them',
      command: `cairn record list --zone ${subject}`,
    }),
  },
  alias_broken: {
    label: 'An alias does not resolve',
    severity: 'warning',
    meaning:
      'A stored alias loops or has no usable target, and a client has asked for it within an hour.',
    effect: 'Clients get no address for the alias.',
    alert: { for: '5m', summary: 'Clients ask for an alias that does not resolve.' },
    describe: ({ detail }) => ({
      message: `Clients ask for aliases that loop or have no usable target: ${detail}.`,
      advice: 'Bring the target back, or change or delete the alias. For the targets',
      command: 'cairn record list',
    }),
  },
  deleted_in_use: {
    label: 'A deleted name is still in use',
    severity: 'warning',
    meaning:
      'Clients keep asking for a [name that was deleted](status.md#deleted-names) within the ' +
      'last day. Up to ten names are listed.',
    effect: 'Those clients get no address.',
    alert: {
      for: '2m',
      summary: 'Clients keep asking for a deleted name. cairn status names it, and who asks.',
    },
    describe: ({ on, detail }) => ({
      message: `Clients keep asking ${on} for a deleted name: ${detail}.`,
      advice:
        'Add its instances or records again, or stop those clients. ' +
        'cairn record history NAME shows what a record had. For a service',
      command: 'cairn history SERVICE -n NAMESPACE',
    }),
  },
  delegation_unforwarded: {
    label: 'A delegation has no forwarding rule',
    severity: 'warning',
    meaning:
      'Forwarding is on, no rule covers a stored delegation, ' +
      'and a client has asked for one of its names within an hour.',
    effect: 'Hosts that use Cairn as their resolver cannot resolve the delegated names.',
    alert: { for: '5m', summary: 'Clients ask for delegated names that Cairn does not forward.' },
    describe: ({ on, detail }) => ({
      message: `Clients ask for delegated domains that ${on} cannot forward: ${detail}.`,
      advice: 'Add a rule for each domain to dns.forward_zones. For their name servers',
      command: 'cairn record list --type NS',
    }),
  },
  zone_unfinished: {
    label: 'The import of a zone has not finished',
    severity: 'warning',
    meaning: 'The import of a new zone is running, or was interrupted.',
    effect: 'The zone is not served yet.',
    alert: { for: '15m', summary: 'The import of the zone {subject} has not finished.' },
    describe: ({ subject }) => ({
      message: `The import of the zone ${subject} has not finished.`,
      advice: 'Unless it is still running, repeat the import. To give it up',
      command: `cairn zone delete ${subject}`,
    }),
  },
  update_key_rejected: {
    label: 'A key for DNS updates is rejected',
    severity: 'warning',
    meaning:
      'Three or more requests in a row with one TSIG key were rejected, over at least 5 s. ' +
      'It ends with an accepted update, ' +
      'when the key is added or deleted, or after three hours without a rejection. ' +
      'Keys that are not stored count as one, `(unknown)`, which ends after ten minutes.',
    effect: "The client's records are not created, changed or removed.",
    alert: { for: '5m', summary: 'DNS updates with the key {subject} are rejected.' },
    describe: ({ on, subject, detail }) => ({
      message: `DNS updates with the key ${subject} keep being rejected on ${on}: ${detail}.`,
      advice: 'Correct the client, or replace the key. For the keys and their limits',
      command: 'cairn zone key list',
    }),
  },
}
