import { formCluster, loopbackMembers, type Member } from '../../support/members.ts'
import { eventually, runCairn, type CairnRunResult } from '../../support/server.ts'

/** Servers with authentication. An administrator sends commands and requests to the first. */
export class AuthenticatedCluster {
  readonly members: readonly Member[]
  #key = ''

  private constructor(members: readonly Member[]) {
    this.members = members
  }

  static async start(
    members: readonly Member[] = loopbackMembers(['ns1', 'ns2', 'ns3']),
  ): Promise<AuthenticatedCluster> {
    const cluster = new AuthenticatedCluster(members)
    await formCluster(cluster.members)
    await cluster.run('user', 'add', 'root', '--admin', '--without-password')
    cluster.#key = (await cluster.run('key', 'add', 'root')).trim()
    await cluster.run('auth', 'enable', '--yes')
    return cluster
  }

  /** Runs a `cairn` command and returns its output. Throws if the command fails. */
  async run(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.tryRun(...args)
    if (code !== 0) throw new Error(`cairn ${args.join(' ')}: ${stdout}${stderr}`)
    return stdout
  }

  tryRun(...args: readonly string[]): Promise<CairnRunResult> {
    return runCairn(args, {
      env: { CAIRN_KEY: this.#key, CAIRN_SERVER: this.members[0]?.url ?? '' },
    })
  }

  async call(method: string, path: string, params: Record<string, string> = {}): Promise<string> {
    const url = `${this.members[0]?.url}${path}?${new URLSearchParams(params).toString()}`
    const headers = this.#key === '' ? {} : { authorization: `Bearer ${this.#key}` }
    const response = await fetch(url, { method, headers })
    const text = await response.text()
    // A server that a busy host has stalled asks for a retry.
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
