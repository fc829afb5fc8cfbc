import { createHash } from 'node:crypto'
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, type BuildOptions, type Plugin } from 'esbuild'
import { bundleConsole } from '../adapters/bundler/bundle-console.ts'
import about from '../../package.json' with { type: 'json' }
import { completionScript } from '../app/cli/completion.ts'
import { COMMANDS } from '../app/cli/command-table.ts'
import { readDocumentation } from './documentation.ts'
import { readGitCommit } from '../app/build.ts'
import { leanBuiltins, omitUnused, singleChunk } from './lean-bundle.ts'
import { licencesOf } from './licences.ts'
import { renderManPage } from './manual.ts'
import { sbomOf } from './sbom.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
/**
 * The output directory: the first command-line argument, or `dist` by default. The choice of
 * directory does not affect the built files.
 */
const OUT_DIR = resolve(process.argv[2] ?? join(ROOT, 'dist'))

const COPIED_FILES = [
  'LICENSE',
  'src/launcher/libatomic.sh',
  'src/launcher/platform.sh',
  'src/packaging/cairn',
  'src/packaging/memory.sh',
  'src/packaging/node.sh',
  // Included so that a built tree can be installed locally or on another host.
  'systemd/cairn-config@.service',
  'systemd/cairn-etcd.service',
  'systemd/cairn-keepalived.service',
  'systemd/cairn-nginx.service',
  'systemd/cairn-register@.service',
  'systemd/cairn.service',
  'systemd/cairn.toml',
  'systemd/check-settings.sh',
  'systemd/deploy.sh',
  'systemd/reload-haproxy.sh',
  'systemd/reload-nginx.sh',
  'systemd/swap.sh',
  'systemd/uninstall.sh',
]

const ALERT_RULES = 'grafana/alerts/cairn.rules.yml'

/**
 * The modules that are loaded by their URL, each bundled as a separate file: the entry points of
 * worker threads, and a module that is required on demand.
 */
const SEPARATE_MODULES = [
  'src/adapters/config-archive/metadata-worker.ts',
  'src/adapters/config-syntax/worker.ts',
  'src/adapters/dns/transfer/transfer-worker.ts',
  'src/adapters/dns/worker.ts',
  'src/adapters/dns/zone-worker.ts',
  'src/adapters/history/history-worker.ts',
  'src/adapters/passwords/worker.ts',
  'src/adapters/probes/worker.ts',
  'src/adapters/sqlite/worker.ts',
  'src/adapters/threads/shared-worker.ts',
  'src/app/settings/toml-positions.ts',
]

/**
 * The fields that are copied from the project's `package.json` into that of the build output.
 * Required dependencies are omitted, because they are bundled.
 */
const { name, version, description, license, type, engines, optionalDependencies } = about
const PACKAGE = {
  name,
  version,
  description,
  license,
  type,
  bin: { cairn: 'cairn' },
  man: ['cairn.1'],
  // npm prints this list when it rejects a platform, which it does before it runs any script. The
  // last entry matches no platform and is the only way to advise users of Windows.
  os: ['darwin', 'linux', 'on Windows use WSL 2'],
  cpu: ['arm64', 'x64'],
  engines,
  optionalDependencies,
}

/**
 * Code that is prepended to each bundle. It defines `require` and `__dirname`, which the bundled
 * CommonJS packages expect.
 */
const COMMON_JS = `const require =
  process.getBuiltinModule('node:module').createRequire(import.meta.url)
const __dirname = import.meta.dirname`

function bundleNameOf(file: string): string {
  return relative('src', file).replace(/\.ts$/, '').replaceAll('/', '-')
}

/**
 * An esbuild plugin that rewrites the relative paths in `new URL(…, import.meta.url)` expressions,
 * because the build puts all bundles into one directory.
 */
const rewriteUrls: Plugin = {
  name: 'urls',
  setup(builder) {
    builder.onLoad({ filter: /\/src\/.*\.ts$/ }, ({ path }) => {
      const text = readFileSync(path, 'utf8')
      const contents = text.replace(
        /new URL\('(\.[^']*)', import\.meta\.url\)/g,
        (_all, target: string) => {
          const file = relative(ROOT, resolve(dirname(path), target))
          if (!file.endsWith('.ts')) return `new URL('./${file}', import.meta.url)`
          if (!SEPARATE_MODULES.includes(file))
            throw new Error(`${path}: ${file} is not in SEPARATE_MODULES`)
          return `new URL('./${bundleNameOf(file)}.js', import.meta.url)`
        },
      )
      return { contents, loader: 'ts' }
    })
  },
}

const OPTIONS = {
  absWorkingDir: ROOT,
  outdir: 'dist',
  write: false,
  bundle: true,
  // Optional native modules of ssh2 and pg, and esbuild, which only a checkout needs.
  external: ['cpu-features', 'pg-native', '*.node', 'esbuild'],
  splitting: true,
  format: 'esm',
  platform: 'node',
  target: 'node26',
  sourcemap: true,
  sourcesContent: false,
  legalComments: 'none',
  metafile: true,
  banner: { js: COMMON_JS },
  plugins: [rewriteUrls, leanBuiltins, omitUnused],
  // Names are kept for stack traces. Lines are short, because Node prints the line that threw.
  minifyWhitespace: true,
  minifySyntax: true,
  lineLimit: 200,
  logLevel: 'warning',
} satisfies BuildOptions
// Threads share no loaded code with the main thread, and would only split its chunks further.
const bundles = await Promise.all([
  build({
    ...OPTIONS,
    entryPoints: { main: 'src/packaging/main.ts' },
    plugins: [...OPTIONS.plugins, singleChunk('src/app/run.ts')],
  }),
  build({
    ...OPTIONS,
    entryPoints: SEPARATE_MODULES.map((file) => ({ in: file, out: bundleNameOf(file) })),
  }),
])
const outputFiles = bundles.flatMap((bundle) => bundle.outputFiles)
rmSync(OUT_DIR, { recursive: true, force: true })
mkdirSync(OUT_DIR, { recursive: true })
/** A hash of all output files, which distinguishes builds with the same version number. */
const buildHash = createHash('sha256')
function emit(name: string, content: string | Uint8Array): void {
  mkdirSync(dirname(join(OUT_DIR, name)), { recursive: true })
  writeFileSync(join(OUT_DIR, name), content)
  buildHash.update(`${name}\n`).update(content)
}
for (const { path, contents } of outputFiles) emit(basename(path), contents)
for (const file of COPIED_FILES) emit(basename(file), readFileSync(resolve(ROOT, file)))
// `cairn prometheus rules` reads this copy, because a system may leave out the documentation.
emit(ALERT_RULES, readFileSync(join(ROOT, ALERT_RULES)))
for (const [path, content] of readDocumentation(ROOT)) emit(join('doc', path), content)
const pages = await bundleConsole()
for (const [name, content] of pages.files) emit(join('console', name), content)
chmodSync(join(OUT_DIR, 'cairn'), 0o755)
const inputs = [...bundles.flatMap(({ metafile }) => Object.keys(metafile.inputs)), ...pages.inputs]
emit('LICENCES.txt', licencesOf(ROOT, inputs))
emit('sbom.cdx.json', sbomOf(ROOT, inputs))
emit('cairn.1', renderManPage(version))
emit('completion.bash', completionScript('bash', COMMANDS))
// The commit is not hashed, so `cairn deploy` skips a host that already has identical files.
const packaged = {
  ...PACKAGE,
  commit: readGitCommit(ROOT),
  build: buildHash.copy().digest('hex').slice(0, 8),
}
emit('package.json', `${JSON.stringify(packaged, undefined, 2)}\n`)
