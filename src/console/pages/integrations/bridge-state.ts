import type { BridgeJson } from '../../../api/bridges.ts'
import { integrationsTexts } from './texts.ts'
import { withoutDefaultGroup } from '../../../kernel/default-group.ts'

/** `unknown` means that the member that runs the bridge did not report its status. */
export type BridgeState = 'connected' | 'incomplete' | 'disconnected' | 'unknown'

export function bridgeStateOf(bridge: BridgeJson): BridgeState {
  const { holder, cutSince, connections } = bridge
  if (cutSince !== null && connections.every(({ isOpen }) => !isOpen)) return 'disconnected'
  if (describeBridgeErrors(bridge).length > 0) return 'incomplete'
  return holder !== null && connections.length === 0 ? 'unknown' : 'connected'
}

/** Returns one line for each error of a bridge. */
export function describeBridgeErrors(bridge: BridgeJson): readonly string[] {
  const texts = integrationsTexts()
  const { connections, namesFault, faults, configFaults, leftOut } = bridge
  return [
    ...connections
      .filter(({ isOpen }) => !isOpen)
      .map(({ namespace, reason }) => texts.namespaceError(namespace, reason ?? texts.noResponse)),
    ...(namesFault === null ? [] : [texts.listError(namesFault)]),
    ...faults.map(({ namespace, service, reason }) =>
      texts.namespaceError(namespace, `${withoutDefaultGroup(service)}: ${reason}`),
    ),
    ...configFaults.map(texts.configError),
    ...(leftOut > 0 ? [texts.leftOut(leftOut)] : []),
  ]
}
