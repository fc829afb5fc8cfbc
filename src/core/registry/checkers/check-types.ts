import type { Gated } from '../features.ts'

/**
 * The types of health checks, by stored name. Users write the name in any case. The order of the
 * options is part of the digests in owners' claims, so only add to it.
 */
export const CHECK_TYPES = {
  NONE: {
    label: 'None',
    healthyIf: 'You marked it healthy with `PUT /nacos/v1/ns/health/instance`.',
    options: [],
  },
  TCP: {
    label: 'TCP',
    healthyIf: 'It accepts a connection.',
    options: [],
    timeoutMs: 1_200,
  },
  HTTP: {
    label: 'HTTP',
    healthyIf: 'A GET request returns an expected status. Cairn does not follow redirects.',
    options: ['path', 'headers', 'status'],
    timeoutMs: 1_200,
  },
  HTTPS: {
    label: 'HTTPS',
    healthyIf: 'The same request succeeds over TLS.',
    options: ['path', 'headers', 'status', 'server_name', 'ca', 'verify'],
  },
  GRPC: {
    label: 'gRPC',
    healthyIf: '`grpc.health.v1` returns SERVING.',
    options: ['service', 'authority', 'tls', 'server_name', 'ca', 'verify'],
  },
  MYSQL: {
    label: 'MySQL / MariaDB',
    healthyIf: 'The query succeeds.',
    options: ['user', 'password', 'query', 'max_lag'],
    readsRole: true,
  },
  POSTGRES: {
    label: 'PostgreSQL',
    healthyIf: 'The server accepts connections.',
    options: ['user', 'password', 'database', 'max_lag', 'tls', 'server_name', 'ca', 'verify'],
    readsRole: true,
  },
  REDIS: {
    label: 'Redis',
    healthyIf: 'The server responds and, if it is a replica, is connected to its primary.',
    options: ['user', 'password', 'max_lag', 'tls', 'server_name', 'ca', 'verify'],
    readsRole: true,
  },
  PATRONI: {
    label: 'Patroni',
    healthyIf: 'Patroni reports a running replica, or a primary with the leader lock.',
    options: ['max_lag', 'tls', 'server_name', 'ca', 'verify'],
    readsRole: true,
    port: 8008,
  },
} as const

/** The options of every type except `NONE`. */
export const COMMON_OPTIONS = [
  'interval',
  'timeout',
  'rise',
  'fall',
  'port',
  'all_instances',
] as const

export type CheckerType = keyof typeof CHECK_TYPES

export type OptionName<Type extends CheckerType = CheckerType> =
  | (typeof COMMON_OPTIONS)[number]
  | (typeof CHECK_TYPES)[Type]['options'][number]

interface CheckType extends Gated {
  readonly label: string
  readonly healthyIf: string
  /** The options besides the common ones. */
  readonly options: readonly OptionName[]
  /**
   * The default timeout, if the check needs no handshake or login. It must outlast the second
   * after which TCP repeats a lost packet.
   */
  readonly timeoutMs?: number
  /** The default port, if it is not the instance's. */
  readonly port?: number
  readonly readsRole?: true
}

export function checkTypeOf(type: CheckerType): CheckType {
  return CHECK_TYPES[type]
}

export function optionsOf(type: CheckerType): readonly OptionName[] {
  return type === 'NONE' ? [] : [...COMMON_OPTIONS, ...CHECK_TYPES[type].options]
}

export function isCheckerType(name: unknown): name is CheckerType {
  return typeof name === 'string' && Object.hasOwn(CHECK_TYPES, name)
}

/** The types by the names that users write. */
export const TYPES_BY_NAME: ReadonlyMap<string, CheckType> = new Map(
  Object.entries(CHECK_TYPES).map(([type, row]) => [type.toLowerCase(), row]),
)

export const CHECK_TYPE_NAMES: string = [...TYPES_BY_NAME.keys()].join(', ')

/** The types that read roles, as in "mysql, postgres or redis". */
export const ROLE_TYPE_NAMES: string = [...TYPES_BY_NAME]
  .flatMap(([name, { readsRole }]) => (readsRole === true ? [name] : []))
  .join(', ')
  .replace(/, (?=\w+$)/, ' or ')
