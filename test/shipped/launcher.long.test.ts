import { spawnSync } from 'node:child_process'
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, expect, test } from 'vitest'
import project from '../../package.json' with { type: 'json' }
import runtime from '../../src/launcher/runtime/package.json' with { type: 'json' }

const LAUNCHER = fileURLToPath(new URL('../../src/launcher/', import.meta.url))

/**
 * Fake for the host's npm and for the Node and npm that it downloads. It logs each invocation, and
 * fails with the contents of `fail-NAME` if that file exists.
 */
const PROGRAM = `#!/bin/sh
case "\${1:-}" in
-v) cat "$FAKE/version" 2>/dev/null; [ ! -e "$FAKE/no-libatomic" ] || [ -n "\${LD_LIBRARY_PATH:-}" ]; exit ;;
config) cat "$FAKE/$3" 2>/dev/null || echo null; exit ;;
*npm-cli.js) name=npm26; shift ;;
*) name=$(basename "$0") ;;
esac
echo "$name $*" | sed "s| --ignore-scripts.*||; s|$FAKE/||" >>"$FAKE/asked"
[ "$name" = node ] && exit
if [ -e "$FAKE/fail-$name" ]; then cat "$FAKE/fail-$name" >&2; exit 1; fi
if [ "$name" = npm ]; then
  for arch in x64 arm64; do
    mkdir -p "node_modules/node-linux-$arch/bin"
    cp "$0" "node_modules/node-linux-$arch/bin/node"
  done
fi
mkdir -p node_modules
`

let folder = ''

function put(name: string, text: string): void {
  writeFileSync(join(folder, name), text)
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'cairn-launcher-'))
  cpSync(LAUNCHER, join(folder, 'src/launcher'), {
    recursive: true,
    filter: (path) => !path.includes('node_modules'),
  })
  put('package-lock.json', '{}')
  mkdirSync(join(folder, 'bin'))
  put('bin/npm', PROGRAM)
  chmodSync(join(folder, 'bin/npm'), 0o755)
})

afterEach(() => rmSync(folder, { recursive: true, force: true }))

/** Runs the launcher and returns its status, its stderr and the commands that it invoked. */
function launch(program: string, env: Readonly<Record<string, string>> = {}) {
  rmSync(join(folder, 'asked'), { force: true })
  const { status, stderr } = spawnSync('sh', ['src/launcher/node', program], {
    cwd: folder,
    encoding: 'utf8',
    env: { PATH: `${folder}/bin:/usr/bin:/bin`, HOME: folder, FAKE: folder, ...env },
  })
  const asked = existsSync(join(folder, 'asked')) ? readFileSync(join(folder, 'asked'), 'utf8') : ''
  return { status, said: stderr, asked: asked.trim().split('\n') }
}

/** The command that warms the compile cache after an install. */
const WARM = 'node src/main.ts --version'

test('the first start downloads runtime packages and prints sizes; later starts do not', () => {
  const first = launch('src/main.ts')
  expect(first.status).toBe(0)
  expect(first.asked).toEqual([
    'npm ci',
    'npm26 ci --omit=dev --omit=optional',
    WARM,
    'node src/main.ts',
  ])
  expect(first.said).toMatch(/Node 26 \(\d+ MB\)[^]*runtime dependencies \(\d+ MB\)/)
  expect(launch('src/main.ts')).toEqual({ status: 0, said: '', asked: ['node src/main.ts'] })
})

test('running tests adds the development packages to the runtime packages', () => {
  launch('src/main.ts')
  const asked = ['npm26 install --no-save', WARM, 'node test.mjs']
  expect(launch('test.mjs').asked).toEqual(asked)
  expect(launch('test.mjs').asked).toEqual(['node test.mjs'])
  expect(launch('src/main.ts').asked).toEqual(['node src/main.ts'])
})

test('the runtime is installed outside src', () => {
  launch('src/main.ts')
  expect(existsSync(join(folder, 'src/launcher/runtime/node_modules'))).toBe(false)
  expect(existsSync(join(folder, '.cache/runtime/node_modules/.cairn-lock'))).toBe(true)
})

test('a changed lockfile triggers a clean install', () => {
  launch('test.mjs')
  put('package-lock.json', '{ "changed": true }')
  expect(launch('test.mjs').asked).toEqual(['npm26 ci', WARM, 'node test.mjs'])
})

const CAUSES = [
  ['npm error code EACCES\nnpm error path /srv/x', 'cannot write to /srv/x as '],
  ['npm ERR! code EACCES\nnpm ERR! path /srv/x', 'cannot write to /srv/x as '],
  ['npm error code ENOSPC', 'the disk is full (free: '],
  ['npm error code EAI_AGAIN', 'the npm registry cannot be reached: check the network'],
  ['npm error code SELF_SIGNED_CERT_IN_CHAIN', 'export NODE_EXTRA_CA_CERTS='],
  ['npm error code E418\nnpm error a teapot', 'npm error a teapot\n'],
] as const

test.for(CAUSES)('an npm failure is reported with its cause: %s', ([words, blamed]) => {
  for (const name of ['npm26', 'npm']) {
    rmSync(join(folder, '.cache/runtime/node_modules'), { recursive: true, force: true })
    put(`fail-${name}`, words)
    const { status, said, asked } = launch('src/main.ts')
    expect(status).toBe(69)
    expect(said).toContain(blamed)
    expect(asked).not.toContain('node src/main.ts')
  }
})

test('the start fails on a full disk even if npm only warns about an optional package', () => {
  put('bin/npm', `${PROGRAM}echo 'npm warn tar TAR_ENTRY_ERROR ENOSPC: no space left' >&2\n`)
  const { status, said } = launch('src/main.ts')
  expect(status).toBe(69)
  expect(said).toContain('the disk is full')
})

test('apt fetches libatomic through the proxy configured for npm', () => {
  put('no-libatomic', '')
  put('https-proxy', 'http://proxy.test:3128')
  put('bin/apt-get', `#!/bin/sh\necho "$http_proxy $https_proxy" >>"$FAKE/proxies"\nexit 100\n`)
  chmodSync(join(folder, 'bin/apt-get'), 0o755)
  const { status, said } = launch('src/main.ts')
  expect(status).toBe(69)
  expect(said).toContain('As root, run: apt-get install libatomic1')
  const seen = readFileSync(join(folder, 'proxies'), 'utf8')
  expect(seen).toBe('http://proxy.test:3128 http://proxy.test:3128\n')
})

function mockProgram(name: string, text: string): void {
  writeFileSync(join(folder, 'bin', name), text, { mode: 0o755 })
}

test("macOS uses the host's Node 26, and installs esbuild's binary with the packages", () => {
  mockProgram('uname', '#!/bin/sh\necho Darwin arm64\n')
  mockProgram('node', PROGRAM)
  put('version', 'v24.1.0')
  expect(launch('src/main.ts')).toMatchObject({
    status: 69,
    said: expect.stringContaining('on macOS, Cairn needs Node.js 26 in PATH (found: v24.1.0)'),
  })
  put('version', 'v26.0.0')
  const fetches = ['npm ci', 'npm26 ci --omit=dev --include=optional']
  expect(launch('src/main.ts').asked).toEqual([...fetches, WARM, 'node src/main.ts'])
})

test('Windows is rejected with advice, in Git Bash and by npm', () => {
  const said = 'cairn: Windows is not supported; run Cairn in WSL 2 or in a container\n'
  mockProgram('uname', '#!/bin/sh\necho MINGW64_NT-10.0 x86_64\n')
  expect(launch('src/main.ts')).toMatchObject({ status: 69, said })
  const windows = 'data:text/javascript,Object.defineProperty(process,"platform",{value:"win32"})'
  const args = ['--import', windows, join(LAUNCHER, '../packaging/check-platform.js')]
  const result = spawnSync(process.execPath, args, { encoding: 'utf8' })
  expect(result).toMatchObject({ status: 69, stderr: said })
})

test('a system with musl is rejected with advice, unless it also has glibc', () => {
  const script = readFileSync(join(LAUNCHER, 'platform.sh'), 'utf8')
  put('src/launcher/platform.sh', script.replace('/lib/ld-musl', `${folder}/ld-musl`))
  put('ld-musl-x86_64.so.1', '')
  expect(launch('src/main.ts').status).toBe(0)
  mockProgram('getconf', '#!/bin/sh\nexit 1\n')
  expect(launch('src/main.ts')).toMatchObject({
    status: 69,
    said: expect.stringMatching(/Alpine .* container/),
  })
})

test('a clone builds the console with the esbuild that is fetched beside Node', () => {
  const { esbuild } = project.dependencies
  expect(runtime.optionalDependencies).toMatchObject({
    '@esbuild/linux-arm64': esbuild,
    '@esbuild/linux-x64': esbuild,
  })
})

test('packages ship the same Node version that a clone runs on', () => {
  expect(runtime.optionalDependencies).toMatchObject(project.optionalDependencies)
})
