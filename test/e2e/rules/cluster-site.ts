/** Three members, of which each round cuts one off or kills it, and later brings it back. */
import { rmSync } from 'node:fs'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer, type StartOptions } from '../../support/server.ts'
import type { Cluster } from '../../support/test-cluster.ts'
import { addressOf, Api, UNAVAILABLE } from './api.ts'
import { Link } from './link.ts'
import type { Model } from './model.ts'
import { addUsers, type Round, type RuleSite } from './round.ts'
import { nameOf } from './steps.ts'

const NAMES = ['a', 'b', 'c']

interface Member {
  readonly name: string
  readonly options: StartOptions
  /** The links that carry the member's connections to and from etcd and the other members. */
  readonly links: readonly Link[]
  server: TestServer
  state: 'well' | 'cut_off' | 'killed'
}

export class ClusterSite implements RuleSite, AsyncDisposable {
  readonly stepsPerRound = 25
  readonly isPreviousRelease: boolean
  readonly patienceMs: number
  keys: ReadonlyMap<string, string> = new Map()
  readonly #members: Member[] = []
  readonly #links = new DisposableStack()

  private constructor(isPreviousRelease: boolean) {
    this.isPreviousRelease = isPreviousRelease
    // Most rounds fail with the previous release, and would each wait for the whole time.
    this.patienceMs = isPreviousRelease ? 15_000 : 60_000
  }

  /**
   * `cluster` has no servers yet. `command` is the `cairn` command of the previous release, to run
   * it instead of this build.
   */
  static async start(cluster: Cluster, command: string | undefined): Promise<ClusterSite> {
    await using started = new AsyncDisposableStack()
    const site = started.use(new ClusterSite(command !== undefined))
    await site.#startMembers(cluster, command)
    site.keys = await addUsers(site.servers[0] as TestServer)
    started.move()
    return site
  }

  get servers(): readonly TestServer[] {
    return this.#members.filter(({ state }) => state === 'well').map(({ server }) => server)
  }

  listEvents(seed: number): readonly ((round: Round) => Promise<void>)[] {
    return seed % 2 === 1 ? this.#listPartition() : this.#listLoss(seed % 4 === 0)
  }

  async recover(): Promise<void> {
    for (const member of this.#members) {
      for (const link of member.links) link.mend()
      if (member.state === 'killed')
        member.server = await TestServer.start(member.options, member.server.folder)
      member.state = 'well'
    }
    for (const { url } of this.servers) {
      await eventually(async () => {
        const response = await sendRequest(`${url}/readyz`)
        const text = await response.text()
        if (!response.ok) throw new Error(`${url} is not ready: ${text}`)
      })
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { server } of this.#members) await server[Symbol.asyncDispose]()
    this.#links.dispose()
  }

  #listPartition(): readonly ((round: Round) => Promise<void>)[] {
    let partition: { readonly member: Member; readonly known: Model } | undefined
    const cut = async (round: Round): Promise<void> => {
      const member = round.pick(this.#members)
      round.note(`member ${member.name} is cut off`)
      for (const link of member.links) link.cut()
      member.state = 'cut_off'
      partition = { member, known: round.model.copy() }
      await expectNoDecision(round, new Api(member.server.url, this.keys.get('ann')))
    }
    const mend = async (round: Round): Promise<void> => {
      if (partition === undefined) return
      const { member, known } = partition
      await round.expectHeldOut(member.server, [known])
      await restartHeldOut(round, new Api(member.server.url), known)
      await round.expectHeldOut(member.server, [known, round.model])
      round.note(`member ${member.name} is connected again`)
      await this.recover()
      await round.awaitOutputs()
    }
    return [cut, mend]
  }

  #listLoss(losesDisk: boolean): readonly ((round: Round) => Promise<void>)[] {
    const kill = async (round: Round): Promise<void> => {
      const member = round.pick(this.#members)
      round.note(`member ${member.name} is killed${losesDisk ? ', and loses its data' : ''}`)
      member.state = 'killed'
      await member.server.stop('SIGKILL')
      if (losesDisk) rmSync(`${member.server.folder}/data`, { recursive: true })
    }
    const start = async (round: Round): Promise<void> => {
      round.note('the member starts again')
      await this.recover()
      await round.awaitOutputs()
    }
    return [kill, start]
  }

  /** Each member reaches etcd and each other member through a link of its own. */
  async #startMembers(cluster: Cluster, command: string | undefined): Promise<void> {
    const links = new Map<string, Link>()
    for (const from of NAMES) {
      for (const to of [...NAMES.filter((name) => name !== from), 'etcd']) {
        const port = to === 'etcd' ? Number(new URL(cluster.etcd.url).port) : cluster.portOf(to)
        links.set(`${from} ${to}`, this.#links.use(await Link.open(port)))
      }
    }
    const starting = NAMES.map(async (name) => {
      const addressFor = (to: string): string =>
        links.get(`${name} ${to}`)?.address ?? `127.0.0.1:${cluster.portOf(to)}`
      const flags = [
        ...cluster.flagsOf(name).filter((flag) => !/^--cluster\.(?:members|etcd)=/.test(flag)),
        `--cluster.members=${NAMES.map((to) => `${to}=${addressFor(to)}`).join(',')}`,
        `--cluster.etcd=http://${addressFor('etcd')}`,
        '--dns.ttl=0s',
      ]
      const own = [...links].flatMap(([ends, link]) => (ends.split(' ').includes(name) ? link : []))
      const options = { command, flags }
      const server = await TestServer.start(options)
      this.#members.push({ name, options, links: own, server, state: 'well' })
    })
    await Promise.all(starting)
    this.#members.sort((a, b) => a.name.localeCompare(b.name))
    await this.recover()
  }
}

/** Without a quorum, rules cannot change. The later steps show that the request had no effect. */
async function expectNoDecision(round: Round, cutOff: Api): Promise<void> {
  const { model } = round
  const places = [...model.registrations.keys()].filter((it) => !model.drainOf(it, 'ann'))
  // The previous release accepts the drain of an ephemeral instance.
  if (places.length === 0 || round.isPreviousRelease) return
  const place = round.pick(places)
  round.note(`ann tries to drain ${nameOf(place)} there`)
  const params = { ...addressOf(place), acceptAll: true }
  const { status, text } = await cutOff.sendOnce('POST /instance/drain', params)
  if (status !== UNAVAILABLE) throw new Error(`the drain got ${status} without a quorum: ${text}`)
}

/** Restarts a drained application at the member that is cut off, which knows of that drain. */
async function restartHeldOut(round: Round, cutOff: Api, known: Model): Promise<void> {
  const { model } = round
  const place = model.places.find(
    (it) =>
      it.isEphemeral &&
      known.drainsOf(it).some(({ coversNacos }) => coversNacos) &&
      model.registrations.has(it) &&
      model.registrations.get(it) === known.registrations.get(it),
  )
  if (place === undefined) return
  round.note(`${nameOf(place)} restarts at the member that is cut off`)
  await cutOff.deregister(place)
  await cutOff.register(place)
  model.start(place, true)
}
