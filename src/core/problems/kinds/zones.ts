/** The problems of a server whose zones do not reach clients, secondaries or validators. */
import type { ServerProblemFacts, DashboardEntry, ProblemTable } from './problem-kind.ts'
import { formatCommand } from '../../../kernel/command-line.ts'

export type ZoneProblemCode =
  | 'zone_unserved'
  | 'zone_serial_unchanged'
  | 'secondary_differs'
  | 'secondary_rejected'
  | 'signatures_expiring'
  | 'signatures_expired'

const SIGN_AGAIN = {
  advice: 'Sign the zone again with a higher serial. To check the new file',
  command: 'cairn server --check-config',
}

export const ZONE_PROBLEMS: ProblemTable<
  Record<ZoneProblemCode, ServerProblemFacts>,
  DashboardEntry
> = {
  zone_unserved: {
    label: 'A zone is not served',
    isOutage: true,
    severity: 'error',
    meaning: 'A zone file has errors, and the server has no valid version of that zone.',
    effect: 'The names in that file do not resolve.',
    alert: { for: '1m', summary: 'The zone {subject} is not served on {instance}.' },
    describe: ({ on, subject }) => ({
      message: `The zone ${subject} is not served on ${on}, which has no valid version of it.`,
      advice: `Correct the zone file on ${on}, or delete it. To list its errors`,
      command: 'cairn server --check-config',
    }),
  },
  zone_serial_unchanged: {
    label: 'A zone needs a higher serial',
    severity: 'warning',
    meaning: 'Transfers are allowed, and a zone has changed without a higher serial.',
    effect: 'Secondaries keep serving the old records.',
    alert: { for: '5m', summary: 'The zone {subject} has changed without a higher serial.' },
    describe: ({ on, subject, detail }) => ({
      message: `The zone ${subject} has changed on ${on} without a higher serial.`,
      advice: `Raise the serial above ${detail}. To see the transfers that follow`,
      command: 'journalctl -u cairn -g zone_transfer',
    }),
  },
  secondary_differs: {
    label: 'A secondary does not follow',
    severity: 'warning',
    meaning:
      'For 45 s, a server in `dns.secondaries` has had another serial without catching up, ' +
      'or no usable copy of a zone that it is set up for.',
    effect: 'Its clients get other records than those of Cairn, or none.',
    alert: { for: '5m', summary: 'A secondary does not follow the zone {subject}.' },
    describe: ({ subject, detail, neededSerial }) => ({
      message: `A secondary does not follow the zone ${subject} The serial is ${detail}.`,
      ...(neededSerial === undefined
        ? {
            advice: 'Check that it runs, accepts NOTIFY and transfers from Cairn. For its state',
            command: formatCommand('zone show', [subject]),
          }
        : {
            advice:
              'Save any records that only the secondary has. Then raise the serial, in the ' +
              'zone file or with',
            command: formatCommand('zone set', [subject], { serial: String(neededSerial) }),
          }),
    }),
  },
  secondary_rejected: {
    label: 'A secondary is rejected',
    severity: 'warning',
    meaning:
      'Three requests in a row for one zone, from a server in `dns.secondaries`, were rejected. ' +
      'It ends with an accepted request, or after three hours without a request.',
    effect: 'The secondary serves old records until its copy of the zone expires.',
    alert: { for: '5m', summary: 'The secondary {subject} cannot transfer a zone.' },
    describe: ({ on, subject, detail }) => ({
      message: `The secondary ${subject} is rejected on ${on} when it asks for ${detail}.`,
      advice: `Correct the secondary, and let it transfer the zone. For the rejections on ${on}`,
      command: 'journalctl -u cairn -g secondary_rejected',
    }),
  },
  signatures_expiring: {
    label: 'Zone signatures expire soon',
    severity: 'warning',
    meaning:
      'DNSSEC signatures have less than a week and less than a fifth of their validity left.',
    effect: 'Validating resolvers will return SERVFAIL once the signatures have expired.',
    alert: { for: '5m', summary: 'DNSSEC signatures of {subject} expire soon.' },
    describe: ({ on, subject, detail }) => ({
      message: `DNSSEC signatures of ${subject} on ${on} expire at ${detail}.`,
      ...SIGN_AGAIN,
    }),
  },
  signatures_expired: {
    label: 'Zone signatures have expired',
    severity: 'error',
    meaning: 'All DNSSEC signatures of a record set in a zone file have expired.',
    effect: 'Validating resolvers return SERVFAIL.',
    alert: { for: '1m', summary: 'DNSSEC signatures of {subject} have expired.' },
    describe: ({ on, subject, detail }) => ({
      message: `DNSSEC signatures of ${subject} on ${on} expired at ${detail}.`,
      ...SIGN_AGAIN,
    }),
  },
}
