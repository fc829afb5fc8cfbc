/** An instance's own port for health checks, which it names in its metadata. */
import type { CheckerType } from './checkers/check-types.ts'
import type { FeatureLevel } from './features.ts'
import { parsePort, type Port } from './ids.ts'
import type { Instance } from './instance.ts'

/** The metadata key of that port. A service file calls it `check_port`. */
export const CHECK_PORT_KEY = 'health.port'
/** An older member ignores the key, and would check the instance on another port. */
export const CHECK_PORT_LEVEL: FeatureLevel = 10
export const CHECK_PORT_VALUES = 'a port from 1 to 65535'

/** The metadata key in which Spring Cloud Alibaba registers the port of Spring's health page. */
const MANAGEMENT_PORT_KEY = 'management.port'
/** That port speaks HTTP, so a check of another protocol cannot mean it. */
const MANAGEMENT_TYPES: ReadonlySet<CheckerType> = new Set(['TCP', 'HTTP', 'HTTPS'])

/** Returns undefined unless the text is a port in its usual spelling. */
export function parseCheckPort(text: string | undefined): Port | undefined {
  if (text === undefined || !/^[1-9]\d{0,4}$/.test(text)) return undefined
  return Number(text) <= 65_535 ? parsePort(text) : undefined
}

/**
 * Returns the port at which an instance is checked. `namedPort` is the check's own, if it has one.
 * The first of these applies:
 *
 * 1. The port that the instance names for its checks.
 * 2. The instance's own port, if the check names that one or none. Such a check is meant for the
 *    program itself, whose path may not exist on a management port.
 * 3. The management port that the instance has registered.
 * 4. The check's port.
 */
export function chooseCheckPort(
  { port, metadata }: Pick<Instance, 'port' | 'metadata'>,
  type: CheckerType,
  namedPort: Port | undefined,
): Port {
  const own = parseCheckPort(metadata.get(CHECK_PORT_KEY))
  if (own !== undefined) return own
  if (namedPort === undefined || namedPort === port) return port
  if (!MANAGEMENT_TYPES.has(type)) return namedPort
  return parseCheckPort(metadata.get(MANAGEMENT_PORT_KEY)) ?? namedPort
}
