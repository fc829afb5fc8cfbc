import { checkOptions, type OptionTypes } from './validate-options.ts'
import { NacosError } from './errors.ts'

interface CallSpec {
  /** The kind of resource named by the call's first argument: "service" or "config". */
  readonly name: string
  readonly options: OptionTypes
  readonly example: string
}

type CallName =
  | 'register'
  | 'pick'
  | 'watch'
  | 'config'
  | 'watchConfig'
  | 'publish'
  | 'removeConfig'
  | 'remove'

const COMMON_OPTIONS: OptionTypes = { group: ['string'], signal: ['object'] }
const LOOKUP_OPTIONS: OptionTypes = { ...COMMON_OPTIONS, cluster: ['string'] }

const CALLS: Readonly<Record<CallName, CallSpec>> = {
  register: {
    name: 'service',
    options: {
      ...LOOKUP_OPTIONS,
      port: ['number', 'string'],
      ip: ['string'],
      weight: ['number'],
      metadata: ['object'],
      persistent: ['boolean'],
    },
    example: "register('orders', { port: 8080 })",
  },
  pick: { name: 'service', options: LOOKUP_OPTIONS, example: "pick('orders', { group: 'shop' })" },
  watch: {
    name: 'service',
    options: LOOKUP_OPTIONS,
    example: "watch('orders', { group: 'shop' })",
  },
  config: {
    name: 'config',
    options: COMMON_OPTIONS,
    example: "config('app.yaml', { group: 'shop' })",
  },
  watchConfig: {
    name: 'config',
    options: COMMON_OPTIONS,
    example: "watchConfig('app.yaml', { group: 'shop' })",
  },
  publish: {
    name: 'config',
    options: { ...COMMON_OPTIONS, ifMd5: ['string'], type: ['string'] },
    example: "publish('app.yaml', 'color: blue', { group: 'shop' })",
  },
  removeConfig: {
    name: 'config',
    options: COMMON_OPTIONS,
    example: "removeConfig('app.yaml', { group: 'shop' })",
  },
  remove: { name: 'service', options: { signal: ['object'] }, example: 'remove({ signal })' },
}

/**
 * Maps option names of other Nacos clients to the equivalent in this client, for error messages.
 */
const OPTION_HINTS: ReadonlyMap<string, string> = new Map([
  ['groupName', '"group"'],
  ['clusterName', '"cluster"'],
  ['clusters', '"cluster"'],
  ['ephemeral', '"persistent"'],
  ['casMd5', '"ifMd5"'],
  ['abortSignal', '"signal"'],
  ['namespace', 'the options of new Nacos(servers, { namespace })'],
  ['timeout', 'the options of new Nacos(servers, { timeout })'],
  ['healthy', 'remove() while the instance is unhealthy'],
  ['enabled', 'a weight of 0'],
])

/**
 * Validates the name and options of a client call. Throws an `INVALID` error that shows the correct
 * usage.
 */
export function checkCall(call: CallName, name: unknown, options: unknown): void {
  const { name: what, options: kinds, example } = CALLS[call]
  if (typeof name !== 'string' || name === '') {
    throw new NacosError(
      'INVALID',
      `The first argument must be the ${what} name, as a string: ${example}`,
    )
  }
  checkOptions(options, kinds, OPTION_HINTS, example)
  const { signal } = Object.fromEntries(Object.entries<unknown>({ ...Object(options) }))
  if (signal !== undefined && !('aborted' in Object(signal))) {
    throw new NacosError('INVALID', 'The option "signal" must be an AbortSignal: controller.signal')
  }
}

export function checkContent(content: unknown): void {
  if (typeof content === 'string') return
  const example = "publish('app.json', JSON.stringify(value))"
  throw new NacosError('INVALID', `The config content must be a string: ${example}`)
}

const PORT_MAX = 65_535

/**
 * Parses a port from a number or a digit string, such as an environment variable. Throws if
 * invalid.
 */
export function parseInstancePort(input: unknown): number {
  const port = typeof input === 'string' && /^\d{1,5}$/.test(input) ? Number(input) : input
  if (port === undefined) {
    throw new NacosError('INVALID', `The port is missing: ${CALLS.register.example}`)
  }
  if (port === 0) {
    const hint = 'use server.address().port to get the assigned port'
    throw new NacosError('INVALID', `Port 0 cannot be registered: ${hint}`)
  }
  if (typeof port === 'number' && Number.isInteger(port) && port > 0 && port <= PORT_MAX) {
    return port
  }
  const display = typeof input === 'string' ? JSON.stringify(input) : String(input)
  throw new NacosError(
    'INVALID',
    `The port must be an integer from 1 to ${PORT_MAX}, got ${display}`,
  )
}

/**
 * Throws unless the weight is finite and not negative. JSON cannot encode NaN or Infinity, so the
 * server would silently use its default.
 */
export function checkWeight(weight: number): void {
  if (Number.isFinite(weight) && weight >= 0) return
  throw new NacosError('INVALID', `The weight must be a non-negative number, got ${weight}`)
}
