/** Keeps the host's variables, home directory and installed Cairn away from the tests. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The only variables that tests inherit. */
const INHERITED: readonly RegExp[] = [
  // These find programs and libraries.
  /^(PATH|LD_LIBRARY_PATH|JAVA_HOME|ESBUILD_BINARY_PATH|NODE_COMPILE_CACHE|TMPDIR)$/,
  // These belong to Vitest.
  /^(VITEST.*|NODE_ENV|NODE_V8_COVERAGE|CI|GITHUB_.*)$/,
  // These are options of the tests.
  /^(TESTS?(_.*)?|ALL_SEEDS|AGEING_MEMBERS|SCREENSHOTS|UPDATE_GOLDEN)$/,
]
const FOR_DOWNLOADS =
  /^(HOME|NODE_EXTRA_CA_CERTS|SSL_CERT_.*|.*_proxy|npm_config_(registry|cache|cafile|userconfig))$/i

/** The options of a run, each with the variable that passes it to the servers. */
const SERVER_OPTIONS = {
  TESTS_DNS_ENGINE: 'CAIRN_DNS_ENGINE',
  TESTS_GRPC_ENGINE: 'CAIRN_GRPC_ENGINE',
  TESTS_MAIN: 'CAIRN_MAIN',
} as const

/** Replaces the host's variables in `env`, and creates a home and empty settings in `folder`. */
export function isolateEnvironment(env: NodeJS.ProcessEnv, folder: string): void {
  const forDownloads = Object.entries(env).filter(([name]) => FOR_DOWNLOADS.test(name))
  env['TESTS_DOWNLOAD_ENV'] = JSON.stringify(Object.fromEntries(forDownloads))
  for (const name of Object.keys(env)) {
    if (!INHERITED.some((pattern) => pattern.test(name))) delete env[name]
  }
  for (const [option, variable] of Object.entries(SERVER_OPTIONS)) {
    if (env[option] !== undefined) env[variable] = env[option]
  }
  env['LANG'] = 'C.UTF-8'
  env['HOME'] = join(folder, 'home')
  mkdirSync(env['HOME'])
  // Without a file of its own, Cairn reads /etc/cairn/cairn.toml and uses that data directory.
  mkdirSync(join(folder, 'settings'))
  env['CAIRN_CONFIG'] = join(folder, 'settings/empty.toml')
  writeFileSync(env['CAIRN_CONFIG'], '')
}

/** Returns the environment for a download, which needs the host's proxy, CAs and npm settings. */
export function downloadEnvironment(): NodeJS.ProcessEnv {
  const host = JSON.parse(process.env['TESTS_DOWNLOAD_ENV'] ?? '{}') as NodeJS.ProcessEnv
  return { ...process.env, ...host }
}
