import { freePort } from '../../support/free-port.ts'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DnsClient } from '../../support/dns-client.ts'
import { recipe } from '../../support/recipe.ts'
import { eventually, makeDirectory } from '../../support/server.ts'

/** A third-party resolver that runs in the foreground on loopback and queries only Cairn. */
export class ExternalResolver implements AsyncDisposable {
  readonly port: number
  readonly #child: ChildProcess
  readonly #folder: string

  private constructor(port: number, child: ChildProcess, folder: string) {
    this.port = port
    this.#child = child
    this.#folder = folder
  }

  /** Starts Unbound. `cairn` is the port of the Cairn server that the recipe points to. */
  static async unbound(
    name: 'unbound-stub' | 'unbound-forward',
    cairn: number,
  ): Promise<ExternalResolver> {
    return await ExternalResolver.#start((folder, port) => {
      const rootHints = writeRootHints(folder)
      const own = [
        'server:',
        `  interface: 127.0.0.1@${port}`,
        `  directory: "${folder}"`,
        `  root-hints: "${rootHints}"`,
        '  do-daemonize: no\n  use-syslog: no\n  username: ""\n  chroot: ""\n  pidfile: ""',
        '  num-threads: 1',
        // Names below an NXDOMAIN are not queried, so empty non-terminals must exist.
        '  qname-minimisation-strict: yes\n  harden-below-nxdomain: yes',
        '  private-address: 10.0.0.0/8',
        // Validates, so that the exception for our zone is needed.
        ...(name === 'unbound-stub' ? [`  trust-anchor: "${TRUST_ANCHOR}"`] : []),
        'remote-control:\n  control-enable: no\n',
      ]
      const file = join(folder, 'unbound.conf')
      writeFileSync(file, own.join('\n') + recipe(name, '127.0.0.1', cairn))
      return ['/usr/sbin/unbound', '-d', '-c', file]
    })
  }

  static async dnsmasq(cairn: number): Promise<ExternalResolver> {
    return await ExternalResolver.#start((folder, port) => {
      const own = [
        `port=${port}`,
        'listen-address=127.0.0.1\nbind-interfaces\nno-resolv\nno-hosts\nstop-dns-rebind',
        'keep-in-foreground\nuser=root\npid-file\n',
      ]
      const file = join(folder, 'dnsmasq.conf')
      writeFileSync(file, own.join('\n') + recipe('dnsmasq', '127.0.0.1', cairn))
      return ['/usr/sbin/dnsmasq', `--conf-file=${file}`, '--log-facility=-']
    })
  }

  static async bind(cairn: number): Promise<ExternalResolver> {
    return await ExternalResolver.#start((folder, port) => {
      const [, tag, algorithm, digestType, digest] = DS.exec(TRUST_ANCHOR) ?? []
      const own = [
        `options {\n  directory "${folder}";`,
        `  listen-on port ${port} { 127.0.0.1; };`,
        '  listen-on-v6 { none; };\n  pid-file none;\n  session-keyfile none;',
        '  recursion yes;\n  dnssec-validation yes;',
      ]
      const rest = [
        'controls { };',
        `zone "." { type hint; file "${writeRootHints(folder)}"; };`,
        `trust-anchors { . static-ds ${tag} ${algorithm} ${digestType} "${digest}"; };`,
      ]
      const settings = recipe('bind', '127.0.0.1', cairn).replace('options {', own.join('\n'))
      const file = join(folder, 'named.conf')
      writeFileSync(file, `${settings}${rest.join('\n')}\n`)
      return ['/usr/sbin/named', '-g', '-n', '1', '-c', file]
    })
  }

  static async knotResolver(cairn: number): Promise<ExternalResolver> {
    return await ExternalResolver.#start((folder, port) => {
      const own = [
        `net.listen('127.0.0.1', ${port})`,
        `modules = { 'hints > iterate', 'predict' }`,
        `cache.size = 10 * MB`,
        // The root is at a closed port of this machine.
        `hints.root({ ['ns.invalid.'] = '127.0.0.1' })\n`,
      ]
      const file = join(folder, 'kresd.conf')
      writeFileSync(file, own.join('\n') + recipe('knot-resolver', '127.0.0.1', cairn))
      return ['/usr/sbin/kresd', '-n', '-c', file, folder]
    })
  }

  static async powerDns(cairn: number): Promise<ExternalResolver> {
    return await ExternalResolver.#start((folder, port) => {
      const lua = join(folder, 'recursor.lua')
      writeFileSync(
        lua,
        `addDS(".", "${DS.exec(TRUST_ANCHOR)?.slice(1).join(' ')}")\naddNTA("nacos")\n`,
      )
      const own = [
        `local-address=127.0.0.1\nlocal-port=${port}\nsocket-dir=${folder}\ninclude-dir=${folder}`,
        `hint-file=${writeRootHints(folder)}\nlua-config-file=${lua}`,
        'security-poll-suffix=\ndaemon=no\n',
      ]
      writeFileSync(join(folder, 'recursor.conf'), own.join('\n'))
      writeFileSync(join(folder, 'nacos.conf'), recipe('pdns-recursor', '127.0.0.1', cairn))
      return ['/usr/sbin/pdns_recursor', `--config-dir=${folder}`]
    })
  }

  static async coredns(
    name: 'coredns' | 'corefile',
    program: string,
    cairn: number,
    ...otherMembers: readonly number[]
  ): Promise<ExternalResolver> {
    return await ExternalResolver.#start((folder, port) => {
      const file = join(folder, 'Corefile')
      const others = otherMembers.map((member) => ` 127.0.0.1:${member}`).join('')
      const settings = recipe(name, '127.0.0.1', cairn).replace('forward .', `forward .${others}`)
      const own = `nacos:${port} {\n    bind 127.0.0.1`
      writeFileSync(file, settings.replace(/^nacos(?::53)? \{/, own))
      return [program, '-conf', file]
    })
  }

  static async #start(
    prepare: (folder: string, port: number) => readonly string[],
  ): Promise<ExternalResolver> {
    const folder = makeDirectory()
    const port = await freePort()
    const [program = '', ...args] = prepare(folder, port)
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] })
    const box = new ExternalResolver(port, child, folder)
    let output = ''
    const onData = (chunk: Buffer): void => void (output += chunk.toString())
    child.stdout.on('data', onData)
    child.stderr.on('data', onData)
    const kill = (): void => void child.kill('SIGKILL')
    process.once('exit', kill)
    child.once('exit', () => process.off('exit', kill))
    try {
      using dns = new DnsClient(port)
      await eventually(async () => {
        const { answers = [] } = await dns.query('nacos', 'SOA', 200)
        if (answers.length === 0)
          throw new Error('the resolver responds, but not with the SOA of Cairn')
      })
    } catch (error) {
      await box[Symbol.asyncDispose]()
      throw new Error(`${program} does not respond: ${output}`, { cause: error })
    }
    return box
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      const gone = once(this.#child, 'exit')
      this.#child.kill('SIGKILL')
      await gone
    }
    rmSync(this.#folder, { recursive: true, force: true })
  }
}

/** The root trust anchor (IANA, 2017). With it, a resolver treats undelegated names as bogus. */
const TRUST_ANCHOR =
  '. DS 20326 8 2 E06D44B80B8F1D39A95C0B0D7C65D08458E880409BBC683457104237C7F8EC8D'
const DS = /DS (\d+) (\d+) (\d+) (\w+)/

/** Writes root hints that point to a closed local port, so that no query leaves the host. */
function writeRootHints(folder: string): string {
  const file = join(folder, 'root.hints')
  writeFileSync(file, '. 3600000 NS ns.invalid.\nns.invalid. 3600000 A 127.0.0.1\n')
  return file
}
