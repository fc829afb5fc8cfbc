import { writeFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ConfigResponse } from '../../../../src/api/configs.ts'
import type { SimRandom } from '../../../sim/random.ts'
import { inDns } from '../applications/times.ts'
import { NAMESPACE, TAG } from '../client.ts'
import { LOGIN, ROLE } from '../operator.ts'
import { DELIVERY_MS, type Expectation, type Judge } from './judge.ts'
import type { Site } from './site.ts'

const SCOPE = `-n ${NAMESPACE} --group G`
const CONFIG = { tenant: NAMESPACE, group: 'G', dataId: 'live' }
const SERVICE = { namespaceId: NAMESPACE, groupName: 'G', serviceName: 'shop' }
/** The time from a client's fetch until its callback's line has arrived. */
const CALLBACK_MS = 1_000
/** Longer than the interval between two pushes of a service. */
const DENIED_MS = 1_000
/** After a restart, Python subscribes again within 30 s, and Rust listens again within 60 s. */
const RECONNECT_MS = 60_000 + DELIVERY_MS
/** Longer than an instance stays in DNS without its client. */
const EXPIRY_MS = 70_000

const FIRST = { content: 'first', addresses: ['10.0.0.1', '10.0.0.2'] } as const

/** The configs that change together. */
export const BURST_CONFIGS = ['db', 'cache', 'flags', 'limits', 'routes'] as const
/** A second change within this time reaches Python while it still handles the first. */
const CORRECTION_MS = 20
/** Python loses only some quick corrections, so one would prove little. */
const CORRECTIONS = 5

export const PAIRS = [
  'rollBack',
  'stopGray',
  'stopTagged',
  'recreate',
  'undrain',
  'regrant',
  'restart',
] as const

/** In these pairs, a config changes while the clients still fetch an earlier change. */
export const OVERLAPPING_PAIRS = ['changeTogether', 'correct'] as const

export type Pair = (typeof PAIRS | typeof OVERLAPPING_PAIRS)[number]

/** Enables authentication, and saves the first state in a backup that lacks the signing key. */
export async function prepare(site: Site, folder: string, needsBackup: boolean): Promise<void> {
  const { operator } = site
  await operator.do('POST', '/cairn/v1/users', { ...LOGIN, role: ROLE })
  await operator.do('POST', '/cairn/v1/access/close')
  for (const dataId of ['live', ...BURST_CONFIGS]) await publish(site, FIRST.content, dataId)
  for (const ip of FIRST.addresses) await changeInstance(site, 'POST', ip)
  // This makes the first signing key. It also spares the clients the slow check of a new password.
  const login = { method: 'POST', body: new URLSearchParams(LOGIN) }
  for (const { url } of site.servers) await fetch(`${url}/nacos/v1/auth/login`, login)
  if (!needsBackup) return
  await site.command(`backup ${join(folder, 'backup')}`)
  await site.command('auth revoke-tokens')
}

/** Makes changes and undoes them. The methods that `Pair` names can run in any order. */
export class Script {
  readonly #site: Site
  readonly #judge: Judge
  readonly #random: SimRandom
  readonly #folder: string
  #state: Required<Pick<Expectation, 'content' | 'addresses'>> = FIRST
  #serial = 0

  constructor(site: Site, judge: Judge, random: SimRandom, folder: string) {
    this.#site = site
    this.#judge = judge
    this.#random = random
    this.#folder = folder
  }

  /** Not every client passes the first state to its callback, so this makes a change. */
  async begin(): Promise<void> {
    await this.#moveOn()
    await this.#judge.expect('start', this.#state)
  }

  async rollBack(): Promise<void> {
    const good = await this.#fetchVersion()
    const bad = this.#newContent()
    await this.#runAndWait(`config set live ${this.#save(bad)}`, { content: bad })
    await this.#runAndWait(`config rollback live ${good}`, this.#state)
  }

  async stopGray(): Promise<void> {
    const content = this.#newContent()
    // A client may report any address of this host.
    const own = Object.values(networkInterfaces()).flatMap((list) => list ?? [])
    const ips = own.map(({ address }) => address).join()
    await this.#site.command(`config gray start live ${this.#save(content)} --ips ${ips} ${SCOPE}`)
    await this.#expectOrHurry('gray release', { content })
    await this.#site.operator.do('DELETE', '/nacos/v1/cs/configs', { ...CONFIG, beta: 'true' })
    await this.#judge.expect('gray release stopped', this.#state)
  }

  async stopTagged(): Promise<void> {
    const { content } = this.#state
    const taggedContent = this.#newContent()
    const target = `--tag ${TAG} ${SCOPE}`
    await this.#site.command(`config gray start live ${this.#save(taggedContent)} ${target}`)
    // Publishing the same content changes nothing, and only waits for the listeners.
    await this.#runAndWait(`config set live ${this.#save(content)}`, { content, taggedContent })
    await this.#site.command(`config gray stop live ${target}`)
    await this.#judge.expect('tagged release stopped', this.#state)
  }

  async changeTogether(): Promise<void> {
    const before = this.#newContent()
    await this.burst(before)
    await this.burst()
    await this.burst(before)
  }

  /**
   * Gives several configs the same content, either all at once or one right after the other.
   * Returns the time from the first change until all applications had all of them.
   */
  async burst(content = this.#newContent(), withinMs: number = DELIVERY_MS): Promise<number> {
    const began = performance.now()
    const change = (dataId: string): Promise<void> => publish(this.#site, content, dataId)
    if (this.#random.coin(0.5)) await Promise.all(BURST_CONFIGS.map(change))
    else for (const dataId of BURST_CONFIGS) await change(dataId)
    const others = new Map(BURST_CONFIGS.map((dataId) => [dataId, content]))
    await this.#judge.expect('changes together', { others }, withinMs)
    return performance.now() - began
  }

  /** Replaces a change while the clients fetch it, as a program does that corrects itself. */
  async correct(): Promise<void> {
    for (let i = 0; i < CORRECTIONS; i++) {
      await publish(this.#site, this.#newContent())
      await sleep(this.#random.between(0, CORRECTION_MS))
      // Clients that have not fetched the first change yet would pass with the old content.
      this.#state = { ...this.#state, content: this.#newContent() }
      await publish(this.#site, this.#state.content)
      await this.#judge.expect('quick second change', this.#state)
    }
  }

  async recreate(): Promise<void> {
    await this.#site.operator.do('DELETE', '/nacos/v1/cs/configs', CONFIG)
    await this.#expectOrHurry('config deleted', { content: '' })
    await publish(this.#site, this.#state.content)
    await this.#judge.expect('config created again', this.#state)
  }

  async undrain(): Promise<void> {
    const ip = this.#random.pick(this.#state.addresses)
    await this.#site.command(`instance drain shop ${ip}:80 --nacos --yes ${SCOPE}`)
    const addresses = this.#state.addresses.filter((other) => other !== ip)
    await this.#expectOrHurry('drain', { addresses })
    await this.#site.command(`instance undrain shop ${ip}:80 ${SCOPE}`)
    await this.#judge.expect('drain ended', this.#state)
  }

  async regrant(): Promise<void> {
    const before = this.#state
    await this.#site.command(`role revoke ${LOGIN.username} ${ROLE}`)
    await this.#moveOn()
    await sleep(DENIED_MS + this.#random.between(0, DENIED_MS))
    await this.#judge.expect('role revoked', before, 0)
    await this.#site.operator.giveRole()
    await this.#judge.expect('role granted again', this.#state)
  }

  /** Undoes a change at a server that has never seen its clients. */
  async restart(): Promise<void> {
    const content = this.#newContent()
    await publish(this.#site, content)
    await this.#judge.expect('before the restart', { content })
    const index = this.#random.between(0, this.#site.servers.length - 1)
    await this.#site.restart(index, () => this.#postponeHealthChecks())
    await this.#moveOn(this.#state.content)
    await this.#judge.expect('restart', this.#state, RECONNECT_MS)
  }

  /** Undoes everything. The applications' own instances must stay in DNS, with the same tokens. */
  async restore(): Promise<void> {
    const site = this.#site
    const providers = this.#judge.clients.filter(({ program }) => program.hasNaming)
    for (const [n, client] of providers.entries()) {
      await client.run('register', `own${n}`, '10.0.2.1', '80')
      for (const server of site.servers) await inDns(server, `own${n}.g.${NAMESPACE}`, 1)
    }
    // A server saves its ephemeral instances at intervals.
    await sleep(5_000)
    await site.restore(join(this.#folder, 'backup'), () => this.#postponeHealthChecks())
    const watches = providers.map(({ program }, n) =>
      this.#watchDns(`own${n}`).catch((error: unknown) => {
        this.#judge.fail('restore', `${program.name}: ${String(error)}`)
      }),
    )
    this.#state = FIRST
    await Promise.all([...watches, this.#judge.expect('restore', FIRST, RECONNECT_MS)])
  }

  async #watchDns(service: string): Promise<void> {
    for (const end = performance.now() + EXPIRY_MS; performance.now() < end; await sleep(500)) {
      for (const server of this.#site.servers)
        await inDns(server, `${service}.g.${NAMESPACE}`, 1, 0)
    }
  }

  /** Runs a command with `--wait`, which must succeed, and only once applications have `state`. */
  async #runAndWait(line: string, state: Expectation): Promise<void> {
    const step = `${line.split(' ', 2).join(' ')} --wait`
    const flags = `${SCOPE} --wait --timeout ${DELIVERY_MS / 1_000}`
    const { code, stderr } = await this.#site.tryCommand(`${line} ${flags}`)
    if (code !== 0) this.#judge.fail(step, stderr.trim().split('\n').at(-1) ?? '')
    await this.#judge.expect(`${step} exited with ${code}`, state, CALLBACK_MS)
  }

  /** Either lets a change arrive, or returns while clients are still fetching it. */
  async #expectOrHurry(step: string, state: Expectation): Promise<void> {
    if (this.#random.coin(0.3)) await sleep(this.#random.between(0, 100))
    else await this.#judge.expect(step, state)
  }

  /** Publishes the config, and replaces the older instance. */
  async #moveOn(content: string = this.#newContent()): Promise<void> {
    const [old = '', ...kept] = this.#state.addresses
    const ip = `10.0.1.${++this.#serial}`
    await publish(this.#site, content)
    await changeInstance(this.#site, 'POST', ip)
    await changeInstance(this.#site, 'DELETE', old)
    this.#state = { content, addresses: [...kept, ip] }
  }

  /** A request postpones a client's health check, which would start a second reconnection. */
  async #postponeHealthChecks(): Promise<void> {
    for (const client of this.#judge.clients) {
      if (client.program.needsQuickRestart === true) await client.request('get', 'absent', 'file')
    }
  }

  async #fetchVersion(): Promise<number> {
    const query = { namespaceId: NAMESPACE, groupName: 'G', dataId: 'live' }
    const response = await this.#site.operator.do('GET', '/cairn/v1/config', query)
    return Number(((await response.json()) as ConfigResponse).published?.number)
  }

  #newContent(): string {
    return `version ${++this.#serial}`
  }

  #save(content: string): string {
    const file = join(this.#folder, 'content')
    writeFileSync(file, content)
    return file
  }
}

async function publish({ operator }: Site, content: string, dataId = 'live'): Promise<void> {
  await operator.do('POST', '/nacos/v1/cs/configs', { ...CONFIG, dataId, content })
}

async function changeInstance({ operator }: Site, method: string, ip: string): Promise<void> {
  const instance = { ...SERVICE, ip, port: '80', ephemeral: 'false' }
  await operator.do(method, '/nacos/v1/ns/instance', instance)
}
