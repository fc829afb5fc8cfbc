import type { PrimaryResponse, PrimaryServerJson } from '../../../api/primary.ts'
import { describeFailure, HOST_BLOCKED } from '../../../core/registry/check-failures.ts'
import { callRoute } from '../../remote/api-client.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { formatJson, formatRows, sanitizeForTerminal, type OutputRow } from '../format-output.ts'
import { humanize } from '../terminal.ts'
import { addressParams, serviceParams } from './instance-params.ts'
import type { ServiceArgs } from './usage.ts'
import { isOn, flagsToObject } from '../flags.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import { ignore } from '../../../kernel/errors.ts'

const HEADINGS = { order: 'was primary', last: 'last check', systemId: 'id', evidenceAt: 'as of' }

/** Runs `cairn primary`, which shows the evidence about the primary or names the primary. */
export async function runPrimary(
  args: ServiceArgs,
  context: ClientCommandContext,
): Promise<number> {
  if (args.address !== undefined) return namePrimary(args, context)
  const response = await callRoute(context.url, 'GET /service/primary', serviceParams(args))
  const rows = response.servers.map(serverRow)
  if (args.output === 'json') context.write(formatJson(response))
  else {
    const [summary = '', ...advice] = describeState(response, commandFor(args))
    advice.unshift(...describeMissingWrites(response.servers))
    advice.push(...response.servers.flatMap(describeOmission))
    const isSilent = !response.isCurrent
    const notes = isSilent ? ['the checking member did not respond, so results are missing'] : []
    const table = formatRows(rows, 'table', HEADINGS)
    context.write(formatLines([summary, ...notes]) + table + formatLines(advice))
  }
  return 0
}

async function namePrimary(
  args: ServiceArgs,
  { url, write, writeStderr }: ClientCommandContext,
): Promise<number> {
  const form = { ...addressParams(args), force: isOn(args.flags, 'force') }
  const response = await callRoute(url, 'PUT /service/primary', form)
  const { service, primary, changed, superseded, lacksWritesOf } = response
  if (lacksWritesOf !== undefined) {
    const warning =
      `warning: ${primary} lacks transactions of ${lacksWritesOf}, so clients no longer see ` +
      `those writes. Copy them from ${lacksWritesOf} before you rebuild it.`
    writeStderr(formatLines([warning]))
  }
  if (args.output === 'json') write(formatJson(response))
  else {
    const outcome = `${primary} is ${changed ? 'now' : 'already'} the primary of ${service}`
    const state = await callRoute(url, 'GET /service/primary', serviceParams(args)).catch(ignore)
    const servers = state?.servers ?? []
    write(formatLines([outcome, ...describeNaming(primary, superseded, servers)]))
  }
  return 0
}

/** Returns what is left to do after a primary was named. `servers` is empty if it is unreadable. */
function describeNaming(
  primary: string,
  superseded: readonly string[],
  servers: readonly PrimaryServerJson[],
): readonly string[] {
  const winner = servers.find(({ address }) => address === primary)
  // An address that is no longer registered may be a former one of the primary itself.
  const losers = superseded.filter(
    (mark) => !winner || servers.some(({ address }) => address === mark),
  )
  const isUnconfirmed =
    winner !== undefined && (winner.reports !== 'primary' || winner.error !== null)
  return [
    losers.length > 0 &&
      `superseded: ${losers.join(', ')} (stop them, or rebuild them as replicas)`,
    isUnconfirmed &&
      `DNS returns it once a check confirms that. Last check: ${lastCheckOf(winner)}`,
    ...(winner ? describeOmission({ ...winner, role: 'primary' }) : []),
  ].filter((line) => line !== false)
}

/** Explains why DNS omits, or will omit, a server that looks usable. */
function describeOmission(server: PrimaryServerJson): readonly string[] {
  const { address } = server
  if (server.error === HOST_BLOCKED) {
    return [`${address} has blocked Cairn's host. On that server, run: mysqladmin flush-hosts`]
  }
  if (server.role === 'primary' && server.isDrained === true) {
    return [`${address} is drained or disabled, so DNS omits it. See cairn instance undrain.`]
  }
  if (
    server.isUnrelated === true &&
    (server.role === 'contested' || server.role === 'superseded')
  ) {
    return [`${address} has another ID than the recorded primary. It is no copy, and may be empty.`]
  }
  if (server.role !== 'superseded' || server.reports !== 'replica') return []
  return [`${address} stays superseded until it replicates from the primary, or cairn reinstate.`]
}

/** Says which servers lack writes of the recorded primary, and how to return to that primary. */
function describeMissingWrites(servers: readonly PrimaryServerJson[]): readonly string[] {
  return servers.flatMap(({ address, lacksWritesOf: primary }) => {
    if (primary === undefined) return []
    const loss = `${address} lacks transactions of ${primary}. Naming it would lose those writes.`
    const isReadOnly = servers.find((each) => each.address === primary)?.reports === 'replica'
    const wayBack = `To return to ${primary}, stop its replication and make it writable.`
    return isReadOnly ? [loss, wayBack] : [loss]
  })
}

function describeMissingPrimary({ servers, recordedPrimary }: PrimaryResponse): string {
  const last = servers.find((each) => each.address === recordedPrimary)
  return last?.patroniPort === undefined
    ? 'Start the primary, repair its check, or promote a replica. Cairn does not promote.'
    : 'The check asks Patroni, so PostgreSQL may still run. Start Patroni, and see patronictl list.'
}

/** Returns the command that names a primary of the same service. */
function commandFor({ name, flags }: ServiceArgs): string {
  const { namespace, group } = flagsToObject(flags)
  return formatCommand('primary', [name, 'ADDRESS:PORT'], { namespace, group })
}

/** Returns a summary of the state, followed by the lines that tell the operator what to do. */
function describeState(response: PrimaryResponse, command: string): readonly string[] {
  const { service } = response
  const primary = response.recordedPrimary ?? ''
  const since = typeof response.since === 'string' ? ` since ${response.since}` : ''
  const named = typeof response.namedBy === 'string' ? `, named by ${response.namedBy}` : ''
  const hasSuperseded = response.servers.some(
    ({ role, reports }) => role === 'superseded' && reports === 'primary',
  )
  // Only a forced request replaces an operator's decision.
  const forced = named === '' ? command : `${command} --force`
  switch (response.state) {
    case 'confirmed':
      return [
        `the primary of ${service} is ${primary}${named}`,
        ...(hasSuperseded
          ? [
              'A superseded server still accepts writes. Stop it, or rebuild it as a replica.',
              `If it has the data to keep instead, run: ${command} --force`,
            ]
          : []),
      ]
    case 'unconfirmed':
      return [
        `the primary of ${service} is ${primary}, but no check has confirmed that${since}`,
        'DNS keeps it for a limited time (health.keep_primary), and would miss a failover.',
        "Repair the check's login, or free a connection.",
      ]
    case 'contested':
      return [
        `the primary of ${service} is contested${since}, so DNS returns none`,
        'Cairn waits for your choice, even if you restart or stop one of these servers.',
        `Choose the server that has the data to keep, and run: ${command}`,
      ]
    case 'pending':
      return [
        `a server claims to be the primary of ${service}, but Cairn has not stored that yet`,
        'If this lasts, the store rejects writes: look for primary_not_stored in the log.',
      ]
    case 'none':
      return [
        `${service} has no primary${primary === '' ? '' : `; the last one was ${primary}${named}`}`,
        hasSuperseded
          ? `Only a superseded server claims the role. If it has the data to keep, run: ${forced}`
          : describeMissingPrimary(response),
      ]
    default:
      return [`this member cannot know the roles of ${service}: ask another member`]
  }
}

function lastCheckOf({ reports, error, patroniPort }: PrimaryServerJson): string {
  const claim = typeof reports === 'string' ? `reports ${reports}` : ''
  const failure = describeFailure(error ?? '') ?? error ?? ''
  const port = failure !== '' && typeof patroniPort === 'number' ? ` (port ${patroniPort})` : ''
  return [claim, failure + port].filter((text) => text !== '').join('; ') || 'no role'
}

function serverRow(server: PrimaryServerJson): OutputRow {
  const { order, isRegistered } = server
  return {
    address: server.address,
    role: server.role ?? '',
    order: typeof order === 'number' ? (order === 1 ? 'first' : 'later') : '',
    last: !isRegistered ? 'not registered' : lastCheckOf(server),
    timeline: server.timeline ?? '',
    position: server.position ?? '',
    systemId: server.systemId ?? '',
    evidenceAt: server.evidenceAt ?? '',
  }
}

function formatLines(lines: readonly string[]): string {
  return lines.map((line) => `${humanize(sanitizeForTerminal(line))}\n`).join('')
}
