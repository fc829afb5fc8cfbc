import type { ClusterFacts } from './facts.ts'
import { listNames, type ClusterProblem } from './problems.ts'
import type { CertificateValidity } from './raft-status.ts'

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
export function findCertificateProblems(facts: ClusterFacts): readonly ClusterProblem[] {
  const groups = Map.groupBy(findExpiries(facts), ({ subject, days }) => `${subject} ${days}`)
  return [...groups.values()].flatMap(([first, ...rest]) => {
    if (first === undefined) return []
    const { subject, days } = first
    const isExpired = days === undefined
    const members = [first, ...rest].map(({ member }) => member)
    const name = subject === ETCD ? 'of etcd' : subject
    const when = isExpired ? 'has expired' : `expires in ${days < 2 ? 'less than 2' : days} days`
    return {
      code: isExpired ? 'certificate_expired' : 'certificate_expiring',
      severity: isExpired ? 'error' : 'warning',
      members,
      subjects: [subject],
      message: `The certificate ${name} on ${listNames(members)} ${when}.`,
      ...remedyFor(first, facts),
    }
  })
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
    const own = servers.find((server) => server.host === host)?.report?.certificates['cluster.cert']
    if (own !== undefined && (certificate?.endsAt ?? own.endsAt) === own.endsAt) continue
    const member = name || host
    if (certificate !== undefined) yield* check(member, ETCD, certificate)
    else if (isCertificateExpired === true) yield { member, subject: ETCD, days: undefined }
  }
}

function remedyFor(
  { member, subject }: Expiry,
  { raft, servers }: ClusterFacts,
): Pick<ClusterProblem, 'advice' | 'command'> {
  const host = raft.members.find(({ name }) => name === member)?.host
  if (subject === ETCD && host !== undefined && !servers.some((server) => server.host === host)) {
    return {
      advice: `If ${member} is a witness, run this on a server, and follow its output`,
      command: `cairn cluster renew --witness ${member}=${host.includes(':') ? `[${host}]` : host}`,
    }
  }
  if (subject === ETCD || subject.startsWith('cluster.')) {
    return {
      advice: 'If you issue the certificates yourself, replace the files. Otherwise, run',
      command: subject === 'cluster.ca' ? 'cairn cluster replace-ca' : 'cairn cluster renew',
    }
  }
  return {
    advice: 'Replace the certificate files, and then run',
    command: 'systemctl reload cairn',
  }
}
