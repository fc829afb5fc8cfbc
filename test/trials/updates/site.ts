import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { sh } from '../../support/network.ts'
import { NODE_FLAGS } from '../../support/node-flags.ts'
import { eventually, HANG_MS, MAIN, ownEnvironment, TestServer } from '../../support/server.ts'
import { readRecipe } from '../cluster/page-blocks.ts'

/** Cairn's address in the guide. */
export const ADDRESS = '10.0.0.53'
const WAIT_MS = 30_000

export interface UpdateClient {
  readonly name: string
  /** Downloads the program, before the trial leaves the host's network. */
  readonly fetch?: () => void
  /** Follows the client's recipe, and returns the program's version. */
  readonly run: (site: UpdateSite) => Promise<string> | string
}

/** A host with the guide's address, whose only name server is Cairn. It reaches no other host. */
export class UpdateSite {
  readonly server: TestServer
  readonly #env: NodeJS.ProcessEnv

  private constructor(server: TestServer) {
    this.server = server
    const own = Object.entries(ownEnvironment()).filter(([name]) => !/_proxy$/i.test(name))
    const PATH = `${server.folder}/bin:/usr/sbin:/usr/bin`
    const home = { HOME: server.folder, CAIRN_CONFIG: '/dev/null', LC_ALL: 'C.UTF-8' }
    this.#env = { ...Object.fromEntries(own), ...home, PATH }
  }

  /** Call `enterNamespaces` first. */
  static async start(): Promise<UpdateSite> {
    sh(`ip address add ${ADDRESS}/32 dev lo; mount -t tmpfs tmpfs /run
      echo nameserver ${ADDRESS} >/run/updates.conf
      mount --bind /run/updates.conf /etc/resolv.conf`)
    const flags = ['--http.port=8848', '--dns.port=53', `--server.listen=127.0.0.1,${ADDRESS}`]
    const site = new UpdateSite(await TestServer.start({ flags }))
    const program = [process.execPath, ...NODE_FLAGS, MAIN].map((word) => `'${word}'`)
    site.write('bin/cairn', `#!/bin/sh\nexec ${program.join(' ')} "$@"\n`)
    site.run('chmod +x bin/cairn; cairn auth enable')
    site.follow('zone')
    return site
  }

  /** Returns a block of the guide, with the secret from the file of the key `keyName`. */
  recipe(name: string, keyName?: string): string {
    const block = readRecipe('docs/dns/updates.md', name)
    if (keyName === undefined) return block
    const [, secret] = /secret "(.*)"/.exec(this.read(`${keyName}.key`)) ?? []
    assert(secret !== undefined)
    return block.replace('SECRET', secret)
  }

  /** Runs a shell block of the guide. */
  follow(name: string): string {
    return this.run(this.recipe(name))
  }

  /** Runs a script that must succeed, and returns both of its outputs. */
  run(script: string): string {
    const { status, stdout } = spawnSync('sh', ['-ec', `exec 2>&1\n${script}`], {
      cwd: this.server.folder,
      env: this.#env,
      encoding: 'utf8',
      timeout: HANG_MS,
    })
    assert.equal(status, 0, `${script}\n${stdout}`)
    return stdout.trim()
  }

  /** Starts a daemon, which ends with the trial, and waits until `ready` is in `NAME.log`. */
  async startDaemon(name: string, script: string, ready: RegExp): Promise<void> {
    const cwd = this.server.folder
    const log = openSync(join(cwd, `${name}.log`), 'w')
    spawn('sh', ['-ec', script], { cwd, env: this.#env, stdio: ['ignore', log, log] })
    await this.waitForLog(name, ready)
  }

  async waitForLog(name: string, pattern: RegExp): Promise<void> {
    await eventually(() => assert.match(this.read(`${name}.log`), pattern), WAIT_MS)
  }

  /** Returns the sorted values that Cairn answers to the arguments of `dig`. */
  lookUp(question: string): readonly string[] {
    return this.run(`dig +short @${ADDRESS} ${question}`).split('\n').filter(Boolean).toSorted()
  }

  read(path: string): string {
    return readFileSync(join(this.server.folder, path), 'utf8')
  }

  write(path: string, text: string): void {
    const file = join(this.server.folder, path)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, text, { mode: 0o600 })
  }
}
