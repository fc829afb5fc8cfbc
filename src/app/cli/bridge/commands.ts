import type { BridgeJson, SubscriberJson } from '../../../api/bridges.ts'
import { callRoute } from '../../remote/api-client.ts'
import { formatJson, formatRows, type OutputRow } from '../format-output.ts'
import type { CommandContext } from '../command-types.ts'
import { checkBridge } from './check.ts'
import type { BridgeArgs } from './usage.ts'
import { withoutDefaultGroup } from '../../../kernel/default-group.ts'

/** Runs `cairn bridge` and returns the exit code. */
export function runBridge(args: BridgeArgs, context: CommandContext): Promise<number> {
  return args.verb === 'status' ? showStatus(args, context) : checkBridge(args, context)
}

/**
 * Prints the status of each bridge (a link that imports from a remote Nacos). Returns exit code 1
 * if any bridge reports a problem, such as a lost connection or a service that it could not import.
 */
async function showStatus(
  { output }: Extract<BridgeArgs, { readonly verb: 'status' }>,
  { url, write, writeStderr }: CommandContext,
): Promise<number> {
  const bridges = await callRoute(url, 'GET /bridges', { queryHolders: true })
  if (output === 'table') {
    if (bridges.length === 0) writeStderr('no [bridge.NAME] is configured on the server\n')
    write(formatRows(bridges.map(statusRow), output, { given: 'exported' }))
    for (const line of bridges.flatMap(problemsOf)) write(`${line}\n`)
    if (bridges.length > 0) write(await describeSubscribers(url))
  } else write(formatJson(bridges))
  return bridges.every((bridge) => problemsOf(bridge).length === 0) ? 0 : 1
}

/**
 * Maximum number of applications that `cairn bridge status` lists as still subscribing to one
 * remote Nacos. Further applications are only counted.
 */
const SUBSCRIBERS_SHOWN_MAX = 50
const UNSEEN_CALLERS =
  'Clients that poll over HTTP or only read configs are not listed. ' +
  "Look for them in the remote registry's access log and connections.\n"

/**
 * Formats the list of applications that still subscribe to each remote registry, and so have not
 * migrated yet.
 */
async function describeSubscribers(url: string): Promise<string> {
  return (await callRoute(url, 'GET /bridges/subscribers'))
    .map(({ name, fault, count, subscribers }) => {
      const error = fault ?? ''
      if (error !== '')
        return `\n${name}: cannot list the subscribers of the remote registry: ${error}\n`
      if (count === 0)
        return `\n${name}: the remote registry has no subscribers left\n${UNSEEN_CALLERS}`
      const shown = subscribers.slice(0, SUBSCRIBERS_SHOWN_MAX)
      const more = Number(count) - shown.length
      const rest = more > 0 ? `${more} more clients\n` : ''
      const table = formatRows(shown.map(subscriberRow), 'table')
      const heading = `${name}: remaining subscribers of the remote registry`
      return `\n${heading}\n${table}${rest}${UNSEEN_CALLERS}`
    })
    .join('')
}

function subscriberRow({ address, agent, namespace, count, services }: SubscriberJson): OutputRow {
  const names = services.slice(0, 5).map(withoutDefaultGroup)
  const more = count - names.length
  const all = [...names, ...(more > 0 ? [`${more} more`] : [])].join(', ')
  return {
    address,
    client: agent,
    namespace,
    'subscribes to': all,
  }
}

function statusRow(bridge: BridgeJson): OutputRow {
  const { name, services, instances, given, configs } = bridge
  return {
    bridge: name,
    state: stateOf(bridge),
    services,
    instances,
    given,
    configs,
  }
}

function stateOf(bridge: BridgeJson): string {
  const holder = bridge.holder ?? ''
  if (holder !== '') return `runs on ${holder}`
  const { connections } = bridge
  const isDisconnected = connections.every(({ isOpen }) => !isOpen)
  if ((bridge.cutSince ?? '') !== '' && isDisconnected)
    return `disconnected since ${bridge.cutSince ?? ''}`
  return problemsOf(bridge).length === 0 ? 'connected' : 'incomplete'
}

function problemsOf(bridge: BridgeJson): readonly string[] {
  const { connections, namesFault, faults, configFaults, leftOut, name } = bridge
  const closed = connections.filter(({ isOpen }) => !isOpen)
  const disconnected = closed.map(
    ({ namespace, reason }) => `${namespace}: ${reason || 'no response yet'}`,
  )
  const names = namesFault ?? ''
  const missing = faults.map(
    ({ namespace, service, reason }) => `${service} in ${namespace}: ${reason}`,
  )
  return [
    ...(bridge.holderFault === undefined ? [] : [bridge.holderFault]),
    ...(names === '' ? [] : [`cannot list services: ${names}`]),
    ...disconnected,
    ...missing,
    ...configFaults.map((fault) => `configs of ${fault}`),
    ...(leftOut > 0
      ? [`${leftOut} services were not imported because services_max is reached`]
      : []),
  ].map((line) => `${name}: ${line}`)
}
