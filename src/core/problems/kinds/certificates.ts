/** The problems of the cluster that concern certificates and their CA. */
import { formatCommand } from '../../../kernel/command-line.ts'
import type { CommonFacts, DashboardEntry, ProblemTable, ProblemWording } from './problem-kind.ts'

/** The subject for a certificate that is known only from a connection to etcd. */
export const ETCD = 'etcd'

/**
 * `missing_key` means that the member cannot renew its certificate or admit members. `external`
 * means that the user issues the certificates.
 */
export type CaState = 'ready' | 'missing_key' | 'replacing' | 'external'

/** The facts of the first affected member, for which the advice is given. */
interface ExpiryFacts {
  readonly member: string
  /** The whole days until the expiry, or undefined if the certificate has expired. */
  readonly days: number | undefined
  readonly ca: CaState
  readonly runsOnlyEtcd: boolean
}

/** The further facts that each problem's wording needs. */
export interface CertificateProblemFacts {
  readonly certificate_expiring: ExpiryFacts
  readonly certificate_expired: ExpiryFacts
  readonly ca_key_missing: unknown
  readonly ca_replacement_unfinished: unknown
}

export const CERTIFICATE_PROBLEMS: ProblemTable<CertificateProblemFacts, DashboardEntry> = {
  certificate_expiring: {
    label: 'A certificate expires soon',
    severity: 'warning',
    meaning:
      "A certificate expires within 14 days, or a witness's within 30. A short-lived member " +
      'certificate counts only in the last sixth of its lifetime.',
    effect: 'New connections will fail when the certificate expires.',
    alert: 'CairnPeerCertificateEnds',
    describe: describeExpiry,
  },
  certificate_expired: {
    label: 'A certificate has expired',
    severity: 'error',
    meaning: 'A certificate has expired.',
    effect: 'New connections that need the certificate fail.',
    alert: {
      for: '1m',
      summary: 'The certificate {subject} has expired in job {job}. cairn status names the server.',
    },
    describe: describeExpiry,
  },
  ca_key_missing: {
    label: 'The CA key is missing',
    severity: 'warning',
    meaning: 'A member cannot renew its certificate or admit members.',
    effect: 'The member will be cut off when its certificate expires.',
    alert: 'CairnClusterChangeUnfinished',
    describe: ({ on }) => ({
      message: `The CA key is missing on ${on}, so certificates are not renewed.`,
      advice: 'If the first host is lost, run `cairn cluster replace-ca`. Otherwise, on that host',
      command: 'cairn cluster share-ca',
    }),
  },
  ca_replacement_unfinished: {
    label: 'The CA is being replaced',
    severity: 'warning',
    meaning: 'A member still trusts the old CA.',
    effect: 'Certificates of the old CA are still accepted.',
    alert: 'CairnClusterChangeUnfinished',
    describe: ({ on }) => ({
      message: `The old CA is still trusted on ${on}.`,
      advice: 'When all members trust the new CA, run there',
      command: 'cairn cluster replace-ca --finish',
    }),
  },
}

function describeExpiry(facts: CommonFacts & ExpiryFacts): ProblemWording {
  const { on, subject, days } = facts
  const name = subject === ETCD ? 'of etcd' : subject
  const when =
    days === undefined ? 'has expired' : `expires in ${days < 2 ? 'less than 2' : days} days`
  return { message: `The certificate ${name} on ${on} ${when}.`, ...remedyFor(subject, facts) }
}

function remedyFor(
  subject: string,
  { member, days, ca, runsOnlyEtcd }: ExpiryFacts,
): Omit<ProblemWording, 'message'> {
  if (subject === ETCD && runsOnlyEtcd) {
    return {
      advice: `If ${member} is a witness, run this on a server, and follow its output`,
      command: formatCommand('cluster token', [], { witness: member }),
    }
  }
  if (subject === 'cluster.ca' && ca !== 'external') {
    return { advice: 'Replace the CA, starting on any member', command: 'cairn cluster replace-ca' }
  }
  if (subject === 'cluster.cert' && ca === 'missing_key' && days === undefined) {
    const advice = `Without the CA key, ${member} must join again. Run on another member`
    return {
      advice,
      command: ['remove', 'token']
        .map((verb) => formatCommand(`cluster ${verb}`, [member]))
        .join(' && '),
    }
  }
  if (subject === 'cluster.cert' && ca !== 'external') {
    const advice = `The server should have renewed it. Find the cause on ${member}`
    return { advice, command: 'journalctl -u cairn -g cluster_certificate_not_renewed' }
  }
  if (subject === ETCD) {
    const advice = `Replace the files if you issue them yourself. Otherwise, run on ${member}`
    return { advice, command: 'journalctl -u cairn -g cluster_certificate_not_renewed' }
  }
  return {
    advice: 'Replace the certificate files, and then run',
    command: 'systemctl reload cairn',
  }
}
