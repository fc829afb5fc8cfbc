import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import {
  axfr,
  hasProgram,
  KEY,
  KEY_NAME,
  KEY_SECRET,
  Secondary,
  type SecondaryOptions,
} from './knot.ts'

const NAMED = '/usr/sbin/named'
/** A date as the serial is above the Unix time, so the restore cannot guess a higher one. */
const ZONES = { 'same.test.': 2_099_010_100, 'ahead.test.': 2_099_010_100, 'plain.test.': 5 }
const isAbsent = !hasProgram(NAMED, '-v') || !hasProgram('knotd', '-V') || !hasProgram('kdig', '-V')

test.skipIf(isAbsent).concurrent.for(['running', 'down'])(
  'secondaries that are %s during a restore on a new host get its records (needs named and knotd)',
  async (state) => {
    const [primaryPort, knotPort, bindPort] = [await freePort(), await freePort(), await freePort()]
    const folder = makeDirectory()
    const backup = join(folder, 'backup')
    const zones = Object.keys(ZONES)
    const startSecondaries = (): AsyncDisposableStack => {
      const stack = new AsyncDisposableStack()
      stack.use(Secondary.knot({ folder, primaryPort, port: knotPort, zones }))
      stack.use(startBind({ folder, primaryPort, port: bindPort, zones }))
      return stack
    }
    const expectCopies = (): Promise<void> =>
      eventually(async () => {
        for (const zone of zones) {
          const records = await axfr(primaryPort, zone, '-y', KEY)
          expect(records.length).toBeGreaterThan(2)
          for (const port of [knotPort, bindPort]) expect(await axfr(port, zone)).toEqual(records)
        }
      })
    writeFileSync(join(folder, 'keys'), `${KEY_NAME} ${KEY_SECRET}\n`)
    const flags = [
      `--dns.port=${primaryPort}`,
      `--dns.tsig-keys-file=${join(folder, 'keys')}`,
      `--dns.secondaries=127.0.0.1:${knotPort} ${KEY_NAME},127.0.0.1:${bindPort} ${KEY_NAME}`,
    ]

    await using lost = await TestServer.start({ flags })
    for (const [zone, serial] of Object.entries(ZONES)) {
      const text = `$TTL 60\n@ SOA ns ops ${serial} 1h 1h 1w 60\n@ NS ns\nns A 10.0.0.1\n`
      writeFileSync(join(folder, zone), `$ORIGIN ${zone}\n${text}`)
    }
    await run(lost, ['record', 'import', ...zones.map((zone) => join(folder, zone)), '--yes'])
    await run(lost, ['backup', backup])
    for (const name of ['a.same.test', 'a.ahead.test', 'b.ahead.test', 'a.plain.test'])
      await run(lost, ['record', 'add', name, '10.0.0.2'])
    await using before = startSecondaries()
    await expectCopies()
    await lost.stop('SIGKILL')
    if (state === 'down') await before.disposeAsync()

    const newHost = makeDirectory()
    const restored = await runCairn(['restore', backup], { folder: newHost })
    expect(restored.code, restored.stderr).toBe(0)
    await using server = await TestServer.start({ flags }, newHost)
    if (state === 'down') {
      await eventually(async () => {
        expect(await run(server, ['zone', 'show', 'same.test'])).toContain('does not respond')
      })
    }
    await using _after = state === 'down' ? startSecondaries() : undefined
    await expectCopies()
    expect((await axfr(bindPort, 'ahead.test.')).join()).not.toContain('10.0.0.2')
  },
)

async function run({ folder, http }: TestServer, args: readonly string[]): Promise<string> {
  const env = { CAIRN_HTTP_PORT: String(http) }
  const { code, stdout, stderr } = await runCairn(args, { folder, env })
  expect(code, stderr).toBe(0)
  return stdout
}

function startBind({ folder, port, primaryPort, zones }: SecondaryOptions): AsyncDisposable {
  const home = join(folder, 'bind')
  mkdirSync(home, { recursive: true })
  const source = `type secondary; primaries { 127.0.0.1 port ${primaryPort} key ${KEY_NAME}; };`
  writeFileSync(
    join(home, 'conf'),
    `options {
      directory "${home}"; pid-file none; session-keyfile none;
      listen-on port ${port} { 127.0.0.1; }; listen-on-v6 { none; };
      allow-transfer { any; }; recursion no; notify no; dnssec-validation no;
    };
    controls { };
    key ${KEY_NAME} { algorithm hmac-sha256; secret "${KEY_SECRET}"; };
    ${zones.map((zone) => `zone "${zone}" { ${source} file "${zone}zone"; };`).join('\n')}`,
  )
  const child = spawn(NAMED, ['-g', '-n1', '-c', join(home, 'conf')], { stdio: 'ignore' })
  const exited = once(child, 'exit')
  return {
    async [Symbol.asyncDispose]() {
      child.kill('SIGTERM')
      await exited
    },
  }
}
