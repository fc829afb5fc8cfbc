import type { ClusterFacts, MemberReport } from './facts.ts'
import { listNames, type Problem } from './problems.ts'
import type { CertificateValidity } from './raft-status.ts'
import { formatCommand } from '../../kernel/command-line.ts'

const DAY_MS = 86_400_000
/** The same period as in the alert `CairnCertificateExpiring`. */
const WARNING_MS = 14 * DAY_MS
/** A witness cannot renew its own certificate, so an operator needs more time. */
const ETCD_WARNING_MS = 30 * DAY_MS
/** The subject for a certificate that is known only from a connection to etcd. */
const ETCD = 'etcd'

interface Expiry {
  readonly member: string
  /** The setting that names the certificate's file, or `ETCD`. */
  readonly subject: string
  /** The whole days until the expiry, or undefined if the certificate has expired. */
  readonly days: number | undefined
}

/** Returns one problem for the members whose certificates of one kind expire on the same day. */
export function findCertificateProblems(facts: ClusterFacts): readonly Problem[] {
  const groups = Map.groupBy(findExpiries(facts), ({ subject, days }) => `${subject} ${days}`)
  return [...groups.values()].flatMap(([first, ...rest]) => {
    if (first === undefined) return []
    const { subject, days } = first
    const isExpired = days === undefined
    const members = [first, ...rest].map(({ member }) => member)
    const name = subject === ETCD ? 'of etcd' : subject
    const when = isExpired ? 'has expired' : `expires in ${days < 2 ? 'less than 2' : days} days`
    const { advice, command } = remedyFor(first, facts)
    return {
      code: isExpired ? 'certificate_expired' : 'certificate_expiring',
      severity: isExpired ? 'error' : 'warning',
      members,
      subjects: [subject],
      message: `The certificate ${name} on ${listNames(members)} ${when}.`,
      advice,
      command,
    }
  })
}

/** Returns the problems that keep members from issuing certificates. */
export function findCaProblems({ servers }: ClusterFacts): readonly Problem[] {
  const namesWith = (state: MemberReport['ca']): readonly string[] =>
    servers.filter(({ report }) => report?.ca === state).map(({ name }) => name)
  const [replacing, keyless] = [namesWith('replacing'), namesWith('missing_key')]
  const problem = { severity: 'warning', subjects: [] } as const
  if (replacing.length > 0) {
    return [
      {
        ...problem,
        code: 'ca_replacement_unfinished',
        members: replacing,
        message: `The old CA is still trusted on ${listNames(replacing)}.`,
        advice: 'When all members trust the new CA, run there',
        command: 'cairn cluster replace-ca --finish',
      },
    ]
  }
  // The key can be shared only after the upgrade.
  const isUpgraded = servers.every(({ state, report }) => state !== 'UP' || report !== undefined)
  if (keyless.length === 0 || !isUpgraded) return []
  return [
    {
      ...problem,
      code: 'ca_key_missing',
      members: keyless,
      message: `The CA key is missing on ${listNames(keyless)}, so certificates are not renewed.`,
      advice: 'If the first host is lost, run `cairn cluster replace-ca`. Otherwise, on that host',
      command: 'cairn cluster share-ca',
    },
  ]
}

function* findExpiries({ now, raft, servers }: ClusterFacts): Iterable<Expiry> {
  const check = (member: string, subject: string, validity: CertificateValidity): Expiry[] => {
    const { startsAt = -Infinity, endsAt } = validity
    // Members renew in the last third, so a short-lived certificate is late only after that.
    const warningMs = Math.min(
      subject === ETCD ? ETCD_WARNING_MS : WARNING_MS,
      (endsAt - startsAt) / 6,
    )
    if (endsAt - now >= warningMs) return []
    return [
      { member, subject, days: endsAt < now ? undefined : Math.floor((endsAt - now) / DAY_MS) },
    ]
  }
  for (const { name, report } of servers) {
    for (const [setting, validity] of Object.entries(report?.certificates ?? {})) {
      yield* check(name, setting, validity)
    }
  }
  for (const { name, host, certificate, isCertificateExpired } of raft.members) {
    // A member and its etcd share one certificate.
    const report = servers.find((server) => server.host === host)?.report
    const own = report?.certificates['cluster.cert']
    if (own !== undefined && (certificate?.endsAt ?? own.endsAt) === own.endsAt) continue
    const member = name || host
    if (certificate !== undefined) {
      // Around a renewal, etcd and the report show successive certificates of the same lifetime.
      const isRenewed = own?.startsAt !== undefined && report?.ca !== 'external'
      const { endsAt } = certificate
      const startsAt = isRenewed ? own.startsAt + endsAt - own.endsAt : certificate.startsAt
      yield* check(member, ETCD, { startsAt, endsAt })
    } else if (isCertificateExpired === true) yield { member, subject: ETCD, days: undefined }
  }
}

function remedyFor(
  { member, subject, days }: Expiry,
  { raft, servers }: ClusterFacts,
): Pick<Problem, 'advice' | 'command'> {
  const host = raft.members.find(({ name }) => name === member)?.host
  if (subject === ETCD && host !== undefined && !servers.some((server) => server.host === host)) {
    return {
      advice: `If ${member} is a witness, run this on a server, and follow its output`,
      command: formatCommand('cluster token', [], { witness: member }),
    }
  }
  const ca = servers.find(({ name }) => name === member)?.report?.ca ?? 'external'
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
    const advice = 'Replace the files if you issue them yourself. Otherwise, on the first host'
    return { advice, command: 'cairn cluster renew' }
  }
  return {
    advice: 'Replace the certificate files, and then run',
    command: 'systemctl reload cairn',
  }
}
