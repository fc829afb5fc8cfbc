import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { UNSHARE } from './network.ts'
import { UNPACKED } from './recipe.ts'
import { eventually, makeDirectory, TestServer } from './server.ts'

/** Cairn's address in a simulated machine. ADDRESS_2 is a second address of that machine. */
export const ADDRESS = '10.0.0.53'
export const ADDRESS_2 = '10.0.0.54'

// systemd-resolved sends no queries while loopback is the only link. Writes to /etc stay in memory.
// Packages unpacked for tests are overlaid on /usr as if installed, except for their user accounts.
const SET_UP = `
  ip link set lo up && ip link add cairn0 type veth peer name cairn1
  ip link set cairn0 up && ip link set cairn1 up
  ip addr add ${ADDRESS}/32 dev cairn0 && ip addr add ${ADDRESS_2}/32 dev cairn0
  mount -t tmpfs tmpfs /run
  mkdir -p /run/systemd /run/dbus /run/etc /run/etc-work
  usr=/usr etc=/etc
  if [ -d '${UNPACKED}' ]; then usr='${UNPACKED}/usr':/usr etc='${UNPACKED}/etc':/etc; fi
  [ $usr = /usr ] || mount -t overlay overlay -o "lowerdir=$usr" /usr
  mount -t overlay overlay -o "lowerdir=$etc,upperdir=/run/etc,workdir=/run/etc-work" /etc
  rm -rf /etc/resolv.conf /etc/cairn && echo 'hosts: files dns' >/etc/nsswitch.conf
  for user in messagebus systemd-resolve; do
    id=$((\${id:-990} + 1))
    grep -q "^$user:" /etc/group || echo "$user:x:$id:" >>/etc/group
    grep -q "^$user:" /etc/passwd || echo "$user:x:$id:$id::/:/usr/sbin/nologin" >>/etc/passwd
  done
  for i in getent curl dig nsenter; do command -v $i >/dev/null; done
`

export const CAN_CREATE_MACHINE: boolean =
  process.getuid?.() === 0 &&
  spawnSync('unshare', [...UNSHARE.slice(1), 'sh', '-ec', SET_UP]).status === 0

/** A simulated host that runs Cairn in namespaces with their own files, addresses and port 53. */
export class Machine implements AsyncDisposable {
  readonly server: TestServer

  private constructor(server: TestServer) {
    this.server = server
  }

  static async start(...flags: readonly string[]): Promise<Machine> {
    const folder = makeDirectory()
    mkdirSync(join(folder, 'zones'))
    const wrapper = [...UNSHARE, 'sh', '-ec', `${SET_UP} exec "$@"`, 'sh']
    const given = [`--server.listen=127.0.0.1,${ADDRESS}`, '--dns.negative-ttl=1s', ...flags]
    return new Machine(await TestServer.start({ wrapper, flags: given }, folder))
  }

  /** Runs a command in the machine to completion and returns its stdout. */
  inside(...command: readonly string[]): string {
    return spawnSync('nsenter', [...this.#enter, ...command], { encoding: 'utf8' }).stdout
  }

  /** Runs a command in the machine and asserts that it succeeds. */
  succeeds(...command: readonly string[]): string {
    const ended = spawnSync('nsenter', [...this.#enter, ...command], { encoding: 'utf8' })
    expect(ended.status, `${command.join(' ')}: ${ended.stderr}`).toBe(0)
    return ended.stdout
  }

  /** Starts a long-running command in the machine. */
  run(...command: readonly string[]): MachineProcess {
    return new MachineProcess(spawn('nsenter', [...this.#enter, ...command]))
  }

  write(path: string, text: string): void {
    const script = 'mkdir -p "$(dirname "$1")" && printf %s "$2" >"$1"'
    this.succeeds('sh', '-c', script, 'sh', path, text)
  }

  /** Writes a recipe to the path named in its first line. */
  writeRecipe(text: string): void {
    const [, path] = /^# (\/\S+)\n/.exec(text) ?? []
    if (path === undefined) throw new Error(`no path in the first line of ${text}`)
    this.write(path, text)
  }

  call(method: string, query: string): void {
    const url = `${this.server.url}/nacos/v1/ns/instance?${query}&ephemeral=false`
    expect(this.inside('curl', '-s', '-X', method, url)).toBe('ok')
  }

  /** Resolves a name through glibc. `where` is an optional wrapper command. */
  addresses(name: string, where: readonly string[] = []): readonly string[] {
    const lines = this.inside(...where, 'getent', 'ahostsv4', name).split('\n')
    return [...new Set(lines.flatMap((line) => line.split(/\s+/).slice(0, 1)).filter(Boolean))]
  }

  async followsChanges(where: readonly string[] = []): Promise<void> {
    expect(this.addresses('orders.nacos', where)).toEqual([])
    this.call('POST', 'serviceName=orders&ip=10.20.0.1&port=80')
    await eventually(() => {
      expect(this.addresses('orders.nacos', where)).toEqual(['10.20.0.1'])
    })
    this.call('POST', 'serviceName=orders&ip=10.20.0.2&port=80')
    this.call('DELETE', 'serviceName=orders&ip=10.20.0.1&port=80')
    await eventually(() => {
      expect(this.addresses('orders.nacos', where)).toEqual(['10.20.0.2'])
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.server[Symbol.asyncDispose]()
  }

  get #enter(): readonly string[] {
    const { pid } = this.server
    const [inner = ''] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ')
    return ['-t', inner, '-n', '-m', '-p', '--']
  }
}

/** A third-party process in a machine. Its children may live as long as the machine. */
export class MachineProcess implements AsyncDisposable {
  /** Combined stdout and stderr. */
  output = ''
  readonly #child: ChildProcess
  readonly ended: Promise<unknown>

  constructor(child: ChildProcess) {
    this.#child = child
    this.ended = once(child, 'exit')
    const onData = (chunk: Buffer): void => void (this.output += chunk.toString())
    child.stdout?.on('data', onData)
    child.stderr?.on('data', onData)
    process.once('exit', this.#kill)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#kill()
    await this.ended
    process.off('exit', this.#kill)
  }

  readonly #kill = (): void => void this.#child.kill('SIGKILL')
}
