import { listOf, textOf, textsOf, type Members } from '../../core/registry/json.ts'
import { readOwn } from '../config/api.ts'
import { printRows, type Row } from '../config/print.ts'
import type { JobWorld } from '../job.ts'
import { check } from './check.ts'
import type { BridgeAsked } from './usage.ts'

/** `cairn bridge`. Answers the exit code. */
export function runBridge(asked: BridgeAsked, world: JobWorld): Promise<number> {
  return asked.verb === 'status' ? showStatus(asked, world) : check(asked, world)
}

/** Ends with 1 if something of another registry is missing here, or may be. */
async function showStatus(
  { output }: Extract<BridgeAsked, { readonly verb: 'status' }>,
  { url, write, note }: JobWorld,
): Promise<number> {
  const bridges = listOf(await readOwn(url, 'bridges'))
  if (output === 'table') {
    if (bridges.length === 0) note('the settings of the server have no section [bridge.NAME]\n')
    write(printRows(bridges.map(lineOf), output))
    for (const line of bridges.flatMap(troublesOf)) write(`${line}\n`)
    if (bridges.length > 0) write(await subscribersAt(url))
  } else write(printRows(bridges.map(plain), output))
  return bridges.every((one) => troublesOf(one).length === 0) ? 0 : 1
}

/** The most programs in the list; who moves them one by one asks again. */
const PROGRAMS_SHOWN = 50

/** The programs that have not moved yet. */
async function subscribersAt(url: string): Promise<string> {
  return listOf(await readOwn(url, 'bridges/subscribers'))
    .map(({ name, fault, count, subscribers }) => {
      const why = textOf(fault)
      if (why !== '') return `\n${textOf(name)}: it is not known who subscribes there: ${why}\n`
      if (count === 0) return `\n${textOf(name)}: nobody subscribes there any more\n`
      const shown = listOf(subscribers).slice(0, PROGRAMS_SHOWN)
      const more = Number(count) - shown.length
      const rest = more > 0 ? `${more} more programs\n` : ''
      const table = printRows(shown.map(programOf), 'table')
      return `\n${textOf(name)}: these still ask it\n${table}${rest}`
    })
    .join('')
}

function programOf({ address, agent, count, services }: Members): Row {
  const names = textsOf(services).slice(0, 5).map(shortName)
  const more = Number(count) - names.length
  const all = [...names, ...(more > 0 ? [`${more} more`] : [])].join(', ')
  return { program: textOf(address), client: textOf(agent), 'subscribes to': all }
}

function shortName(grouped: string): string {
  return grouped.replace(/^DEFAULT_GROUP@@/, '')
}

function lineOf(bridge: Members): Row {
  const { name, services, instances, given, configs } = bridge
  return {
    bridge: textOf(name),
    state: stateOf(bridge),
    services: Number(services),
    instances: Number(instances),
    given: Number(given),
    configs: Number(configs),
  }
}

function stateOf(bridge: Members): string {
  const holder = textOf(bridge['holder'])
  if (holder !== '') return `held by ${holder}`
  const connections = listOf(bridge['connections'])
  const isCut = connections.every(({ isOpen }) => isOpen !== true)
  if (textOf(bridge['cutSince']) !== '' && isCut) return `cut since ${textOf(bridge['cutSince'])}`
  return troublesOf(bridge).length === 0 ? 'connected' : 'incomplete'
}

function troublesOf(bridge: Members): readonly string[] {
  const { connections, namesFault, faults, configFaults, leftOut } = bridge
  const name = textOf(bridge['name'])
  const lost = listOf(connections).filter(({ isOpen }) => isOpen !== true)
  const cut = lost.map(({ namespace, reason }) => {
    return `${textOf(namespace)}: ${textOf(reason) || 'it has not answered yet'}`
  })
  const names = textOf(namesFault)
  const missing = listOf(faults).map(({ namespace, service, reason }) => {
    return `${textOf(service)} in ${textOf(namespace)}: ${textOf(reason)}`
  })
  const more = Number(leftOut)
  return [
    ...(names === '' ? [] : [`names of services: ${names}`]),
    ...cut,
    ...missing,
    ...textsOf(configFaults).map((fault) => `configs of ${fault}`),
    ...(more > 0 ? [`${more} more services than services_max`] : []),
  ].map((line) => `${name}: ${line}`)
}

function plain(bridge: Members): Row {
  const entries = Object.entries(bridge).map(([name, value]): [string, Row[string]] => {
    if (Array.isArray(value)) return [name, listOf(value)]
    return [name, typeof value === 'number' ? value : textOf(value)]
  })
  return Object.fromEntries(entries)
}
