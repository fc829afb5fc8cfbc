/** Does what the operator and the applications of a drawn release do, apart from judging it. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { forEachConcurrent } from '../../../src/app/remote/for-each-concurrent.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually } from '../../support/server.ts'
import type { Site } from '../risks/site.ts'
import type { Backends, Behaviour } from './backends.ts'
import { hostsOf, type Backend, type Release, type Version } from './draw-release.ts'
import { formatFile, listCompanions, metadataOf, serviceOf } from './service-file.ts'

const HISTORY_TIMEOUT_SECONDS = 60
const RECONNECT_MS = 10_000
/**
 * An instance that slips must still pass three trials in a row. The scheduled checks get every
 * other turn, and a failed trial hurries one more, so a period of 7 could leave it only two.
 */
const SLIP_PERIOD = 11

export class Deployment {
  readonly #site: Site
  readonly #release: Release
  readonly #backends: Backends
  readonly #flags: readonly string[]
  readonly #owner: string
  #files = 0

  constructor(site: Site, release: Release, backends: Backends, flags: readonly string[]) {
    this.#site = site
    this.#release = release
    this.#backends = backends
    this.#flags = flags
    this.#owner = `pipeline${release.seed}`
  }

  /** True if the incoming instances will work, but only after `startLateInstances`. */
  get hasLateInstances(): boolean {
    return ['start slowly', 'register late'].includes(this.#release.fate)
  }

  /** Writes the file of a version, and returns the command that applies it. */
  toCommand(version: Version, timeoutSeconds: number): readonly string[] {
    const path = join(this.#site.folder, `shop${this.#release.seed}-${this.#files++}.toml`)
    writeFileSync(path, formatFile(this.#release, version, this.#backends.port))
    return ['apply', path, `--owner=${this.#owner}`, `--timeout=${timeoutSeconds}`, ...this.#flags]
  }

  /** Deploys the earlier versions, and waits until Cairn knows that their servers work. */
  async deployHistory(): Promise<void> {
    const { history, before, change } = this.#release
    const dead = before.backends.filter(({ kind }) => kind === 'dead')
    // An instance that has never passed its check counts as new, and would hold up a release.
    const dying = change === 'replace a dead one' ? [] : dead
    await this.start(before.backends)
    for (const { host, paths } of dying) await this.#backends.start(host, paths)
    for (const version of history) {
      const argv = this.toCommand(version, HISTORY_TIMEOUT_SECONDS)
      const { code, stderr } = await this.#site.run(argv, this.#url)
      if (code !== 0) throw new Error(`a deployment exited with ${code}. ${stderr}`)
      await this.#waitForHealth(version, 'healthy')
    }
    await this.#registerAll(before.backends)
    await this.#waitForHealth(before, 'healthy')
    for (const backend of dying) await this.#killNoticeably(backend)
  }

  /** Lets every server fail its check, and waits until the names fail open. */
  async breakChecks(): Promise<void> {
    const { before } = this.#release
    for (const { host } of before.backends) this.#backends.behave(host, () => 'fail')
    await this.#waitForHealth(before, 'unhealthy')
  }

  /** Returns two commands of the same owner that want nothing of the released service. */
  listBystanders(): readonly (readonly string[])[] {
    const path = join(this.#site.folder, `bystander${this.#release.seed}.toml`)
    writeFileSync(path, `[service.bystander${this.#release.seed}]\nttl = "1s"\n`)
    return [
      [...this.toCommand(this.#release.before, 0), '--dry-run'],
      ['apply', path, `--owner=${this.#owner}`],
    ]
  }

  /** Puts the incoming instances into the state in which the command finds them. */
  async prepareIncoming(): Promise<void> {
    const { incoming, stopped } = this.#release
    for (const [index, { host }] of incoming.entries())
      this.#backends.behave(host, this.#behaviourOf(index))
    await this.start(incoming.filter((backend) => !stopped.includes(backend)))
    for (const { host } of stopped) this.#backends.stop(host)
  }

  async startLateInstances(): Promise<void> {
    const { stopped, fate } = this.#release
    await this.start(stopped)
    if (fate === 'register late') await this.#registerAll(stopped)
  }

  async start(backends: readonly Backend[]): Promise<void> {
    for (const { host, kind, paths } of backends)
      if (kind !== 'dead' && !this.#backends.isRunning(host))
        await this.#backends.start(host, paths)
  }

  /** Returns the output of `cairn export` for the service that the clients use. */
  async export(): Promise<string> {
    const service = serviceOf(this.#release)
    const { code, stdout, stderr } = await this.#site.run(['export', service], this.#url)
    if (code !== 0) throw new Error(`the export exited with ${code}. ${stderr}`)
    return stdout
  }

  /** Removes all instances, whose checks would otherwise slow down the rest of a long run. */
  async remove(): Promise<void> {
    for (const backend of this.#release.after.backends)
      if (backend.kind === 'self-registered') await this.#sendRegistration('DELETE', backend)
    const services = [serviceOf(this.#release), ...listCompanions(this.#release)]
    await forEachConcurrent(services, 4, async (serviceName) => {
      const form = { serviceName, owner: this.#owner, acceptAll: 'true' }
      await this.#send('DELETE', '/cairn/v1/service/definition', form)
    })
  }

  get #url(): string {
    return this.#site.server(this.#site.pickMember(this.#release.members[0])).url
  }

  /** `index` lets the instances slip at different times, so that many never all pass at once. */
  #behaviourOf(index: number): Behaviour {
    switch (this.#release.fate) {
      case 'slip now and then':
        return (check) => ((check + index) % SLIP_PERIOD === 0 ? 'fail' : 'pass')
      case 'pass now and then':
        return (check) => (check % 2 === 0 ? 'pass' : 'fail')
      case 'pass once':
        return (check) => (check === 0 ? 'pass' : 'fail')
      case 'fail like the old ones':
        return () => 'fail'
      case 'hang':
        return () => 'hang'
      default:
        return () => 'pass'
    }
  }

  /** An undrain checks its instance at once, however long the check's interval is. */
  async #killNoticeably({ host }: Backend): Promise<void> {
    this.#backends.stop(host)
    const subject = [serviceOf(this.#release), `${host}:${this.#backends.port}`]
    for (const verb of ['drain', 'undrain']) {
      const argv = ['instance', verb, ...subject, '--accept-all']
      const { code, stderr } = await this.#site.run(argv, this.#url)
      if (code !== 0) throw new Error(`the ${verb} exited with ${code}. ${stderr}`)
    }
  }

  /** Waits until Cairn reports this health for each server of a version that is running. */
  async #waitForHealth({ backends }: Version, health: 'healthy' | 'unhealthy'): Promise<void> {
    const serviceName = serviceOf(this.#release)
    const running = new Set(hostsOf(backends).filter((host) => this.#backends.isRunning(host)))
    await eventually(async () => {
      const text = await this.#send('GET', '/nacos/v1/ns/catalog/instances', {
        serviceName,
        clusterName: 'DEFAULT',
        pageNo: '1',
        pageSize: '500',
      })
      const { list } = JSON.parse(text) as { list: { ip: string; healthy: boolean }[] }
      const late = list.find((it) => it.healthy !== (health === 'healthy') && running.has(it.ip))
      if (late !== undefined) throw new Error(`${late.ip} has not become ${health}`)
    }, HISTORY_TIMEOUT_SECONDS * 1_000)
  }

  async #registerAll(backends: readonly Backend[]): Promise<void> {
    for (const backend of backends)
      if (backend.kind === 'self-registered') await this.#sendRegistration('POST', backend)
  }

  /** The instance is ephemeral and checked, and needs no heartbeat for an hour. */
  async #sendRegistration(method: string, backend: Backend): Promise<void> {
    const metadata = {
      ...metadataOf(backend),
      'health.check': 'true',
      'preserved.heart.beat.timeout': '3600000',
      'preserved.ip.delete.timeout': '3600000',
    }
    await this.#send(method, '/nacos/v1/ns/instance', {
      serviceName: serviceOf(this.#release),
      ip: backend.host,
      port: String(this.#backends.port),
      metadata: JSON.stringify(metadata),
    })
  }

  async #send(method: string, path: string, form: Record<string, string>): Promise<string> {
    const url = `${this.#url}${path}?${new URLSearchParams(form).toString()}`
    // After a stall, a server closes its connections. All these requests may be repeated.
    const response = await eventually(() => sendRequest(url, { method }), RECONNECT_MS)
    const text = await response.text()
    // Cleaning up is no part of what is judged.
    if (!response.ok && method !== 'DELETE') throw new Error(`${method} ${path} failed: ${text}`)
    return text
  }
}
