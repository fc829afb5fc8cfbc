import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { eventually, makeDirectory, TestServer } from '../../support/server.ts'

/**
 * The server and its clients run in two network namespaces joined by a veth pair. Tests can take
 * the link down or kill the client processes.
 */
const SERVER = '10.98.0.1'
const CLIENTS = '10.98.0.2'
const CAN_BE_APART =
  process.getuid?.() === 0 &&
  spawnSync('unshare', [
    '-n',
    'sh',
    '-ec',
    'ip link add near type veth peer name far; nsenter -V; curl -V',
  ]).status === 0
if (!CAN_BE_APART) console.warn('no root, unshare, nsenter or ip: no server that is cut off')

/** The shortest timeouts allowed: unhealthy after 2 s, removed after 4 s. */
const TIMES = {
  'preserved.heart.beat.interval': '1000',
  'preserved.heart.beat.timeout': '2000',
  'preserved.ip.delete.timeout': '4000',
}
const QUERY = `port=8080&metadata=${encodeURIComponent(JSON.stringify(TIMES))}`

/** A script that repeatedly registers three instances of `orders` with unused addresses. */
const BEATS = `
  let left = 9
  const beat = async (n) => {
    const url = 'http://${SERVER}:' + process.argv[1] + '/nacos/v1/ns/instance'
    const query = '?serviceName=orders&ip=192.0.2.' + n + '&${QUERY}'
    await fetch(url + query, { method: 'POST', signal: AbortSignal.timeout(900) })
    if (--left === 0) console.log('beating')
  }
  setInterval(() => { for (const n of [1, 2, 3]) beat(n).catch(() => {}) }, 500)
`

class Cable implements AsyncDisposable {
  readonly server: TestServer
  readonly #machine: ChildProcess
  readonly #started: ChildProcess[] = []

  private constructor(server: TestServer, machine: ChildProcess) {
    this.server = server
    this.#machine = machine
  }

  static async start(): Promise<Cable> {
    const machine = spawn('unshare', ['-n', 'sh', '-c', 'echo up; exec sleep infinity'])
    await once(machine.stdout, 'data')
    const folder = makeDirectory()
    mkdirSync(join(folder, 'zones'))
    const script = `
      ip link set lo up && ip link add cable type veth peer name cable netns ${machine.pid}
      ip addr add ${SERVER}/24 dev cable && ip link set cable up
      nsenter -t ${machine.pid} -n ip addr add ${CLIENTS}/24 dev cable
      nsenter -t ${machine.pid} -n ip link set cable up
      exec "$@"`
    const wrapper = ['unshare', '-n', 'sh', '-ec', script, 'sh']
    const flags = ['--server.listen=0.0.0.0', '--health.checks=true']
    return new Cable(await TestServer.start({ wrapper, flags }, folder), machine)
  }

  async startClients(): Promise<ChildProcess> {
    const apart = ['-t', `${this.#machine.pid}`, '-n', process.execPath, '-e', BEATS]
    const clients = spawn('nsenter', [...apart, `${this.server.http}`])
    this.#started.push(clients)
    await once(clients.stdout, 'data')
    return clients
  }

  /** Runs a command in the server's namespace. */
  run(...command: readonly string[]): string {
    const apart = ['-t', `${this.server.pid}`, '-n', ...command]
    return spawnSync('nsenter', apart, { encoding: 'utf8' }).stdout
  }

  /** The healthy and total instance counts, which the instance list would hide. */
  get healthSummary(): string {
    const path = '/cairn/v1/dns/explain?name=orders.nacos&type=A&limit=0'
    const { decided } = JSON.parse(this.run('curl', '-s', `${this.server.url}${path}`)) as {
      readonly decided?: { readonly healthy: number; readonly total: number }
    }
    return `${decided?.healthy ?? 0} of ${decided?.total ?? 0}`
  }

  async becomes(what: string): Promise<void> {
    await eventually(() => expect(this.healthSummary).toBe(what))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.server[Symbol.asyncDispose]()
    for (const child of [...this.#started, this.#machine]) child.kill('SIGKILL')
  }
}

test.skipIf(!CAN_BE_APART)(
  'instances of killed clients are removed, but a link failure removes none',
  async () => {
    await using fixture = await Cable.start()
    const clients = await fixture.startClients()
    await fixture.becomes('3 of 3')
    clients.kill('SIGKILL')
    await fixture.becomes('0 of 0')
    expect(fixture.server.log.map(({ event }) => event)).not.toContain('clients_cut_off')

    await fixture.startClients()
    await fixture.becomes('3 of 3')
    fixture.run('ip', 'link', 'set', 'cable', 'down')
    await fixture.becomes('0 of 3')
    await fixture.server.logged('clients_cut_off')
    // An instance on the server's own host that stops heartbeats later still expires.
    const url = `${fixture.server.url}/nacos/v1/ns/instance?serviceName=late&ip=192.0.2.9&${QUERY}`
    for (let i = 0; i < 2; i++) expect(fixture.run('curl', '-s', '-X', 'POST', url)).toBe('ok')
    await eventually(() => {
      const gone = fixture.server.log.filter(({ event }) => event === 'instance_expired')
      expect(gone.at(-1)).toMatchObject({ ip: '192.0.2.9' })
    })
    expect(fixture.healthSummary).toBe('0 of 3')
    fixture.run('ip', 'link', 'set', 'cable', 'up')
    await fixture.becomes('3 of 3')
  },
)
