import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../eventually.ts'
import { formCluster, loopbackMembers, type Member } from '../members.ts'

/**
 * A standalone Cairn, or a cluster of three members with one etcd each. The servers listen on port
 * 53 and are the name servers in the lab's /etc/resolv.conf.
 */
export class NameServers {
  readonly #members: readonly Member[]

  private constructor(members: readonly Member[]) {
    this.#members = members
  }

  static async start(isCluster: boolean, resolvConf: string): Promise<NameServers> {
    const members = loopbackMembers(isCluster ? ['a', 'b', 'c'] : ['a'])
    writeFileSync(resolvConf, members.map(({ address }) => `nameserver ${address}\n`).join(''))
    await formCluster(members)
    return new NameServers(members)
  }

  /** Sends a request to a running member, with retries, and returns the response body. */
  request(method: string, path: string, fields: Readonly<Record<string, string>>): Promise<string> {
    const query = new URLSearchParams(fields).toString()
    return eventually(() => send(this.#running[0], `${path}?${query}`, method))
  }

  /**
   * Waits until all running members agree which of them owns a service, and returns its name.
   * They disagree for a moment after a member has returned.
   */
  waitForOwner(serviceName: string): Promise<string> {
    const path = `/nacos/v1/ns/operator/distro/server?serviceName=${serviceName}`
    return eventually(async () => {
      const bodies = await Promise.all(this.#running.map((member) => send(member, path)))
      const owners = new Set(
        bodies.map((body) => this.#members.find(({ address }) => body.includes(address))?.name),
      )
      const [owner] = owners
      if (owner === undefined || owners.size > 1) throw new Error(`owners: ${[...owners].join()}`)
      return owner
    })
  }

  /** Kills the member that owns a service, together with its etcd, as a host failure does. */
  async killOwner(serviceName: string): Promise<void> {
    const owner = await this.waitForOwner(serviceName)
    const member = this.#running.find(({ name }) => name === owner)
    if (member === undefined) throw new Error(`the owner ${owner} is not running`)
    await member.stop()
  }

  /** Kills all Cairn processes, and starts them again with their data. */
  async restart(): Promise<void> {
    await Promise.all(this.#running.map((member) => member.stop(['server'])))
    await this.startStopped()
  }

  /** Starts the members that are not running, and waits until all members are ready. */
  async startStopped(): Promise<void> {
    for (const member of this.#members) member.start()
    for (const member of this.#members) await eventually(() => send(member, '/readyz'))
  }

  /** Waits until every running member knows the roles and reports `host` with `role`. */
  async waitForRole(serviceName: string, host: string, role: string | undefined): Promise<void> {
    await this.#waitForAll(`/cairn/v1/service/checks?serviceName=${serviceName}`, (text) => {
      const { rolesKnown, instances } = JSON.parse(text) as {
        rolesKnown: boolean
        instances: { ip: string; role?: string | null }[]
      }
      return rolesKnown && (instances.find(({ ip }) => ip === host)?.role ?? undefined) === role
    })
  }

  /** Waits until every running member meets the condition of the alert CairnSupersededPrimary. */
  async waitForSupersededAlert(): Promise<void> {
    const series = /^cairn_role_conflicts\{.*kind="superseded".*\} [1-9]/m
    await this.#waitForAll('/metrics', (text) => series.test(text))
  }

  get #running(): readonly Member[] {
    return this.#members.filter((member) => member.pidOf('server') !== undefined)
  }

  async #waitForAll(path: string, isExpected: (body: string) => boolean): Promise<void> {
    await eventually(async () => {
      for (const member of this.#running) {
        const body = await send(member, path)
        if (isExpected(body)) continue
        await sleep(100)
        throw new Error(`unexpected response of ${member.name} to ${path}: ${body.slice(0, 4_000)}`)
      }
    })
  }
}

async function send(member: Member | undefined, path: string, method = 'GET'): Promise<string> {
  const response = await fetch(`${member?.url}${path}`, { method })
  const body = await response.text()
  if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${body}`)
  return body
}
