import { parseDuration } from '../../kernel/duration.ts'
import { CairnError } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { InstanceKind } from '../registry/ids.ts'
import { DEFAULT_LEASE_TIMES } from '../registry/lease-times.ts'
import { parseInteger, requiredParam, type RequestParams } from './params.ts'
import { isServerStatus, type ServerStatus } from './status.ts'
import * as messages from './error-messages.ts'
import { parseBoolean } from '../../kernel/keywords.ts'

/** Nacos' operator switches, which apply to all clients. */
export interface Switches {
  /** If false, missed heartbeats never mark an instance unhealthy or remove it. */
  readonly healthCheckEnabled: boolean
  /** Heartbeat interval for instances that do not set their own. */
  readonly clientBeatInterval: Millis
  /** Interval at which clients poll an instance list. */
  readonly defaultCacheMillis: Millis
  /** If false, clients keep sending full beats. */
  readonly lightBeatEnabled: boolean
  /** Whether an instance is ephemeral if its registration does not specify it. */
  readonly defaultInstanceEphemeral: boolean
  /** A status to report to clients instead of the real one. */
  readonly overriddenServerStatus: ServerStatus | null
}

export const DEFAULT_SWITCHES: Switches = {
  healthCheckEnabled: true,
  clientBeatInterval: DEFAULT_LEASE_TIMES.intervalMs,
  defaultCacheMillis: millis(3_000),
  lightBeatEnabled: true,
  defaultInstanceEphemeral: true,
  overriddenServerStatus: null,
}

/** Nacos switches that have no effect in Cairn and cannot be changed. */
const FIXED = {
  name: '00-00---000-NACOS_SWITCH_DOMAIN-000---00-00',
  masters: null,
  adWeightMap: {},
  defaultPushCacheMillis: 10_000,
  distroThreshold: 0.7,
  autoChangeHealthCheckEnabled: true,
  distroEnabled: true,
  enableStandalone: true,
  pushEnabled: true,
  checkTimes: 3,
  httpHealthParams: { max: 5_000, min: 500, factor: 0.85 },
  tcpHealthParams: { max: 5_000, min: 1_000, factor: 0.75 },
  mysqlHealthParams: { max: 3_000, min: 2_000, factor: 0.65 },
  incrementalList: [],
  serverStatusSynchronizationPeriodMillis: 2_000,
  serviceStatusSynchronizationPeriodMillis: 5_000,
  disableAddIP: false,
  sendBeatOnly: false,
  limitedUrlMap: {},
  distroServerExpiredMillis: 10_000,
  pushGoVersion: '0.1.0',
  pushJavaVersion: '0.1.0',
  pushPythonVersion: '0.4.3',
  pushCVersion: '1.0.12',
  pushCSharpVersion: '0.9.0',
  // The v3 names of the five switches above.
  pushVersionOfGo: '0.1.0',
  pushVersionOfJava: '0.1.0',
  pushVersionOfPython: '0.4.3',
  pushVersionOfC: '1.0.12',
  pushVersionOfCsharp: '0.9.0',
  enableAuthentication: false,
  healthCheckWhiteList: [],
  checksum: null,
}

/** Encodes the response of GET /operator/switches. */
export function switchesJson(switches: Switches): string {
  return JSON.stringify({ ...FIXED, ...switches })
}

/** Shorter names that some switches have in PUT requests. */
const SHORT_NAMES = new Map([
  ['distro', 'distroEnabled'],
  ['pushCacheMillis', 'defaultPushCacheMillis'],
])

/**
 * One Nacos operator switch: its name (`entry`) and value, in the string form used by the API and
 * by storage.
 */
export interface SwitchSetting {
  readonly entry: string
  readonly value: string
}

/**
 * Parses PUT /operator/switches. Returns undefined if there is nothing to change. Unknown switches
 * are ignored, as in Nacos. Throws if a fixed switch is set to a different value.
 */
export function parseSwitch(params: RequestParams): SwitchSetting | undefined {
  const entry = requiredParam(params, 'entry')
  const value = requiredParam(params, 'value')
  const setting = { entry, value: INTERVALS.has(entry) ? inMs(value) : value }
  if (switchEffect(setting) !== undefined) return setting
  checkFixed(entry, value)
  return undefined
}

/** Switches whose value is in ms. They also accept durations such as `5s`. */
const INTERVALS: ReadonlySet<string> = new Set(['clientBeatInterval', 'defaultCacheMillis'])

function inMs(value: string): string {
  return String(parseDuration(value, 1) ?? value)
}

/**
 * Returns the fields of `Switches` that change when an operator sets this switch. Returns undefined
 * if Cairn does not implement the switch.
 */
export function switchEffect({ entry, value }: SwitchSetting): Partial<Switches> | undefined {
  switch (entry) {
    case 'check':
      return { healthCheckEnabled: parseSwitchFlag(entry, value) }
    case 'lightBeatEnabled':
      return { lightBeatEnabled: parseSwitchFlag(entry, value) }
    case 'defaultInstanceEphemeral':
      return { defaultInstanceEphemeral: parseSwitchFlag(entry, value) }
    case 'clientBeatInterval':
      return { clientBeatInterval: parseInterval(entry, value) }
    case 'defaultCacheMillis':
      return { defaultCacheMillis: parseInterval(entry, value) }
    case 'overriddenServerStatus':
      return { overriddenServerStatus: parseStatus(entry, value) }
    default:
      return undefined
  }
}

function checkFixed(entry: string, value: string): void {
  const fixedSwitches = new Map<string, unknown>(Object.entries(FIXED))
  const fixed = fixedSwitches.get(SHORT_NAMES.get(entry) ?? entry)
  if (fixed === undefined) return
  const current = typeof fixed === 'string' ? fixed : JSON.stringify(fixed)
  if (current !== value)
    throw new CairnError('invalid_argument', messages.switchIsFixed(entry, current))
}

function parseSwitchFlag(entry: string, value: string): boolean {
  const flag = parseBoolean(value)
  if (flag !== undefined) return flag
  throw new CairnError('invalid_argument', messages.switchValueExpected(entry, 'true or false'))
}

/** Parses an interval of at least 1000 ms. Shorter ones would make clients cause too much load. */
function parseInterval(entry: string, value: string): Millis {
  const ms = parseInteger(value)
  if (ms >= 1_000) return millis(ms)
  throw new CairnError('invalid_argument', messages.switchValueExpected(entry, '1000 or more'))
}

/** Parses a status override. `null` clears it. */
function parseStatus(entry: string, value: string): ServerStatus | null {
  if (value === 'null') return null
  if (isServerStatus(value)) return value
  throw new CairnError(
    'invalid_argument',
    messages.switchValueExpected(entry, 'UP, DOWN, READ_ONLY, WRITE_ONLY or null'),
  )
}

/** Returns a warning for each switch that an operator should remember to reset. */
export function switchWarnings({ healthCheckEnabled, overriddenServerStatus }: Switches): string[] {
  const warnings: string[] = []
  if (!healthCheckEnabled)
    warnings.push('the Nacos switch check is off: missed heartbeats do not affect instances')
  if (overriddenServerStatus !== null) {
    warnings.push(`the Nacos switch overriddenServerStatus is set to ${overriddenServerStatus}`)
  }
  return warnings
}

/** Returns the kind of an instance whose registration does not specify one. */
export function defaultInstanceKind({ defaultInstanceEphemeral }: Switches): InstanceKind {
  return defaultInstanceEphemeral ? 'ephemeral' : 'persistent'
}
