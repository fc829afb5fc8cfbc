import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { listManual } from './documents.ts'
import {
  filesBefore,
  parseExamples,
  standInsOf,
  withLoopbackInstances,
  withPorts,
  withStandIns,
  type Example,
  type ServerPorts,
} from './readme-examples.ts'
import { hasProgram, ReadmeServer } from './readme-server.ts'
import { eventually, HANG_MS } from '../support/eventually.ts'
import { NODE_FLAGS } from '../support/node-flags.ts'
import { MAIN } from '../support/server.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
/**
 * The pages whose examples are executed. The integration recipes have their own tests, and the
 * translated README has the same code blocks as the English one.
 */
const DOCUMENTS = listManual(ROOT).filter(
  (path) => !/(?:integrations|README\.zh-CN)\.md$/.test(path),
)
const START = 'npm start'
/** The program of the test servers, which starts faster than `./cairn`. */
const PROGRAM = [process.execPath, ...NODE_FLAGS, MAIN].map((word) => `'${word}'`).join(' ')

describe.each(DOCUMENTS)('%s', (document) => {
  const page = readFileSync(join(ROOT, document), 'utf8')
  const markdown = withStandIns(page)
  // Only the pages that tell how to start the checkout run its own commands.
  const usesCheckout = markdown.includes('<!-- test:start')
  const start = usesCheckout ? START : PROGRAM
  const examples = parseExamples(
    usesCheckout ? markdown : markdown.replaceAll(/(?<=^|\| )cairn(?= )/gm, () => PROGRAM),
  )
  const of = (kind: Example['kind']) => examples.filter((example) => example.kind === kind)

  test('has a test marker on every example', () => {
    expect(of('unmarked').map(({ line }) => `${document}:${line}`)).toEqual([])
  })

  let server: ReadmeServer | undefined
  const kept: ChildProcess[] = []
  afterAll(async () => {
    for (const { pid } of kept) if (pid !== undefined) process.kill(-pid, 'SIGKILL')
    await server?.[Symbol.asyncDispose]()
  })

  async function startServer(): Promise<ReadmeServer> {
    const started = await ReadmeServer.start(ROOT, start)
    const standIns = standInsOf(page)
    if (standIns.length > 0) kept.push(serveHttp(standIns, started.ports.http))
    return started
  }

  test.for(of('register'))('line $line registers an instance', async (example, { skip }) => {
    if (!hasProgram('dig')) skip('not installed: dig')
    server ??= await startServer()
    const { ports } = server
    kept.push(keep(example, ports))
    await expect.poll(() => answer(example, ports)).toBe(example.expect)
  })

  test.for(of('server'))('line $line succeeds as documented', async (example, { skip }) => {
    const missing = example.needs.filter((name) => !hasProgram(name))
    if (missing.length > 0) skip(`not installed: ${missing.join(', ')}`)
    server ??= await startServer()
    const { ports } = server
    const files = filesBefore(markdown, example.line)
    const cwd = files.size === 0 ? ROOT : createDirectory(files, ports)
    const script = withPorts(example.script, ports)
    // A registration reaches DNS after a short delay, which is longer before JIT warm-up.
    await eventually(() => {
      const { status, stdout, stderr } = runShell(script, envOf(ports), cwd)
      expect({ status, stderr }).toMatchObject({ status: 0 })
      expect(stdout).toContain(example.expect)
    })
  })

  test.for(of('loop'))('line $line keeps an instance registered', async (example, { skip }) => {
    const missing = example.needs.filter((name) => !hasProgram(name))
    if (missing.length > 0) skip(`not installed: ${missing.join(', ')}`)
    server ??= await startServer()
    const { ports } = server
    kept.push(keep(example, ports))
    await expect.poll(() => answer(example, ports)).toBe(example.expect)
    const [register = ''] = /curl .*/.exec(withPorts(example.script, ports)) ?? []
    const deregister = register.replace('POST', 'DELETE')
    await expect.poll(() => `${runShell(deregister).stdout}${answer(example, ports)}`).toBe('ok')
    await expect.poll(() => answer(example, ports)).toBe(example.expect)
  })

  // Must run last, because it stops the server that the other examples share.
  test.for(of('start'))('line $line starts a server that obeys SIGTERM', async ({ script }) => {
    const command = script.trim()
    await using started =
      command === START && server !== undefined ? server : await ReadmeServer.start(ROOT, command)
    expect(await started.stop()).toBe(0)
  })
})

describe('an example', () => {
  test('is parsed with its marker, requirements and expected output', () => {
    const text = [
      '# Title',
      '<!-- test:start -->',
      '```sh',
      'npm start',
      '```',
      '<!-- test:server needs="dig curl" expect="10.0.0.7" -->',
      '```sh',
      'dig @127.0.0.1 -p 5300 a.nacos',
      'curl 127.0.0.1:8848',
      '```',
      '```sh',
      'nobody knows',
      '```',
      '```ts',
      'not a shell',
      '```',
    ].join('\n')
    expect(parseExamples(text)).toEqual([
      { kind: 'start', line: 2, script: 'npm start\n', needs: [], expect: '', name: '' },
      {
        kind: 'server',
        line: 6,
        script: 'dig @127.0.0.1 -p 5300 a.nacos\ncurl 127.0.0.1:8848\n',
        needs: ['dig', 'curl'],
        expect: '10.0.0.7',
        name: '',
      },
      { kind: 'unmarked', line: 11, script: 'nobody knows\n', needs: [], expect: '', name: '' },
    ])
  })

  test('uses the ports of its test server', () => {
    const script = 'dig -p 5300 a; curl 127.0.0.1:8848; nc 127.0.0.1 9848; echo 18848'
    expect(withPorts(script, { http: 20_000, dns: 30_000 })).toBe(
      'dig -p 30000 a; curl 127.0.0.1:20000; nc 127.0.0.1 21000; echo 18848',
    )
  })

  test('whose server never gets ready fails with the output', async () => {
    const start = ReadmeServer.start(ROOT, "sh -c 'echo no such luck; exit 3' --")
    await expect(start).rejects.toThrow('no such luck')
  })

  test('whose server gets ready can be stopped', async () => {
    const command = `${process.execPath} -e 'process.on("SIGTERM", () => process.exit(0));
      console.log("ready"); setInterval(() => {}, 1000)' --`
    await using server = await ReadmeServer.start(ROOT, command)
    expect(await server.stop()).toBe(0)
  })
})

/** Creates a temporary directory with the files and a `./cairn` command, and returns its path. */
function createDirectory(files: ReadonlyMap<string, string>, ports: ServerPorts): string {
  const directory = mkdtempSync(join(tmpdir(), 'cairn-example-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const command = `#!/bin/sh\nexec '${join(ROOT, 'cairn')}' "$@"\n`
  writeFileSync(join(directory, 'cairn'), command, { mode: 0o755 })
  for (const [name, content] of files) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), withLoopbackInstances(content, ports))
  }
  return directory
}

function runShell(script: string, env: NodeJS.ProcessEnv = process.env, cwd: string = ROOT) {
  const options = { cwd, env, encoding: 'utf8', timeout: HANG_MS } as const
  return spawnSync('sh', ['-eu', '-c', script], options)
}

/** Returns an environment that points the documented commands at the test server. */
function envOf({ http }: ServerPorts): NodeJS.ProcessEnv {
  return { ...process.env, CAIRN_SERVER: `http://127.0.0.1:${http}` }
}

function keep(example: Example, ports: ServerPorts): ChildProcess {
  const script = withPorts(example.script, ports)
  const options = { cwd: ROOT, env: envOf(ports), detached: true, stdio: 'ignore' } as const
  return spawn('sh', ['-c', script], options)
}

/** Starts web servers in another process, because this one blocks while an example runs. */
function serveHttp(addresses: readonly string[], port: number): ChildProcess {
  const program = `for (const address of ${JSON.stringify(addresses)})
    http.createServer((_, response) => response.end()).listen(${port}, address)`
  return spawn(process.execPath, ['-e', program], { detached: true, stdio: 'ignore' })
}

function answer({ name }: Example, { dns }: ServerPorts): string {
  return runShell(`dig +short @127.0.0.1 -p ${dns} ${name}`).stdout.trim()
}
