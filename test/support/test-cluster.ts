import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makeClusterCertificates } from './cluster-certificates.ts'
import { EtcdProcess } from './etcd-process.ts'
import { freeHttpPort } from './free-port.ts'
import { TestServer, type StartOptions } from './server.ts'

/** A cluster of real server processes on this host. */
export class Cluster implements AsyncDisposable {
  readonly servers: TestServer[] = []
  readonly #folder = mkdtempSync(join(tmpdir(), 'cairn-cluster-'))
  readonly #ports = new Map<string, number>()
  readonly etcd: EtcdProcess

  private constructor(etcd: EtcdProcess) {
    this.etcd = etcd
  }

  static async start(
    names: readonly string[],
    options: StartOptions & { readonly certificateDays?: number } = {},
  ): Promise<Cluster> {
    const cluster = new Cluster(await EtcdProcess.start())
    for (const name of ['a', 'b', 'c']) cluster.#ports.set(name, await freeHttpPort())
    makeClusterCertificates(cluster.#folder, ['a', 'b', 'c'], options.certificateDays)
    const starting = names.map((name) => {
      const flags = [...cluster.flagsOf(name), ...(options.flags ?? [])]
      return TestServer.start({ ...options, flags })
    })
    cluster.servers.push(...(await Promise.all(starting)))
    return cluster
  }

  portOf(name: string): number {
    return this.#ports.get(name) ?? 0
  }

  flagsOf(name: string): readonly string[] {
    const members = [...this.#ports].map(([member, port]) => `${member}=127.0.0.1:${port}`)
    return [
      `--server.name=${name}`,
      `--peer.port=${this.portOf(name)}`,
      `--cluster.members=${members.join(',')}`,
      `--cluster.etcd=${this.etcd.url}`,
      `--cluster.ca=${join(this.#folder, 'ca.crt')}`,
      `--cluster.cert=${join(this.#folder, `${name}.crt`)}`,
      `--cluster.key=${join(this.#folder, `${name}.key`)}`,
    ]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.servers) await server[Symbol.asyncDispose]()
    await this.etcd[Symbol.asyncDispose]()
    rmSync(this.#folder, { recursive: true, force: true })
  }
}
