import { rmSync } from 'node:fs'
import { makeClusterCertificates } from '../../support/cluster-certificates.ts'
import { EtcdProcess } from '../../support/etcd-process.ts'
import { freeHttpPort, freePort } from '../../support/free-port.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

/** A host of the cluster: an etcd and a server on their own loopback address. */
export class Host implements AsyncDisposable {
  readonly name: string
  readonly address: string
  readonly ports: Readonly<Record<'http' | 'dns' | 'peer', number>>
  readonly etcd: EtcdProcess
  flags: readonly string[] = []
  readonly #folder = makeDirectory()
  #server: TestServer | undefined

  private constructor(name: string, address: string, ports: Host['ports'], etcd: EtcdProcess) {
    this.name = name
    this.address = address
    this.ports = ports
    this.etcd = etcd
  }

  static async create(name: string, address: string): Promise<Host> {
    const ports = { http: await freeHttpPort(), dns: await freePort(), peer: await freePort() }
    const [client, peer] = [await freePort(), await freePort()]
    const place = { name, client: `http://${address}:${client}`, peer: `http://${address}:${peer}` }
    return new Host(name, address, ports, new EtcdProcess(place))
  }

  get url(): string {
    return `http://${this.address}:${this.ports.http}`
  }

  async startServer(): Promise<void> {
    const { http, dns, peer } = this.ports
    const own = [`--server.name=${this.name}`, `--server.listen=${this.address}`]
    const ports = [`--http.port=${http}`, `--dns.port=${dns}`, `--peer.port=${peer}`]
    const flags = [...own, ...ports, '--health.checks=true', '--dns.warm-up=15s', ...this.flags]
    this.#server = await TestServer.start({ flags }, this.#folder)
  }

  async restartServer(): Promise<void> {
    await this.#server?.stop()
    await this.startServer()
  }

  async switchOff(): Promise<void> {
    await Promise.all([this.#server?.stop('SIGKILL'), this.etcd.kill()])
  }

  async switchOn(): Promise<void> {
    this.etcd.start()
    await this.startServer()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server?.[Symbol.asyncDispose]()
    await this.etcd[Symbol.asyncDispose]()
  }
}

/** Three hosts with authentication. Commands and requests go to the first, as an administrator. */
export class AuthenticatedCluster {
  readonly hosts: readonly [Host, Host, Host]
  #key = ''

  private constructor(hosts: readonly [Host, Host, Host]) {
    this.hosts = hosts
  }

  static async start(stack: AsyncDisposableStack): Promise<AuthenticatedCluster> {
    const hosts = [
      stack.use(await Host.create('ns1', '127.0.0.11')),
      stack.use(await Host.create('ns2', '127.0.0.12')),
      stack.use(await Host.create('ns3', '127.0.0.13')),
    ] as const
    const keys = stack.adopt(makeDirectory(), (path) => rmSync(path, { recursive: true }))
    const names = hosts.map(({ name }) => name)
    makeClusterCertificates(keys, names)
    const members = hosts.map(({ name, address, ports }) => `${name}=${address}:${ports.peer}`)
    for (const host of hosts) {
      host.etcd.start(hosts.map(({ etcd }) => etcd.place))
      host.flags = [
        `--cluster.members=${members.join()}`,
        `--cluster.etcd=${hosts.map(({ etcd }) => etcd.url).join()}`,
        `--cluster.ca=${keys}/ca.crt`,
        `--cluster.cert=${keys}/${host.name}.crt`,
        `--cluster.key=${keys}/${host.name}.key`,
      ]
    }
    await Promise.all(hosts.map((host) => host.startServer()))
    const cluster = new AuthenticatedCluster(hosts)
    await cluster.waitUntilHealthy()
    await cluster.run('user', 'add', 'root', '--admin', '--without-password')
    cluster.#key = (await cluster.run('user', 'key', 'root')).trim()
    await cluster.run('auth', 'enable', '--yes')
    return cluster
  }

  /** Runs a `cairn` command and returns its output. Throws if the command fails. */
  async run(...args: readonly string[]): Promise<string> {
    const env = { CAIRN_KEY: this.#key, CAIRN_SERVER: this.hosts[0].url }
    const { code, stdout, stderr } = await runCairn(args, { env })
    // A server that a busy host has stalled asks for a retry.
    if (stderr.includes('send it again')) return await this.run(...args)
    if (code !== 0) throw new Error(`cairn ${args.join(' ')}: ${stdout}${stderr}`)
    return stdout
  }

  async call(method: string, path: string, params: Record<string, string> = {}): Promise<string> {
    const url = `${this.hosts[0].url}${path}?${new URLSearchParams(params).toString()}`
    const headers = this.#key === '' ? {} : { authorization: `Bearer ${this.#key}` }
    const response = await fetch(url, { method, headers })
    const text = await response.text()
    if (text.includes('send it again')) return await this.call(method, path, params)
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`)
    return text
  }

  async waitUntilHealthy(): Promise<void> {
    await eventually(async () => {
      const text = await this.call('GET', '/cairn/v1/cluster')
      if (!text.includes('"status":"healthy"')) throw new Error(text)
    })
  }
}
