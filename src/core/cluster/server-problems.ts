import type { ServerFacts } from './facts.ts'
import type { ServerProblemCode } from './problem-codes.ts'
import { listNames, type Problem } from './problems.ts'
import { CRASH_WINDOW_MS, NO_SERVER_IN_FILE, type ServerFault } from './server-faults.ts'
import { formatCommand } from '../../kernel/command-line.ts'

/** Words a fault. `on` lists the servers that have the fault. */
type Describe = (
  fault: ServerFault & { readonly on: string },
) => Pick<Problem, 'severity' | 'message' | 'advice' | 'command'>

const DESCRIPTIONS: Readonly<Record<ServerProblemCode, Describe>> = {
  disk_full: ({ on, subject }) => ({
    severity: 'error',
    message: `The disk of ${on} is full.`,
    advice: `Free some space on ${on}, but keep the data files. To find the disk`,
    command: `df -h ${subject}`,
  }),
  disk_low: ({ on, subject, detail }) => ({
    severity: 'warning',
    message: `The disk of ${on} has only ${detail} free.`,
    advice: `Free some space on ${on}, but keep the data files. To find the disk`,
    command: `df -h ${subject}`,
  }),
  not_ready: ({ on, detail }) => ({
    severity: 'warning',
    message: `Cairn is not ready on ${on}: ${detail}.`,
    advice: `Wait, or follow its progress on ${on}`,
    command: 'journalctl -u cairn -f',
  }),
  dns_failing: ({ on, detail }) => ({
    severity: 'error',
    message: `DNS fails on ${on}: ${detail}.`,
    advice: `Check the firewall of ${on}, and find the cause there`,
    command: 'journalctl -u cairn -p warning',
  }),
  registry_full: ({ on, subject }) => ({
    severity: 'error',
    message: `The registry on ${on} has reached ${subject}.`,
    advice: `Raise ${subject} and restart, or look for a client that registers by mistake`,
    command: 'cairn service list',
  }),
  requests_failing: ({ on, detail }) => ({
    severity: 'error',
    message: `Requests to ${on} keep failing. The last error is from ${detail}`,
    advice: `Raise a limit that has been reached, or else find the cause on ${on}`,
    command: 'journalctl -u cairn -g request_failed',
  }),
  entries_unreadable: ({ on, detail }) => ({
    severity: 'warning',
    message: `Cairn cannot read ${detail} of the stored entries on ${on}.`,
    advice: `Upgrade Cairn if a newer version wrote them. To list them on ${on}`,
    command: 'journalctl -u cairn -g unreadable',
  }),
  credentials_expired: ({ subject, detail }) => ({
    severity: 'warning',
    message: `A client at ${detail} keeps sending an expired token or key of ${subject}.`,
    advice: 'Restart the application, with a new key if it uses one. To see the denials',
    command: 'cairn auth status',
  }),
  config_unencrypted: ({ subject }) => {
    const [namespace, group, dataId = ''] = subject.split('/')
    return {
      severity: 'warning',
      message: `Plain text has replaced the encrypted config ${subject}.`,
      advice: 'Publish it from a client with the encryption plugin, or roll it back. Its versions',
      command: formatCommand('config history', [dataId], { namespace, group }),
    }
  },
  crash_loop: ({ on, detail }) => ({
    severity: 'error',
    message: `Cairn has crashed ${detail} times in ${CRASH_WINDOW_MS / 60_000} minutes on ${on}.`,
    advice: `Find the cause on ${on}, such as a lack of memory`,
    command: 'journalctl -u cairn -p warning',
  }),
  forwarding_failing: ({ on, detail }) => ({
    severity: 'error',
    message: `Forwarded queries keep failing on ${on}: ${detail}.`,
    advice: `Raise a named limit and restart, or else find the cause on ${on}`,
    command: 'journalctl -u cairn -g dns_forward',
  }),
  forwarding_down: ({ on, subject, detail }) => ({
    severity: 'error',
    message: `${describeUpstream(on, subject, detail)}; no other server can take over.`,
    advice: `Repair it, or change the setting that names it and reload. On ${on}`,
    command: 'cairn settings | grep -E "forward|resolv"',
  }),
  upstream_down: ({ on, subject, detail }) => ({
    severity: 'warning',
    message: `${describeUpstream(on, subject, detail)}.`,
    advice: `Repair it, or change the setting that names it and reload. On ${on}`,
    command: 'cairn settings | grep -E "forward|resolv"',
  }),
  zone_broken: ({ on, subject }) => ({
    severity: 'warning',
    message: `The zone file of ${subject} on ${on} has errors.`,
    advice: `List the errors on ${on}, and correct them`,
    command: 'cairn server --check-config',
  }),
  checks_cut_off: ({ on }) => ({
    severity: 'error',
    message: `Health checks from ${on} get no response from the checked hosts.`,
    advice: `Check the network of ${on}`,
    command: 'ip route; ip neighbour',
  }),
  clients_cut_off: ({ on }) => ({
    severity: 'warning',
    message: `Most clients of ${on} have stopped sending heartbeats and are unreachable.`,
    advice: `Check the network of ${on}`,
    command: 'ip route; ip neighbour',
  }),
  backup_overdue: ({ on }) => ({
    severity: 'warning',
    message: `The last scheduled backup on ${on} is missing.`,
    advice: `Find the cause on ${on}`,
    command: 'journalctl -u cairn -g backup_',
  }),
  member_duplicated: ({ subject, detail }) => ({
    severity: 'error',
    message: `Two processes have run as member ${subject} in the last five minutes: ${detail}.`,
    advice: `On the host with the copy of the disk of ${subject}, run`,
    command: 'systemctl disable --now cairn cairn-etcd cairn-keepalived',
  }),
  member_outdated: ({ on, subject }) => ({
    severity: 'error',
    message: `${on} cannot follow the cluster without disk space.`,
    advice: `Free some space on ${on}, or stop Cairn there. To find the disk`,
    command: `df -h ${subject}`,
  }),
  join_unfinished: ({ on, subject }) => ({
    severity: 'warning',
    message: `${on} has failed to join a cluster, and still runs alone.`,
    advice: `Repeat \`cairn cluster join\`. If ${on} should stay alone, run`,
    command: `rm ${subject}`,
  }),
  metrics_key_refused: ({ on, detail }) => ({
    severity: 'warning',
    message: `${detail || 'A client'} requests metrics from ${on} with a revoked or unknown key.`,
    advice: 'Give Prometheus a job with a new key',
    command: 'cairn prometheus job',
  }),
  bridge_disconnected: ({ on, subject, detail }) => ({
    severity: 'error',
    message: `Bridge ${subject} is disconnected: ${detail}`,
    advice: `Find the cause on ${on}`,
    command: 'cairn bridge check',
  }),
  bridge_incomplete: ({ on, subject }) => ({
    severity: 'warning',
    message: `Bridge ${subject} is not fully synchronized.`,
    advice: `List the errors on ${on}`,
    command: 'cairn bridge status',
  }),
  webhook_failing: ({ subject, detail }) => ({
    severity: 'warning',
    message: `Webhook ${subject} is failing: ${detail}`,
    advice: 'Repair the receiver, and then run',
    command: formatCommand('webhook test', [subject]),
  }),
}

/** Members of 0.5.0 send no cause, because they report only silence. */
function describeUpstream(on: string, server: string, cause: string): string {
  if (cause === NO_SERVER_IN_FILE)
    return `The file ${server} on ${on} is unreadable or names no upstream DNS server`
  return `The upstream DNS server ${server} fails on ${on} (${cause || 'no response'})`
}

/** Returns one problem for all servers that report the same fault. */
export function findServerProblems(servers: readonly ServerFacts[]): readonly Problem[] {
  const groups = new Map<string, { readonly fault: ServerFault; readonly members: string[] }>()
  for (const { name, report } of servers) {
    for (const fault of report?.faults ?? []) {
      groups.getOrInsert(JSON.stringify(fault), { fault, members: [] }).members.push(name)
    }
  }
  return Array.from(groups.values(), ({ fault, members }) => ({
    code: fault.code,
    members,
    subjects: fault.subject === '' ? [] : [fault.subject],
    detail: fault.detail || undefined,
    ...DESCRIPTIONS[fault.code]({ ...fault, on: listNames(members) }),
  }))
}
