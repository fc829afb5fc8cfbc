/**
 * A layer or module of the architecture, defined by the parts of `src/` that its files may import.
 */
export interface Layer {
  /**
   * Allowed path prefixes. A trailing `*` excludes nested layers. A layer may always import itself.
   */
  readonly imports: readonly string[]
  /** Path prefixes from which only types may be imported. */
  readonly types?: readonly string[]
}

const KERNEL = 'src/kernel/'
const REGISTRY = 'src/core/registry/'
const ROUTING = 'src/core/routing/'
/** The response types of `/cairn/v1`. */
const API = 'src/api/'
const ADAPTER: Layer = { imports: [KERNEL, 'src/core/', 'src/engine/ports.ts'] }
/** Certificates, and TLS on the same port as plain text. */
const TLS = 'src/adapters/tls/'
/** Trusted proxies and the PROXY protocol. */
const PROXY = 'src/adapters/proxy/'
/** The server's side of HTTP/2 for gRPC. */
const HTTP2 = 'src/adapters/http2/'
/** Response bytes that many clients share. */
const RESPONSES = 'src/adapters/responses/'
/** File access with the identity of the server's user. */
const FILES = 'src/adapters/files/'
/** Threads for slow work. */
const THREADS = 'src/adapters/threads/'
/** The C library functions that Cairn calls through node:ffi. */
const LIBC = 'src/adapters/libc/'
/** The notification protocol and file descriptor store of systemd. */
const SYSTEMD = 'src/adapters/systemd/'
/** Host name resolution for outgoing connections. */
const RESOLVER = 'src/adapters/resolver/'
/** Protocol servers may import the engine's types but not its implementation, which is injected. */
const PROTOCOL_SERVER: Layer = {
  ...ADAPTER,
  imports: [...ADAPTER.imports, TLS, PROXY, RESPONSES],
  types: ['src/engine/', API],
}

const DNS = 'src/core/dns/'
/** Returns a layer that may import the shared files of `core/dns` and the given subdirectories. */
function dns(...folders: readonly string[]): Layer {
  const shared = ['name.ts', 'labels.ts', 'display-name.ts', 'protocol.ts', 'counters.ts']
  const below = [...shared, ...folders.map((folder) => `${folder}/`)]
  return { imports: [KERNEL, REGISTRY, ROUTING, ...below.map((path) => DNS + path)] }
}

/** Returns a layer that may import the top-level files of `engine` and the given modules. */
function engineBase(...modules: readonly string[]): Layer {
  const below = modules.map((layer) => `src/engine/${layer}/`)
  return { imports: [KERNEL, 'src/core/', 'src/engine/ports.ts', 'src/engine/*', ...below] }
}

/** Like `engineBase`, for a module that works on the registry and the store. */
function engine(...modules: readonly string[]): Layer {
  return engineBase('time', 'store', 'registry', ...modules)
}

const HTTP = 'src/adapters/http/'
/**
 * Returns a layer that may import everything a protocol server may, plus the given HTTP modules.
 */
function http(...modules: readonly string[]): Layer {
  const below = modules.map((layer) => `${HTTP}${layer}`)
  return { ...PROTOCOL_SERVER, imports: [...PROTOCOL_SERVER.imports, ...below] }
}

/** Returns a layer that may import the lower layers, the settings and the given `app` modules. */
function app(...modules: readonly string[]): Layer {
  const below = ['*', ...modules].map((layer) => `src/app/${layer}`)
  const layers = [KERNEL, 'src/core/', 'src/engine/', 'src/adapters/', 'src/client/']
  return { imports: [...layers, ...below], types: [API] }
}

/** The shared base of the HTTP route modules, which must not import each other. */
const HTTP_BASE = ['*', 'messages/']

/**
 * The dependency rule. A file's layer is the longest key that is a prefix of its path. Every file
 * must have a layer, and a layer must not import one that is listed after it. `core` holds the
 * logic, `engine` drives it, `adapters` do I/O and `app` wires them together.
 */
export const LAYERS: Readonly<Record<string, Layer>> = {
  'src/kernel/': { imports: [] },
  'src/core/registry/': { imports: [KERNEL] },
  [ROUTING]: { imports: [KERNEL, REGISTRY] },
  'src/core/store/': { imports: [KERNEL] },
  'src/core/config/': { imports: [KERNEL, REGISTRY, 'src/core/store/'] },
  'src/core/cluster/': { imports: [KERNEL] },
  'src/core/health/': { imports: [KERNEL, REGISTRY, 'src/core/cluster/'] },
  'src/core/roles/': { imports: [KERNEL, REGISTRY, 'src/core/health/'] },
  'src/core/bridge/': { imports: [KERNEL, REGISTRY, ROUTING, 'src/core/config/'] },
  'src/core/problems/': { imports: [KERNEL, 'src/core/cluster/'], types: [REGISTRY] },
  'src/core/distro/': {
    imports: [KERNEL, REGISTRY, 'src/core/cluster/', 'src/core/health/'],
  },
  'src/core/auth/': { imports: [KERNEL, REGISTRY, 'src/core/store/'] },
  'src/core/dns/name.ts': { imports: [KERNEL] },
  'src/core/dns/labels.ts': { imports: [KERNEL, REGISTRY, 'src/core/dns/name.ts'] },
  'src/core/dns/display-name.ts': { imports: [REGISTRY, 'src/core/dns/labels.ts'] },
  'src/core/dns/protocol.ts': { imports: [] },
  'src/core/dns/counters.ts': { imports: ['src/core/dns/protocol.ts'] },
  'src/core/dns/rdata/': dns(),
  'src/core/dns/table/': dns(),
  'src/core/dns/zone-file/': dns('rdata', 'table'),
  'src/core/dns/compile/': dns('rdata', 'table', 'zone-file'),
  'src/core/dns/message/': dns('table'),
  'src/core/dns/cookie/': dns('message'),
  'src/core/dns/rrl/': dns('table', 'message', 'cookie'),
  'src/core/dns/locality/': dns('message'),
  'src/core/dns/selection/': dns('table', 'message', 'locality'),
  'src/core/dns/why-record/': dns('rdata', 'table', 'message', 'locality', 'selection'),
  'src/core/dns/forward/': dns('rdata', 'table', 'message'),
  'src/core/dns/transfer/': dns('zone-file', 'message'),
  'src/core/dns/stored/': {
    imports: [
      ...dns('rdata', 'table', 'zone-file', 'compile', 'transfer').imports,
      'src/core/store/',
    ],
  },
  'src/core/dns/update/': dns('rdata', 'message', 'transfer', 'stored'),
  'src/core/dns/query-log/': dns('message'),
  'src/core/dns/top-names/': dns(),
  'src/core/dns/callers/': dns('table', 'message'),
  'src/core/dns/answer/': dns(
    'callers',
    'rdata',
    'table',
    'message',
    'cookie',
    'rrl',
    'locality',
    'selection',
    'why-record',
    'forward',
    'transfer',
    'update',
  ),
  'src/core/dns/explain/': dns(
    'rdata',
    'table',
    'compile',
    'selection',
    'why-record',
    'forward',
    'answer',
  ),
  'src/core/nacos/': {
    imports: [KERNEL, REGISTRY, ROUTING, 'src/core/cluster/', 'src/core/config/'],
  },
  'src/core/risks/': {
    imports: [
      KERNEL,
      REGISTRY,
      ROUTING,
      DNS,
      'src/core/nacos/client-list.ts',
      'src/core/problems/list-names.ts',
    ],
  },
  'src/core/history/': { imports: [KERNEL, REGISTRY, ROUTING, DNS] },
  'src/core/notify/': { imports: [KERNEL, REGISTRY, ROUTING, DNS, 'src/core/health/restart.ts'] },
  'src/core/releases/': {
    imports: [
      KERNEL,
      REGISTRY,
      ROUTING,
      DNS,
      'src/core/nacos/',
      'src/core/health/',
      'src/core/risks/',
      'src/core/store/',
    ],
  },
  // The console's type check includes these files, so they must not depend on Node.
  [API]: {
    imports: [],
    types: [
      'src/core/auth/denial-reason.ts',
      'src/core/routing/reasons.ts',
      'src/core/routing/status-reasons.ts',
      'src/core/history/change-types.ts',
      'src/core/health/expiry-rule.ts',
      'src/core/dns/forward/upstream-failure.ts',
      'src/core/dns/explain/answer-source.ts',
      'src/core/dns/explain/causes.ts',
      'src/core/dns/selection/spare-outcome.ts',
      'src/core/dns/transfer/secondary-serial.ts',
      'src/core/dns/stored/change-warning.ts',
      'src/core/registry/route-summary.ts',
      'src/core/risks/risk.ts',
      'src/core/risks/target-status.ts',
      'src/core/routing/canary.ts',
      'src/kernel/encode-params.ts',
    ],
  },
  'src/engine/ports.ts': { imports: [KERNEL, 'src/core/'] },
  'src/engine/time/': { imports: [KERNEL, 'src/core/', 'src/engine/ports.ts'] },
  'src/engine/': engineBase('time'),
  'src/engine/store/': engineBase('time'),
  'src/engine/registry/': engineBase('time', 'store'),
  'src/engine/cluster/': engine(),
  'src/engine/auth/': engine(),
  'src/engine/namespaces/': engine('auth'),
  'src/engine/config/': engine('auth', 'namespaces'),
  'src/engine/push/': engine('auth', 'config'),
  'src/engine/health/': engine('auth'),
  'src/engine/naming/': engine('auth', 'namespaces', 'push', 'health'),
  'src/engine/rules/': engine('auth', 'cluster', 'health', 'naming'),
  'src/engine/bridge/': engine('auth', 'namespaces', 'config', 'health', 'naming'),
  'src/engine/distro/': engine('auth', 'health', 'naming', 'bridge', 'cluster'),
  'src/engine/roles/': engine('auth', 'health', 'cluster'),
  'src/engine/notify/': engine('auth', 'cluster'),
  'src/engine/guard/': engine('auth'),
  'src/engine/records/': engine('auth', 'cluster', 'guard'),
  'src/engine/name-status/': {
    ...engine('push', 'health', 'cluster'),
    types: [API, 'src/engine/rules/'],
  },
  'src/engine/history/': {
    ...engine('auth', 'config', 'cluster', 'notify', 'name-status'),
    types: [API, 'src/engine/roles/', 'src/engine/records/'],
  },
  'src/engine/callers/': engine('auth', 'push', 'cluster', 'records'),
  'src/engine/risks/': engine('auth', 'namespaces', 'rules', 'records', 'callers'),
  'src/engine/releases/': engine(
    'auth',
    'cluster',
    'namespaces',
    'health',
    'naming',
    'rules',
    'guard',
    'risks',
  ),
  'src/engine/queries/': {
    ...engine(
      'auth',
      'push',
      'health',
      'naming',
      'rules',
      'namespaces',
      'config',
      'cluster',
      'notify',
      'name-status',
      'history',
      'records',
      'callers',
      'guard',
      'risks',
    ),
    types: [API, 'src/engine/bridge/', 'src/engine/distro/', 'src/engine/roles/'],
  },
  'src/engine/status/': { ...engineBase('cluster', 'queries'), types: ['src/engine/bridge/'] },
  'src/engine/engine.ts': { imports: [KERNEL, 'src/core/', 'src/engine/'] },
  'src/adapters/threads/': ADAPTER,
  [LIBC]: { imports: [] },
  [SYSTEMD]: { imports: [...ADAPTER.imports, LIBC] },
  'src/adapters/tls/': ADAPTER,
  [PROXY]: ADAPTER,
  [RESPONSES]: ADAPTER,
  'src/adapters/config-archive/': ADAPTER,
  'src/adapters/certificates/': ADAPTER,
  'src/adapters/clock/': ADAPTER,
  'src/adapters/config-syntax/': { imports: [...ADAPTER.imports, THREADS] },
  'src/adapters/passwords/': { imports: [...ADAPTER.imports, THREADS] },
  [FILES]: { imports: [KERNEL] },
  'src/adapters/etcd/': { imports: [...ADAPTER.imports, FILES] },
  'src/adapters/history/': { imports: [...ADAPTER.imports, THREADS] },
  'src/adapters/peers/': ADAPTER,
  'src/adapters/sqlite/': { imports: [...ADAPTER.imports, THREADS, FILES] },
  'src/adapters/backup/': { imports: [...ADAPTER.imports, FILES] },
  'src/adapters/telemetry/': { ...ADAPTER, types: ['src/engine/'] },
  'src/adapters/schedule/': ADAPTER,
  'src/adapters/bundler/': ADAPTER,
  [RESOLVER]: ADAPTER,
  'src/adapters/probes/': { imports: [...ADAPTER.imports, RESOLVER] },
  'src/adapters/ssh/': ADAPTER,
  'src/adapters/oidc/': ADAPTER,
  'src/adapters/webhooks/': { imports: [...ADAPTER.imports, RESOLVER] },
  'src/adapters/dns/': { ...PROTOCOL_SERVER, imports: [...PROTOCOL_SERVER.imports, LIBC, SYSTEMD] },
  // The data plane, which keeps answering from its own data even if the engine is down.
  'src/adapters/dns/worker.ts': {
    imports: [
      KERNEL,
      REGISTRY,
      ROUTING,
      'src/core/dns/',
      'src/adapters/dns/',
      TLS,
      PROXY,
      LIBC,
      SYSTEMD,
    ],
  },
  'src/adapters/http/messages/': http(),
  'src/adapters/http/admission/': http('messages/'),
  'src/adapters/http/udp-push/': http(),
  'src/adapters/http/': http('messages/', 'admission/', 'udp-push/'),
  'src/adapters/http/accounts/': http(...HTTP_BASE),
  'src/adapters/http/config/': http(...HTTP_BASE),
  'src/adapters/http/naming/': http(...HTTP_BASE, 'udp-push/'),
  'src/adapters/http/operations/': http(...HTTP_BASE),
  'src/adapters/http/cairn/': http(...HTTP_BASE),
  'src/adapters/http/server.ts': http(''),
  'src/adapters/http2/': { imports: [...ADAPTER.imports, TLS, RESPONSES] },
  'src/adapters/grpc/': { ...PROTOCOL_SERVER, imports: [...PROTOCOL_SERVER.imports, HTTP2] },
  'src/client/': { imports: [KERNEL, 'src/core/nacos/'] },
  'src/adapters/bridge/': { imports: [...ADAPTER.imports, 'src/client/'] },
  'src/app/': app(),
  'src/app/remote/': app(),
  'src/app/server/': app('remote/'),
  'src/app/cli/': app('remote/', 'server/'),
  'src/app/serve.ts': app('server/', 'cli/'),
  'src/app/run.ts': app(''),
  'src/packaging/': { imports: ['src/app/', 'src/adapters/bundler/', 'package.json', KERNEL] },
  'src/console/': {
    imports: [
      'src/kernel/address.ts',
      'src/core/auth/weak-passwords.ts',
      'src/kernel/command-line.ts',
      'src/kernel/default-group.ts',
      'src/kernel/encode-params.ts',
      'src/kernel/error-reasons.ts',
      // The tables from which pages take their options and texts.
      'src/core/registry/check-failures.ts',
      'src/core/registry/checkers/check-options.ts',
      'src/core/registry/checkers/secret-headers.ts',
      'src/core/registry/checkers/check-types.ts',
      'src/core/registry/policy-keys.ts',
      'src/core/registry/instance.ts',
      'src/core/registry/routing.ts',
    ],
    types: [
      API,
      'src/core/auth/denial-reason.ts',
      'src/core/dns/explain/causes.ts',
      'src/core/nacos/param-names.ts',
      'src/core/problems/problem-codes.ts',
    ],
  },
  'src/main.ts': { imports: ['src/app/'] },
}

/** The paths that may import each npm package. Every dependency needs an entry. */
export const PACKAGES: Readonly<Record<string, string | readonly string[]>> = {
  '@bufbuild/protobuf': 'src/adapters/etcd/proto/',
  '@codemirror/commands': 'src/console/',
  '@codemirror/lang-json': 'src/console/',
  '@codemirror/lang-xml': 'src/console/',
  '@codemirror/lang-yaml': 'src/console/',
  '@codemirror/language': 'src/console/',
  '@codemirror/legacy-modes': 'src/console/',
  '@codemirror/lint': 'src/console/',
  '@codemirror/merge': 'src/console/',
  '@codemirror/search': 'src/console/',
  '@codemirror/state': 'src/console/',
  '@codemirror/view': 'src/console/',
  '@exodus/bytes': ['src/adapters/dns/zone-text.ts', 'src/console/'],
  '@lezer/highlight': 'src/console/',
  '@peculiar/x509': 'src/adapters/certificates/',
  '@preact/signals': 'src/console/',
  '@rgrove/parse-xml': 'src/adapters/config-syntax/',
  '@tanstack/virtual-core': 'src/console/',
  'age-encryption': 'src/adapters/backup/encryption.ts',
  bcryptjs: 'src/adapters/passwords/',
  'cli-progress': 'src/app/cli/progress.ts',
  diff: 'src/app/cli/config/unified-diff.ts',
  dns2: ['src/app/cli/doctor/dns-query.ts', 'src/app/cli/service-watch/dns-connection.ts'],
  esbuild: ['src/packaging/', 'src/adapters/bundler/'],
  fastify: 'src/adapters/http/',
  immutable: 'src/kernel/persistent-map.ts',
  mysql2: 'src/adapters/probes/',
  'node-cron': 'src/adapters/schedule/',
  'openid-client': 'src/adapters/oidc/',
  pg: ['src/adapters/probes/postgres.ts', 'src/adapters/probes/postgres-role.ts'],
  pino: 'src/adapters/telemetry/',
  preact: 'src/console/',
  'prom-client': 'src/adapters/telemetry/',
  'reflect-metadata': 'src/adapters/certificates/',
  'smol-toml': ['src/app/settings', 'src/adapters/config-syntax/'],
  ssh2: 'src/adapters/ssh/',
  'toml-eslint-parser': 'src/app/settings/toml-positions.ts',
  yaml: ['src/adapters/config-archive/', 'src/adapters/config-syntax/'],
  yauzl: 'src/adapters/config-archive/',
}

/**
 * Peer dependencies that users of the published client supply. Cairn installs them only for tests.
 */
export const PEERS: Readonly<Record<string, string>> = {
  undici: 'src/client/',
}

/** The Node modules that may be imported, by path prefix. */
export const NODE_MODULES: Readonly<Record<string, readonly string[] | 'all'>> = {
  'src/main.ts': 'all',
  'src/app/': 'all',
  'src/adapters/': 'all',
  'src/packaging/': 'all',
  'src/client/': 'all',
  // One-shot hashing is pure, with no keys or randomness.
  'src/kernel/hash.ts': ['node:crypto'],
}

/** Layers without access to the environment. Time, randomness and I/O are injected. */
export const PURE: readonly string[] = ['src/kernel/', 'src/core/', 'src/engine/']

export const IMPURE_GLOBALS: readonly string[] = [
  'Date',
  'performance',
  'process',
  'crypto',
  'fetch',
  'Buffer',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'globalThis',
]

/** Tests that may use real time. Each entry states why it needs to. */
export const REAL_TIME: readonly string[] = [
  'test/e2e/',
  // Starting real servers, and waiting for processes and asynchronous effects.
  'test/support/',
  // Real members, clients, partitions and kills, and fuzzing of real servers.
  'test/trials/',
  'test/fuzz/run-',
  'test/chaos/',
  // The delay of the event loop is measured by Node, in real time.
  'test/adapters/telemetry/metrics.test.ts',
]

/** File and directory names that are too generic to describe their content. */
export const GENERIC_NAMES: readonly string[] = [
  'utils',
  'util',
  'helpers',
  'helper',
  'common',
  'misc',
  'manager',
]
