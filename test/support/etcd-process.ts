import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { eventually } from './eventually.ts'
import { freePort } from './free-port.ts'
import { makeMemoryDirectory } from './own-run.ts'

export const hasEtcd: boolean = spawnSync('etcd', ['--version']).error === undefined
export const NO_ETCD = '(skipped without etcd: apt-get install etcd-server)'

export interface EtcdAddress {
  readonly name: string
  readonly client: string
  readonly peer: string
}

/**
 * A real etcd process that can be killed, paused and restarted. Its data directory is in memory.
 */
export class EtcdProcess implements AsyncDisposable {
  readonly place: EtcdAddress
  readonly folder: string
  readonly #flags: readonly string[]
  #child: ChildProcess | undefined

  constructor(place: EtcdAddress, flags: readonly string[] = []) {
    this.place = place
    this.#flags = flags
    this.folder = makeMemoryDirectory()
  }

  /** Starts a single-member etcd and waits until it is ready. */
  static async start(flags: readonly string[] = []): Promise<EtcdProcess> {
    const [etcd] = await startEtcds(['a'], flags)
    if (etcd === undefined) throw new Error('no etcd')
    await etcd.waitUntilReady()
    return etcd
  }

  get url(): string {
    return this.place.client
  }

  get pid(): number | undefined {
    return this.#child?.pid
  }

  /** Starts the process. `cluster` lists all members and matters only on the first start. */
  start(cluster: readonly EtcdAddress[] = [this.place]): void {
    const { name, client, peer } = this.place
    const args = [
      `--name=${name}`,
      `--data-dir=${this.folder}/data`,
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=${cluster.map((member) => `${member.name}=${member.peer}`).join(',')}`,
      '--log-level=error',
      ...this.#flags,
    ]
    this.#child = spawn('etcd', args, { stdio: 'ignore', env: { ...process.env, GOMAXPROCS: '2' } })
  }

  /** Waits up to 30 s until etcd has a leader. */
  async waitUntilReady(): Promise<void> {
    const args = [`--endpoints=${this.url}`, '--command-timeout=30s', 'get', 'a']
    const asking = spawn('etcdctl', args, {
      stdio: 'ignore',
      env: { ...process.env, ETCDCTL_API: '3' },
    })
    const [code] = await once(asking, 'exit')
    if (code !== 0) throw new Error(`etcd at ${this.url} does not respond`)
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal)
  }

  /**
   * Pauses etcd until the result is disposed of. SIGSTOP reaches one thread, and the others keep
   * serving until the kernel runs that one, so this waits until all have stopped.
   */
  async pause(): Promise<Disposable> {
    this.signal('SIGSTOP')
    const threads = `/proc/${this.pid}/task`
    const isStopped = (thread: string): boolean =>
      /^State:\s+T/m.test(readFileSync(`${threads}/${thread}/status`, 'utf8'))
    await eventually(() => {
      if (!readdirSync(threads).every(isStopped)) throw new Error(`etcd at ${this.url} still runs`)
    })
    return { [Symbol.dispose]: () => this.signal('SIGCONT') }
  }

  async kill(): Promise<void> {
    await this.#end('SIGKILL')
  }

  /** Stops etcd gracefully, so that it flushes its state. */
  async stop(): Promise<void> {
    await this.#end('SIGTERM')
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    const child = this.#child
    this.#child = undefined
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
    const ended = once(child, 'exit')
    child.kill(signal)
    await ended
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
    rmSync(this.folder, { recursive: true, force: true })
  }
}

/** Starts a cluster with one member per name. Electing a leader may take a second. */
export async function startEtcds(
  names: readonly string[],
  flags: readonly string[] = [],
): Promise<readonly EtcdProcess[]> {
  const places: EtcdAddress[] = []
  for (const name of names) {
    const client = await freePort()
    const peer = await freePort()
    places.push({ name, client: `http://127.0.0.1:${client}`, peer: `http://127.0.0.1:${peer}` })
  }
  const etcds = places.map((place) => new EtcdProcess(place, flags))
  for (const etcd of etcds) etcd.start(places)
  return etcds
}
