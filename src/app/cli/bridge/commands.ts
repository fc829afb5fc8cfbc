import type { BridgeJson, BridgeSubscribersJson, SubscriberJson } from '../../../api/bridges.ts'
import type { Unvalidated } from '../../../kernel/json.ts'
import { asObjects, asString, asStrings, type JsonObject } from '../../../kernel/json.ts'
import { getCairnApi } from '../../remote/api-client.ts'
import { formatRows, type OutputRow } from '../format-output.ts'
import type { CommandContext } from '../command-types.ts'
import { checkBridge } from './check.ts'
import type { BridgeArgs } from './usage.ts'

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
  const bridges = asObjects<BridgeJson>(await getCairnApi(url, 'bridges', { queryHolders: 'true' }))
  if (output === 'table') {
    if (bridges.length === 0) writeStderr('no [bridge.NAME] is configured on the server\n')
    write(formatRows(bridges.map(statusRow), output, { given: 'exported' }))
    for (const line of bridges.flatMap(problemsOf)) write(`${line}\n`)
    if (bridges.length > 0) write(await describeSubscribers(url))
  } else write(formatRows(bridges.map(rawRow), output))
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
  return asObjects<BridgeSubscribersJson>(await getCairnApi(url, 'bridges/subscribers'))
    .map(({ name, fault, count, subscribers }) => {
      const error = asString(fault)
      if (error !== '')
        return `\n${asString(name)}: cannot list the subscribers of the remote registry: ${error}\n`
      if (count === 0)
        return `\n${asString(name)}: the remote registry has no subscribers left\n${UNSEEN_CALLERS}`
      const shown = asObjects(subscribers).slice(0, SUBSCRIBERS_SHOWN_MAX)
      const more = Number(count) - shown.length
      const rest = more > 0 ? `${more} more clients\n` : ''
      const table = formatRows(shown.map(subscriberRow), 'table')
      const heading = `${asString(name)}: remaining subscribers of the remote registry`
      return `\n${heading}\n${table}${rest}${UNSEEN_CALLERS}`
    })
    .join('')
}

function subscriberRow({
  address,
  agent,
  namespace,
  count,
  services,
}: Unvalidated<SubscriberJson>): OutputRow {
  const names = asStrings(services).slice(0, 5).map(shortName)
  const more = Number(count) - names.length
  const all = [...names, ...(more > 0 ? [`${more} more`] : [])].join(', ')
  return {
    address: asString(address),
    client: asString(agent),
    namespace: asString(namespace),
    'subscribes to': all,
  }
}

function shortName(grouped: string): string {
  return grouped.replace(/^DEFAULT_GROUP@@/, '')
}

function statusRow(bridge: Unvalidated<BridgeJson>): OutputRow {
  const { name, services, instances, given, configs } = bridge
  return {
    bridge: asString(name),
    state: stateOf(bridge),
    services: Number(services),
    instances: Number(instances),
    given: Number(given),
    configs: Number(configs),
  }
}

function stateOf(bridge: Unvalidated<BridgeJson>): string {
  const holder = asString(bridge.holder)
  if (holder !== '') return `runs on ${holder}`
  const connections = asObjects<BridgeJson['connections'][number]>(bridge.connections)
  const isDisconnected = connections.every(({ isOpen }) => isOpen !== true)
  if (asString(bridge.cutSince) !== '' && isDisconnected)
    return `disconnected since ${asString(bridge.cutSince)}`
  return problemsOf(bridge).length === 0 ? 'connected' : 'incomplete'
}

function problemsOf(bridge: Unvalidated<BridgeJson>): readonly string[] {
  const { connections, namesFault, faults, configFaults, leftOut } = bridge
  const name = asString(bridge.name)
  const closed = asObjects<BridgeJson['connections'][number]>(connections).filter(
    ({ isOpen }) => isOpen !== true,
  )
  const disconnected = closed.map(({ namespace, reason }) => {
    return `${asString(namespace)}: ${asString(reason) || 'no response yet'}`
  })
  const names = asString(namesFault)
  const missing = asObjects<BridgeJson['faults'][number]>(faults).map(
    ({ namespace, service, reason }) => {
      return `${asString(service)} in ${asString(namespace)}: ${asString(reason)}`
    },
  )
  const more = Number(leftOut)
  return [
    ...(bridge.holderFault === undefined ? [] : [asString(bridge.holderFault)]),
    ...(names === '' ? [] : [`cannot list services: ${names}`]),
    ...disconnected,
    ...missing,
    ...asStrings(configFaults).map((fault) => `configs of ${fault}`),
    ...(more > 0 ? [`${more} services were not imported because services_max is reached`] : []),
  ].map((line) => `${name}: ${line}`)
}

function rawRow(bridge: JsonObject): OutputRow {
  const entries = Object.entries(bridge).map(([name, value]): [string, OutputRow[string]] => {
    if (Array.isArray(value)) return [name, asObjects(value)]
    return [name, typeof value === 'number' ? value : asString(value)]
  })
  return Object.fromEntries(entries)
}
