// Runs the commands of `cairn-register@` as systemd would, with the timeouts of the unit's file.
// The trial `register-unit` has real systemd, but no direct callers.
import assert from 'node:assert/strict'
import { chmodSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runCairn } from '../../support/server.ts'
import { CAIRN_URL, type Host, type Site } from './site.ts'

const UNIT = new URL('../../../systemd/cairn-register@.service', import.meta.url)
const APPLICATION = 'orders'
/** Answers the unit's two questions as systemd does while it restarts the application. */
const SYSTEMCTL = `#!/bin/sh
case $1 in
  show) echo active ;;
  list-jobs) echo '1 ${APPLICATION}.service restart waiting' ;;
esac
`

export class RegisterUnit {
  readonly #site: Site
  readonly #host: Host
  /** Stands for /etc/cairn/services and the unit's runtime directory, and has `systemctl`. */
  readonly #folder: string

  constructor(site: Site, host: Host, serviceFile: string) {
    this.#site = site
    this.#host = host
    this.#folder = site.saveFile(host.address, `${APPLICATION}.toml`, serviceFile)
    site.saveFile(host.address, 'systemctl', SYSTEMCTL)
    chmodSync(join(this.#folder, 'systemctl'), 0o755)
  }

  /** Returns what the unit has logged. */
  start(): Promise<string> {
    return this.#run(readKey('ExecStart'), readKey('TimeoutStartSec'), {})
  }

  /** Returns what the unit has logged. Once it returns, systemd would stop the application. */
  stop(): Promise<string> {
    const env = { SERVICE_RESULT: 'success' }
    return this.#run(readKey('ExecStopPost'), readKey('TimeoutStopSec'), env)
  }

  async #run(line: string, timeout: string, env: Record<string, string>): Promise<string> {
    const args = line.replaceAll('%i', APPLICATION).replace('/etc/cairn/services/', '').split(' ')
    const { code, stdout, stderr } = await runCairn(args.slice(1), {
      command: this.#site.command,
      folder: this.#folder,
      wrapper: [...this.#host.enter, 'timeout', timeout.replace(/min$/, 'm')],
      env: {
        PATH: `${this.#folder}:${process.env['PATH']}`,
        CAIRN_SERVER: CAIRN_URL,
        RUNTIME_DIRECTORY: this.#folder,
        ...env,
      },
    })
    assert.equal(code, 0, `${line}\n${stdout}${stderr}`)
    return `${this.#host.address}: ${stdout}${stderr}`
  }
}

function readKey(key: string): string {
  const [, value] = new RegExp(`^${key}=(.*)`, 'm').exec(readFileSync(UNIT, 'utf8')) ?? []
  assert.ok(value !== undefined, `the unit has no ${key}`)
  return value
}
