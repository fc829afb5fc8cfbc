import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../free-port.ts'
import { hasServer } from '../recipe.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../server.ts'
import { PrimaryClient } from './primary.ts'
import { APEX, ZONE_FILE } from './zone.ts'

export const HAS_NAMED: boolean = hasServer('named', '-v')
const KEY_NAME = 'updater.'
/** The comparison transfers the zone after every update. */
const FLAGS = ['--dns.transfers-per-second=10000']

/** Starts BIND with the initial zone. It runs until `stack` is disposed. */
export async function startBind(stack: AsyncDisposableStack): Promise<PrimaryClient> {
  const folder = stack.adopt(makeDirectory(), (path) => rmSync(path, { recursive: true }))
  const port = await freePort()
  const secret = Buffer.alloc(32, 7).toString('base64')
  writeFileSync(join(folder, 'zone'), ZONE_FILE)
  // Cairn has no counterpart of BIND's optional checks of host names and mail exchangers.
  writeFileSync(
    join(folder, 'named.conf'),
    `options {
      directory "${folder}"; pid-file none; session-keyfile none;
      listen-on port ${port} { 127.0.0.1; }; listen-on-v6 { none; };
      recursion no; notify no; dnssec-validation no;
      check-names primary ignore; check-integrity no;
    };
    controls { };
    key "${KEY_NAME}" { algorithm hmac-sha256; secret "${secret}"; };
    zone "${APEX}" {
      type primary; file "zone";
      allow-update { key "${KEY_NAME}"; }; allow-transfer { key "${KEY_NAME}"; };
    };`,
  )
  const child = spawn('/usr/sbin/named', ['-g', '-n', '1', '-c', join(folder, 'named.conf')], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const exited = once(child, 'exit')
  stack.defer(async () => {
    child.kill('SIGKILL')
    await exited
  })
  let log = ''
  child.stderr.on('data', (chunk: Buffer) => (log = (log + chunk.toString()).slice(-4_000)))
  await eventually(() => assert(/ running\n/.test(log) || child.exitCode !== null, log))
  assert.equal(child.exitCode, null, log)
  return stack.use(new PrimaryClient(port, { name: KEY_NAME, secret }))
}

/** Starts Cairn with the initial zone. It runs until `stack` is disposed. */
export async function startCairn(stack: AsyncDisposableStack): Promise<PrimaryClient> {
  const { folder, url, dns } = stack.use(await TestServer.start({ flags: FLAGS }))
  const run = async (...words: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await runCairn([...words, `--server=${url}`], { folder })
    assert.equal(code, 0, stderr)
    return stdout
  }
  writeFileSync(join(folder, 'initial.zone'), ZONE_FILE)
  await run('record', 'import', 'initial.zone')
  const keyFile = await run('zone', 'key', 'add', APEX, KEY_NAME, '--transfer', '--wait')
  const [, secret = ''] = /secret "(.*)"/.exec(keyFile) ?? []
  return stack.use(new PrimaryClient(dns, { name: KEY_NAME, secret }))
}
