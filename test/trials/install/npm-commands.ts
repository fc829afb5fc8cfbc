// Runs the host's npm as the first command in fresh clones: `npm pack`, `npm install` of a path and
// of a Git URL, and `npm ci`. Needs an npm registry and dig, and takes no arguments.
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { eventually } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import { downloadEnvironment, isolateEnvironment } from '../../support/environment.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const INHERITED = /^(ESBUILD_|NODE_(ENV|COMPILE))/
const root = mkdtempSync(join(tmpdir(), 'cairn-fresh-clone-'))
const origin = join(root, 'origin')
isolateEnvironment(process.env, root)

/** A user's environment: without the pinned Node and without what `npm run` exports. */
const env = {
  ...Object.fromEntries(
    Object.entries(downloadEnvironment()).filter(([name]) => !INHERITED.test(name)),
  ),
  PATH: (process.env['PATH'] ?? '')
    .split(':')
    .filter((directory) => !directory.includes('/node_modules/'))
    .join(':'),
  npm_config_prefer_offline: 'true',
  npm_config_audit: 'false',
}

async function run(cwd: string, program: string, ...args: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(program, args, { cwd, env })
  return stdout
}

/**
 * Adds each package's URL to a lockfile, as npm does by default. Without the URLs, npm spends almost
 * half of each installation on parsing the packages' metadata.
 */
async function addTarballUrls(lockfile: string): Promise<void> {
  const registry = (await run(root, 'npm', 'config', 'get', 'registry')).trim().replace(/\/$/, '')
  const lock = JSON.parse(readFileSync(lockfile, 'utf8')) as {
    packages: Record<string, { name?: string; version: string; resolved?: string }>
  }
  for (const [path, entry] of Object.entries(lock.packages)) {
    const { name = path.replace(/.*node_modules\//, ''), version } = entry
    if (path !== '') entry.resolved = `${registry}/${name}/-/${basename(name)}-${version}.tgz`
  }
  writeFileSync(lockfile, `${JSON.stringify(lock, undefined, 2)}\n`)
}

/** Commits the working tree to the origin, so that uncommitted changes are tested too. */
async function createOrigin(): Promise<void> {
  const files = await run(ROOT, 'git', 'ls-files', '-z', '-co', '--exclude-standard')
  for (const file of files.split('\0')) {
    if (file !== '' && existsSync(join(ROOT, file))) cpSync(join(ROOT, file), join(origin, file))
  }
  await addTarballUrls(join(origin, 'package-lock.json'))
  await run(origin, 'git', 'init', '-q')
  await run(origin, 'git', 'add', '-A')
  await run(
    origin,
    'git',
    '-c',
    'user.name=test',
    '-c',
    'user.email=test@localhost',
    'commit',
    '-qm.',
  )
}

async function freshClone(): Promise<string> {
  const clone = mkdtempSync(join(root, 'clone-'))
  await run(root, 'git', 'clone', '-q', origin, clone)
  return clone
}

/** Installs `spec` in an empty project and returns the path of the command. */
async function install(spec: string): Promise<string> {
  const project = mkdtempSync(join(root, 'project-'))
  writeFileSync(join(project, 'package.json'), '{}')
  await run(project, 'npm', 'install', spec)
  return join(project, 'node_modules/.bin/cairn')
}

async function expectDnsAnswer(command: string): Promise<void> {
  const cwd = mkdtempSync(join(root, 'server-'))
  const port = String(await freePort())
  const flags = ['--server.listen=127.0.0.1', '--http.port=0', `--dns.port=${port}`]
  const server = spawn(command, ['server', ...flags, `--server.data-dir=${cwd}/data`], {
    cwd,
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const exited = once(server, 'exit')
  try {
    const [banner]: unknown[] = await Promise.race([once(server.stdout, 'data'), exited])
    const [, url] = /(http:\S+)\/metrics/.exec(String(banner)) ?? []
    const instance = 'serviceName=web&ip=127.0.0.7&port=80'
    await sendRequest(`${url}/nacos/v1/ns/instance?${instance}`, { method: 'POST' })
    const dig = (): Promise<string> =>
      run(cwd, 'dig', '+short', '@127.0.0.1', '-p', port, 'web.nacos')
    await eventually(async () => assert.equal(await dig(), '127.0.0.7\n'))
  } finally {
    server.kill('SIGTERM')
    await exited
  }
}

await createOrigin()

// The step with a Git URL installs such a tarball, because npm packs the clone for it.
console.log('npm pack runs npm run build, and the build answers DNS')
const packed = await freshClone()
await run(packed, 'npm', 'pack')
await expectDnsAnswer(join(packed, 'dist/cairn'))
assert.equal(readdirSync(packed).filter((name) => name.endsWith('.tgz')).length, 1)

console.log('npm install PATH builds the clone and links a command that answers DNS')
await expectDnsAnswer(await install(await freshClone()))

console.log('a Git URL installs and answers DNS')
await expectDnsAnswer(await install(`git+file://${origin}`))

console.log('npm ci installs dependencies and builds nothing')
const installed = await freshClone()
await run(installed, 'npm', 'ci')
assert.ok(existsSync(join(installed, 'node_modules/fastify')))
assert.ok(!existsSync(join(installed, 'dist')))

rmSync(root, { recursive: true })
